#include "node/progress/leadership.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/testing/kept_lines.h"
#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

using namespace std::chrono_literals;
using raft::ProgressState;

constexpr MemberId kOne(1);
constexpr MemberId kTwo(2);
constexpr MemberId kThree(3);

// Member 1 of three. The test plays raft, the network and the other members.
struct LeadershipRig : Transport {
  explicit LeadershipRig(MemberId leader, std::int64_t priority = 0)
      : leadership({.priority = priority},
                   {.transport = *this,
                    .is_heard = [this](MemberId id) { return !silent.contains(id); },
                    .integrity = integrity,
                    .logger = logger,
                    .on_mtu_handover = [this] { ++mtu_handovers; },
                    .disk = &disk,
                    .tail_load = [this] { return tail_load; }}) {
    raft.id = kOne;
    raft.conf_state.voters = {kOne, kTwo, kThree};
    raft.last = raft.durable = raft.committed = raft.applied = leaders_commit;
    for (const MemberId id : raft.conf_state.voters) {
      raft.progress.push_back({.id = id,
                               .match = raft.last,
                               .next = {},
                               .state = ProgressState::kReplicate,
                               .pending_snapshot = {}});
    }
    states[kTwo] = {.member = kTwo, .linked = {kOne, kThree}, .can_lead = true};
    states[kThree] = {.member = kThree, .linked = {kOne, kTwo}, .can_lead = true};
    elect(leader);
  }

  void send(std::vector<raft::Message> /*messages*/) override {}
  void send_snapshot(OutgoingSnapshot /*snapshot*/) override {}
  void members_changed(std::shared_ptr<const cluster::View> /*members*/) override {}
  Link link(MemberId id) const override { return links.contains(id) ? links.at(id) : Link(); }

  void elect(MemberId leader) {
    raft.term = raft.term.next();
    raft.leader = leader;
    raft.role = leader == kOne ? raft::Role::kLeader : raft::Role::kFollower;
    for (auto& [id, state] : states) state.leader = leader;
  }

  // The leader has an entry that no follower acknowledges.
  void send_in_vain(ProgressState state) {
    raft.last = raft.last.next();
    for (raft::ProgressStatus& progress : raft.progress) {
      progress.state = state;
      progress.unacknowledged_bytes = 1'000'000;
    }
  }

  // Returns the first decision within so many election timeouts.
  Leadership::Decision run(int timeouts) {
    for (int tick = 0; tick < 10 * timeouts; ++tick) {
      for (auto& [id, one] : links) {
        one.delivered_bytes += bytes_per_tick;
        one.received_bytes += bytes_per_tick;
      }
      tail_load -= drained_per_tick;
      const Leadership::Questions questions = leadership.tick(raft);
      if (questions.of_disk) on_write();
      if (questions.of_commit_index && is_answered) leadership.learn_commit(leaders_commit);
      if (questions.of_progress.empty()) continue;
      ++surveys;
      std::vector<MemberReport> reports;
      for (const MemberId id : questions.of_progress) {
        reports.push_back({.member = {.id = id}, .is_reachable = !silent.contains(id)});
        reports.back().has_answered =
            !unanswering.contains(id) && !(questions.are_large && narrow.contains(id));
        if (states.contains(id) && !silent.contains(id)) reports.back().state = states[id];
      }
      if (const auto decision = leadership.decide(raft, reports); decision.index() != 0)
        return decision;
    }
    return {};
  }
  bool stays(int timeouts) { return run(timeouts).index() == 0; }
  bool steps_down(int timeouts) { return std::holds_alternative<raft::StepDown>(run(timeouts)); }
  MemberId transferee(int timeouts) {
    const Leadership::Decision decision = run(timeouts);
    const auto* const transfer = std::get_if<raft::TransferLeadership>(&decision);
    return transfer == nullptr ? MemberId(0) : transfer->to;
  }

  testing::ManualClock clock;
  std::shared_ptr<base::KeptLines> log = std::make_shared<base::KeptLines>();
  base::Logger logger{log, base::LogLevel::kInfo, base::LogFormat::kJson, clock};
  Integrity integrity;
  raft::RaftStatus raft;
  LogIndex leaders_commit{10};
  std::map<MemberId, Link> links = {{kTwo, {}}, {kThree, {}}};
  std::uint64_t bytes_per_tick = 0;
  DiskState disk;
  double tail_load = 0;
  double drained_per_tick = 0;
  int mtu_handovers = 0;
  std::set<MemberId> silent;
  std::set<MemberId> narrow;               // Large questions do not reach them.
  std::set<MemberId> unanswering;          // No question does.
  std::map<MemberId, MemberState> states;  // A member without one is Go's.
  bool is_answered = true;                 // By the leader, about its commit index.
  std::function<void()> on_write = [] {};
  int surveys = 0;
  Leadership leadership;
};

