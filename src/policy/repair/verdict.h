// The verdict on a member's state, from its own digests and those of the other voters. Pure.
//
// Only digests of one version and one index are compared. Every digest describes committed entries,
// so it does not matter when a member answered, or how far it lags. A majority is one of all
// voters: members that give no digests, such as Go's, count as voters but take no side.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "node/peers/member_state.h"
#include "node/peers/survey.h"

namespace etcd::policy {

struct Verdict {
  enum class Kind : std::uint8_t {
    kUnknown,     // Too few voters share an index with this member, and those that do agree.
    kAgreed,      // A majority has this member's digest.
    kNoMajority,  // Some voters have another digest, and neither side is known to be a majority.
    kDiffers,     // A majority agrees on another digest.
  };

  Kind kind = Kind::kUnknown;
  LogIndex index = {};
  std::uint64_t own_digest = 0;
  // This is the most frequent other digest at `index`, with the voters that have it.
  std::uint64_t other_digest = 0;
  std::vector<MemberId> others = {};
};

struct OwnDigests {
  std::uint64_t version = 0;
  bool is_voter = true;
  std::vector<node::IndexDigest> digests = {};  // They are sorted by index.
};

// `other_voters` has a report for each voter but this member. A member differs even if it was
// outvoted only at an earlier index: its db still holds the revision that was wrong.
Verdict judge_digests(const OwnDigests& own, const std::vector<node::MemberReport>& other_voters);

}  // namespace etcd::policy
