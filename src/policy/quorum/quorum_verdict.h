// The verdict on a survivor that is to continue alone after its cluster has lost the quorum. Pure.
//
// Each committed entry is on a quorum of voters. If the survivors with sound logs meet every
// possible quorum, one of them has the entry, and by raft's election rule so has the newest of
// their logs. A leader counts by the membership that it has applied, which may be one change behind
// that of a follower. So the test has to pass for each set of voters that may have been in force.
// The proof covers one history: a member that shows no log may have continued alone.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/member.h"
#include "node/integrity.h"
#include "node/peers/survey.h"
#include "raft/types.h"

namespace etcd::policy {

// The end of a log. The order is that of raft's elections.
struct LastEntry {
  Term term = {};
  LogIndex index = {};

  friend auto operator<=>(const LastEntry&, const LastEntry&) = default;
};

// What is known of one member.
struct Survivor {
  enum class Answer : std::uint8_t {
    kNone,
    kNoLog,       // Its log is lost or damaged.
    kUnknownLog,  // It runs, but has no state page.
    kLog,
    kOtherMember,   // A member with another id has taken its place; the fields are that member's.
    kOtherCluster,  // A member of another cluster runs at its URLs, as after a restore.
  };

  cluster::Member member = {};
  Answer answer = Answer::kNone;
  node::Condition condition = node::Condition::kSound;
  LastEntry last = {};
  Term term = {};
  MemberId leader = {};
  bool is_removed = false;   // Only a stopped member's own description has this set.
  std::string cause = {};    // For kNone and kOtherCluster: the error, or what has answered.
  bool has_witness = false;  // It runs with --witness. This is not set for the survivor itself.
  // It is fenced because its data is older than its win of the witness's ticket.
  bool is_rolled_back = false;

  // The first entries of a cluster have term 1, and no leader has written them. A founder that has
  // started again with an empty disk has just those.
  bool has_data() const { return answer == Answer::kLog && last.term > Term(1); }
  bool differs() const { return condition == node::Condition::kDiffers; }

  friend bool operator==(const Survivor&, const Survivor&) = default;
};

Survivor survivor_of(const node::MemberReport& report);

struct MembershipChange {
  LastEntry entry;
  raft::ConfChangeType type = raft::ConfChangeType::kAddNode;
  MemberId member;
};

// What a survivor's log says about the membership.
struct RecentChanges {
  LogIndex applied = {};                       // The list of members is that of this index.
  std::vector<MembershipChange> changes = {};  // They are in the order of the log.
  // It is false if the log is too short to show that there was no recent change before these.
  bool is_complete = true;
};

struct QuorumVerdict {
  enum class Kind : std::uint8_t {
    kNothingLost,  // This holds unless a member without data has continued alone.
    kMayLoseWrites,
    // All others are refusals.
    kNotListed,     // The survivor is not in its own list of members.
    kNoData,        // The survivor has no log that a leader has written to.
    kDiffers,       // The survivor is fenced, and members of the other history run.
    kQuorumAlive,   // Enough voters run to elect a leader.
    kHasLeader,     // `member` leads, or follows a leader.
    kNewerLog,      // `member` has the newest log.
    kUnknownLog,    // `member` runs, and may have a newer log.
    kLeaving,       // `member` is about to restart, perhaps to continue alone.
    kOtherCluster,  // Another cluster runs at the URLs of `member`.
  };

  Kind kind = Kind::kNothingLost;
  MemberId member = {};
  // Writes may be lost only because of voters other than the present ones.
  bool is_due_to_change = false;
  // Writes may be lost only because the missing one of two voters may have won the witness.
  bool is_due_to_witness = false;

  bool is_refusal() const { return kind != Kind::kNothingLost && kind != Kind::kMayLoseWrites; }
};

// `members` are those that `self` has applied, itself included.
QuorumVerdict judge_survivor(MemberId self, const std::vector<Survivor>& members,
                             const RecentChanges& recent);

// Returns a text like "etcd-2 (8e9e05c52164694d)".
std::string name_and_id(const cluster::Member& member);
// Says why a verdict is a refusal, and what the operator can do.
std::string describe_refusal(const QuorumVerdict& verdict, const std::vector<Survivor>& members);

}  // namespace etcd::policy
