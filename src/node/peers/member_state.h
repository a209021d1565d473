// MemberState: what a member says about itself on the peer port, as JSON. Pure.
//
// Readers skip fields that they do not know, so later versions can add some.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "node/integrity.h"

namespace etcd::node {

inline constexpr std::string_view kStatePath = "/etcdpp/state";
// The same page without digests. It fits into a small packet, which passes a wrong MTU.
inline constexpr std::string_view kProgressPath = "/etcdpp/progress";

struct IndexDigest {
  LogIndex index;
  std::uint64_t digest = 0;  // It describes the state after the entry at `index`.

  friend bool operator==(const IndexDigest&, const IndexDigest&) = default;
};

// Only a member with --shrink-on-stop announces that it has been told to stop.
enum class Stopping : std::uint8_t { kNo, kSoon, kAfterRemoval };

struct MemberState {
  ClusterId cluster = {};  // Both ids are 0 if the member does not know them.
  MemberId member = {};
  Condition condition = Condition::kSound;
  std::uint64_t process = 0;   // A member without a node recognizes its own page by this number.
  bool can_repair = false;     // It would fence itself if its state turned out to be wrong.
  bool has_sound_log = false;  // If not, the fields of its log below are 0.
  Term term = {};
  MemberId leader = {};
  LogIndex last_index = {};
  Term last_term = {};
  LogIndex applied = {};
  Revision revision = {};
  std::uint64_t digest_version = 0;       // 0 means that it has no digests.
  std::vector<IndexDigest> digests = {};  // They are sorted by index.
  Stopping stopping = Stopping::kNo;
  std::vector<MemberId> connected = {};  // The other members that answer this one.
  bool awaits_restore = false;           // It is empty, and has --restore-from.
  std::vector<MemberId> linked = {};     // The other voters to and from which it has connections.
  std::int64_t priority = 0;             // --leader-priority
  bool can_lead = false;                 // It is a sound voter, and has kept up for a while.
  bool has_full_disk = false;
  bool declines_entries = false;  // Its disk or its tail is full.
  bool is_strained = false;       // It falls behind, its tail fills up, or it cannot serve.
  std::vector<MemberId> recent_leaders = {};  // See RecentLeaders.
  bool has_witness = false;                   // --witness
  bool is_alone = false;                      // The witness has made it a quorum by itself.
  std::uint64_t max_learners = 0;             // --max-learners; 0 if the member does not say.
  bool lacks_usable_ticket = false;           // Despite --witness.
  bool is_rolled_back = false;                // The cause of Condition::kDiffers.

  friend bool operator==(const MemberState&, const MemberState&) = default;
};

std::string member_state_json(const MemberState& state);
// Errors: kInvalid.
Result<MemberState> parse_member_state(std::string_view json);

}  // namespace etcd::node
