// Leadership: decides when the lead should move, for a member's health or for its priority, and
// whether this member cannot serve.
//
// A suspicion leads to a survey, and only the answers lead to a change.
//
// Owner: Replica, which carries out the decisions. It sends nothing, and has no clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "base/log.h"
#include "node/disk_state.h"
#include "node/integrity.h"
#include "node/outage.h"
#include "node/peers/survey.h"
#include "node/progress/follower_progress.h"
#include "node/progress/mtu_check.h"
#include "node/progress/own_progress.h"
#include "node/progress/recent_leaders.h"
#include "node/progress/slow_leader.h"
#include "node/progress/succession.h"
#include "node/transport.h"
#include "raft/input.h"
#include "raft/status.h"

namespace etcd::node {

class Leadership {
 public:
  struct Options {
    std::uint32_t election_ticks = 10;
    std::int64_t priority = 0;  // --leader-priority
    SlowLeader::Options slow_leader = {};
  };
  struct Dependencies {
    const Transport& transport;
    // Whether a message of the member has come within an election timeout.
    std::function<bool(MemberId)> is_heard;
    const Integrity& integrity;
    base::Logger& logger;
    // It is called when this member gives up the lead, and the MTU is the likely cause.
    std::function<void()> on_mtu_handover = [] {};
    const DiskState* disk = nullptr;  // Without it, the disk always has space.
    std::function<double()> tail_load = [] { return 0.0; };  // See Board.
  };
  struct Questions {
    bool of_commit_index = false;            // To the leader; the answer is for learn_commit().
    std::vector<MemberId> of_progress = {};  // To these members; the answers are for decide().
    bool are_large = false;                  // They have MtuCheck::kLargeBytes.
    bool of_disk = false;                    // An entry that changes nothing is to be proposed.
  };
  using Decision = std::variant<std::monostate, raft::TransferLeadership, raft::StepDown>;

  Leadership(const Options& options, Dependencies dependencies);

  Questions tick(const raft::RaftStatus& raft);
  void learn_commit(LogIndex index) { own_.learn_commit(index); }
  // Call it once for each survey that tick() has asked for.
  Decision decide(const raft::RaftStatus& raft, const std::vector<MemberReport>& reports);
  // Call it after each step.
  void observe_disk(const SlowLeader::Log& log);

  Stall stall() const { return stall_; }
  // Call it in each step: a leader returns between two ticks. See OutageFacts for the argument.
  Outage judge_outage(bool lacks_leader);
  // Returns the members among `reports` that could take this leader's place, the best first.
  std::vector<MemberId> successors(const raft::RaftStatus& raft,
                                   const std::vector<MemberReport>& reports) const;
  // The fields of the state page that this class and raft know.
  MemberState describe(const raft::RaftStatus& raft) const;

 private:
  void begin_term();
  void end_mtu_check();
  std::vector<MemberId> choose_whom_to_ask(const raft::RaftStatus& raft) const;
  bool may_transfer() const;
  void watch_followers(const raft::RaftStatus& raft);
  void watch_self(const raft::RaftStatus& raft, Questions& questions);
  Stall judge_stall(const raft::RaftStatus& raft) const;
  Trouble own_trouble() const;
  LeaderInTrouble assess(const raft::RaftStatus& raft,
                         const std::vector<MemberReport>& reports = {}) const;
  void log_handover(MemberId self, Trouble trouble) const;
  bool has_full_disk() const;
  bool declines_for_disk() const;
  bool is_full_alone() const;
  bool can_lead(const raft::RaftStatus& raft) const;
  bool cares_about_priority(const raft::RaftStatus& raft) const;
  Decision continue_mtu_check(const raft::RaftStatus& raft,
                              const std::vector<MemberReport>& reports);
  Decision hand_over(const raft::RaftStatus& raft, const std::vector<MemberReport>& reports,
                     const std::vector<MemberId>& behind_wrong_mtu);
  void choose_by_priority(const raft::RaftStatus& raft, const std::vector<MemberReport>& reports);
  Decision transfer_by_priority(const raft::RaftStatus& raft,
                                const std::vector<MemberId>& behind_wrong_mtu);
  void back_off();
  std::uint64_t ticks(std::uint64_t timeouts) const { return timeouts * options_.election_ticks; }

  Options options_;
  Dependencies dependencies_;
  OwnProgress own_;
  SlowLeader slow_disk_;
  std::optional<SlowLeader::Timing> slow_write_;  // It is set until the next survey has ended.
  Stall stall_ = Stall::kNone;
  Outage outage_ = Outage::kNone;
  bool others_work_ = false;  // By the last survey.
  Streak full_alone_;
  RecentLeaders recent_leaders_;
  Term term_;
  std::map<MemberId, FollowerProgress> followers_;  // The other voters, while this member leads.
  std::optional<std::uint64_t> leader_breaks_;      // Link::breaks, while it follows.
  // A connection between leader and follower has broken since the last check.
  bool has_break_ = false;
  bool loses_large_packets_ = false;  // To and from its leader.
  std::optional<MtuCheck> mtu_;
  MemberId chosen_;  // It gets the lead by its priority if the checks pass.
  bool wants_write_ = false;
  Streak leading_;
  std::optional<Term> surveyed_in_;  // The term of the survey that is under way.
  Streak since_survey_;
  // Each change that this member has tried lately doubles the time before its priority counts.
  unsigned changes_ = 0;
  unsigned attempts_ = 0;   // Those of them in this term.
  unsigned terms_led_ = 0;  // By the others' lists of recent leaders. It doubles the time, too.
  Streak since_change_;
};

}  // namespace etcd::node