TEST(Leadership, AsksNobodyInAnIdleClusterWithoutPriorities) {
  for (const MemberId leader : {kOne, kTwo}) {
    LeadershipRig rig(leader);
    EXPECT_TRUE(rig.stays(100));
    EXPECT_EQ(rig.surveys, 0);
    EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  }
}

TEST(Leadership, StepsDownIfItsEntriesKeepGettingLost) {
  for (const bool are_others_of_go : {false, true}) {
    LeadershipRig rig(kOne);
    if (are_others_of_go) rig.states.clear();
    rig.bytes_per_tick = 100;
    rig.send_in_vain(ProgressState::kProbe);
    EXPECT_TRUE(rig.stays(2));
    EXPECT_TRUE(rig.steps_down(2));
    EXPECT_TRUE(rig.log->has("check the MTU"));
  }
}

TEST(Leadership, StaysWhileEntriesOrSnapshotsAreOnTheirWay) {
  for (const ProgressState state : {ProgressState::kReplicate, ProgressState::kSnapshot}) {
    LeadershipRig rig(kOne);
    rig.send_in_vain(state);
    EXPECT_TRUE(rig.stays(100));
  }
  LeadershipRig slow_link(kOne);
  slow_link.bytes_per_tick = 1000;
  slow_link.send_in_vain(ProgressState::kProbe);
  EXPECT_TRUE(slow_link.stays(100));
  EXPECT_TRUE(slow_link.steps_down(5)) << "more bytes than the entries have are copies";
}

TEST(Leadership, StaysIfTheFollowersWaitForTheirDisks) {
  LeadershipRig rig(kOne);
  rig.send_in_vain(ProgressState::kProbe);
  rig.states[kTwo].last_term = rig.raft.term;
  rig.states[kTwo].last_index = rig.raft.last;
  EXPECT_TRUE(rig.stays(100));
}

TEST(Leadership, StepsDownBesideASilentMemberOnlyIfTheOtherReachesIt) {
  LeadershipRig rig(kOne);
  rig.send_in_vain(ProgressState::kProbe);
  rig.silent = {kThree};
  rig.states[kTwo].linked = {kOne};
  EXPECT_TRUE(rig.stays(100));
  rig.states[kTwo].linked = {kOne, kThree};
  EXPECT_TRUE(rig.steps_down(2));
}

TEST(Leadership, HandsOverOnlyIfAMajorityCannotConnect) {
  LeadershipRig rig(kOne);
  rig.links[kTwo].has_dialled_in = false;
  EXPECT_TRUE(rig.stays(100));
  rig.links[kThree].has_dialled_in = false;
  rig.states[kThree].priority = 1;
  EXPECT_EQ(rig.transferee(4), kThree);
}

TEST(Leadership, ChecksForLargePacketsAfterABreakAndHandsOverIfAMajorityLosesThem) {
  LeadershipRig rig(kOne);
  const auto break_once = [&] {
    EXPECT_TRUE(rig.stays(5));
    rig.surveys = 0;
    ++rig.links[kTwo].breaks;
  };
  break_once();
  EXPECT_TRUE(rig.stays(100));
  EXPECT_EQ(rig.surveys, 2);
  rig.narrow = {kTwo};
  break_once();
  EXPECT_TRUE(rig.stays(100));
  rig.unanswering = {kThree};
  break_once();
  EXPECT_TRUE(rig.stays(100));
  rig.unanswering.clear();
  rig.narrow = {kTwo, kThree};
  break_once();
  EXPECT_NE(rig.transferee(4), MemberId(0));
  EXPECT_TRUE(rig.log->has("lose large packets"));
  EXPECT_EQ(rig.mtu_handovers, 1);
}

TEST(Leadership, PrefersASuccessorThatGetsItsEntries) {
  LeadershipRig rig(kOne);
  rig.narrow = {kTwo};
  rig.links[kThree].has_dialled_in = false;
  rig.states[kThree].linked = {kTwo};
  EXPECT_TRUE(rig.stays(5));
  ++rig.links[kTwo].breaks;
  EXPECT_EQ(rig.transferee(2), kThree);
}

TEST(Leadership, WaitsLongerAfterAFailedTransferButNotInALaterTerm) {
  LeadershipRig rig(kOne);
  for (auto& [id, link] : rig.links) link.has_dialled_in = false;
  EXPECT_NE(rig.transferee(4), MemberId(0));
  EXPECT_TRUE(rig.stays(5));
  EXPECT_NE(rig.transferee(2), MemberId(0));
  rig.elect(kOne);
  EXPECT_NE(rig.transferee(4), MemberId(0));
}

TEST(Leadership, HandsOverIfOnlyTheLeaderAppliesNothing) {
  LeadershipRig rig(kOne);
  rig.raft.applied = rig.raft.applied.prev();
  EXPECT_TRUE(rig.stays(100));
  rig.states[kThree].applied = rig.raft.committed;
  EXPECT_EQ(rig.transferee(2), kThree);
}

TEST(Leadership, ReportsAFollowerThatGetsNoEntriesUntilItApplies) {
  LeadershipRig rig(kTwo);
  rig.leaders_commit = LogIndex(20);
  rig.run(3);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  rig.run(1);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNoEntries);
  for (int entry = 0; entry < 5; ++entry) {
    rig.raft.committed = rig.raft.applied = rig.raft.applied.next();
    rig.run(2);
    EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  }
}

TEST(Leadership, GivesALargeEntryMoreTimeToArriveOrToBeApplied) {
  for (const bool has_arrived : {false, true}) {
    LeadershipRig rig(kTwo);
    rig.leaders_commit = LogIndex(11);
    if (has_arrived) rig.raft.committed = rig.leaders_commit;
    rig.bytes_per_tick = has_arrived ? 0 : 1000;
    rig.run(9);
    EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
    rig.run(3);
    EXPECT_EQ(rig.leadership.stall(), Stall::kNotApplying);
  }
}

TEST(Leadership, ReportsAFollowerWhoseQuestionsGetNoAnswerUnlessItsDiskIsBusy) {
  LeadershipRig rig(kTwo);
  rig.is_answered = false;
  rig.raft.last = rig.raft.last.next();
  rig.run(20);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  rig.raft.durable = rig.raft.last;
  rig.run(5);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNoAnswer);
}

TEST(Leadership, ReportsAFollowerThatLosesLargePacketsUntilOnePasses) {
  LeadershipRig rig(kTwo);
  rig.narrow = {kTwo};
  rig.run(10);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  ++rig.links[kTwo].breaks;
  rig.run(10);
  EXPECT_EQ(rig.leadership.stall(), Stall::kLosesLargePackets);
  rig.narrow.clear();
  rig.run(2);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
}

TEST(Leadership, StepsDownIfItsSnapshotsKeepFailing) {
  LeadershipRig rig(kOne);
  rig.send_in_vain(ProgressState::kSnapshot);
  for (raft::ProgressStatus& progress : rig.raft.progress) progress.has_missed_snapshot = true;
  EXPECT_TRUE(rig.steps_down(4));
  EXPECT_EQ(rig.mtu_handovers, 1);
}

TEST(Leadership, ReportsAFollowerThatCannotConnectToItsLeader) {
  LeadershipRig rig(kTwo);
  rig.links[kThree].is_dialled = false;
  rig.run(10);
  EXPECT_EQ(rig.leadership.stall(), Stall::kNone);
  rig.elect(kThree);
  rig.run(4);
  EXPECT_EQ(rig.leadership.stall(), Stall::kLeaderUnreachable);
}

TEST(Leadership, TakesTheLeadByPriorityAfterKeepingUpAndWaitsLongerEachTime) {
  LeadershipRig rig(kTwo, 5);
  for (const int timeouts : {10, 20, 40}) {
    EXPECT_TRUE(rig.stays(timeouts - 1));
    EXPECT_EQ(rig.transferee(6), kOne);
  }
}

TEST(Leadership, LeavesTheLeadToAnEqualLeaderAndToAHigherFollower) {
  for (const auto& [member, priority] : {std::pair(kTwo, 5), std::pair(kThree, 6)}) {
    LeadershipRig rig(kTwo, 5);
    rig.states[member].priority = priority;
    EXPECT_TRUE(rig.stays(100));
    EXPECT_LT(rig.surveys, 100);
    rig.states[member].can_lead = false;
    EXPECT_EQ(rig.transferee(4), member == kThree ? kOne : MemberId(0));
  }
}

TEST(Leadership, TakesTheLeadFromALeaderOfGo) {
  LeadershipRig rig(kTwo, 1);
  rig.states.clear();
  EXPECT_EQ(rig.transferee(15), kOne);
}

TEST(Leadership, GivesTheLeadAwayWithANegativePriority) {
  LeadershipRig rig(kOne, -1);
  rig.states[kThree].can_lead = false;
  EXPECT_EQ(rig.transferee(15), kTwo);
}

TEST(Leadership, PutsHealthAbovePriority) {
  const std::vector<std::function<void(LeadershipRig&)>> faults = {
      [](LeadershipRig& rig) { rig.leaders_commit = LogIndex(11); },
      [](LeadershipRig& rig) { rig.raft.durable = LogIndex(9); },
      [](LeadershipRig& rig) { rig.links[kTwo].has_dialled_in = false; },
      [](LeadershipRig& rig) { rig.links[kThree].is_dialled = false; },
      [](LeadershipRig& rig) { rig.integrity.report({.finder = Finder::kScrub, .detail = "rot"}); },
      [](LeadershipRig& rig) { rig.narrow = {kThree}; },
      [](LeadershipRig& rig) {
        rig.on_write = [&rig] {
          rig.raft.committed = rig.raft.applied = rig.leaders_commit = LogIndex(11);
        };
      },
      [](LeadershipRig& rig) {
        rig.states.clear();
        rig.links[kThree].is_dialled = false;
      },
      [](LeadershipRig& rig) {
        rig.raft.conf_state.voters = {kTwo, kThree};
      },
  };
  for (std::size_t i = 0; i < faults.size(); ++i) {
    LeadershipRig rig(kTwo, 5);
    faults[i](rig);
    EXPECT_TRUE(rig.stays(100)) << "fault " << i;
  }
}

TEST(Leadership, LeavesTheLeadWhileItsDiskIsSlowerThanTheOthers) {
  LeadershipRig rig(kTwo, 5);
  rig.run(1);
  SlowLeader::Log log{
      .now = {}, .last = {}, .durable = {}, .committed = {}, .may_hand_over = false};
  for (int entry = 0; entry < 10; ++entry) {
    log.last = log.last.next();
    for (LogIndex* const reached : {&log.last, &log.committed, &log.durable}) {
      *reached = log.last;
      log.now += reached == &log.durable ? 50ms : 1ms;
      rig.leadership.observe_disk(log);
    }
  }
  EXPECT_TRUE(rig.stays(100));
}

TEST(Leadership, HandsOverWithAFullDiskToAMemberThatTakesEntries) {
  LeadershipRig rig(kOne);
  rig.states[kThree].priority = 1;
  rig.states[kThree].has_full_disk = true;
  EXPECT_TRUE(rig.stays(5));
  rig.disk.should_hand_over = true;
  EXPECT_EQ(rig.transferee(1), kTwo);
  EXPECT_TRUE(rig.log->has("full disk on the leader"));
}

TEST(Leadership, ReportsAnOutageForAFullDiskOnlyIfTheOthersKeepTheirSpace) {
  LeadershipRig rig(kTwo);
  rig.disk.is_full = rig.disk.is_exhausted = rig.disk.others_have_space = true;
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kNone);
  rig.run(1);
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kDiskFull);
  rig.disk.others_have_space = false;
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kNone);
}

TEST(Leadership, HandsOverWithAFullTailOnlyIfItDoesNotDrainAndTheOthersWork) {
  LeadershipRig rig(kOne);
  rig.tail_load = 2;
  rig.drained_per_tick = 0.001;
  EXPECT_TRUE(rig.stays(30));
  rig.drained_per_tick = 0;
  rig.states[kTwo].declines_entries = true;
  EXPECT_TRUE(rig.stays(30));
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kNone);
  rig.states[kTwo].declines_entries = false;
  EXPECT_NE(rig.transferee(3), MemberId(0));
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kDbStalled);
  rig.raft.conf_state.voters = {kOne};
  rig.raft.progress.resize(1);
  rig.run(1);
  EXPECT_EQ(rig.leadership.judge_outage(false), Outage::kNone) << "no other member is left";
}

TEST(Leadership, ReportsAnOutageForLagOnlyIfTheOthersKeepUp) {
  LeadershipRig rig(kTwo);
  rig.raft.committed = rig.leaders_commit = LogIndex(1000);
  const auto outage_after = [&](int timeouts) {
    for (int i = 0; i < timeouts; ++i) {
      rig.raft.applied = rig.raft.applied.next();
      rig.run(1);
    }
    return rig.leadership.judge_outage(false);
  };
  rig.states[kThree].is_strained = true;
  EXPECT_EQ(outage_after(20), Outage::kNone);
  rig.states[kThree].is_strained = false;
  EXPECT_EQ(outage_after(2), Outage::kBehind);
  rig.raft.applied = rig.leaders_commit;
  EXPECT_EQ(outage_after(1), Outage::kNone);
}

TEST(Leadership, WaitsLongerForItsPriorityIfTheOthersRememberItsTerms) {
  LeadershipRig rig(kTwo, 5);
  rig.states[kThree].recent_leaders = {kOne, kTwo, kOne, kTwo};
  EXPECT_TRUE(rig.stays(39));
  EXPECT_EQ(rig.transferee(6), kOne);
}

}  // namespace
}  // namespace etcd::node
