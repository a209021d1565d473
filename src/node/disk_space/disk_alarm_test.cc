#include "node/disk_space/disk_alarm.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/full_disks.h"

namespace etcd::node {
namespace {

// Returns what member 1, the leader, does. `voters` has a letter for each voter: it has (s)pace, is
// (f)ull, is (d)own, is (c)ut off from member 1 alone, or is (g)o's. S and F have a witness and a
// usable ticket. U has space and a witness, but no usable ticket. A is full and alone.
std::string reaction_to(std::string_view voters, const std::vector<cluster::Alarm>& alarms = {},
                        bool is_manual = false) {
  auto cluster = std::make_shared<cluster::View>();
  cluster->alarms = alarms;
  cluster->members.resize(voters.size() + 1);
  for (std::size_t i = 0; i <= voters.size(); ++i) cluster->members[i].id = MemberId(i + 1);
  cluster->members.back().is_learner = true;
  Board board;
  board.cluster.store(cluster, "");
  board.leader = 1;
  board.is_leader = true;
  board.disk.is_full = voters.front() == 'f' || voters.front() == 'F';
  board.has_usable_ticket = voters.front() == 'S' || voters.front() == 'F';
  const auto ask = [&](const std::vector<cluster::Member>& members, const SurveyDone& done) {
    std::vector<MemberReport> reports;
    for (const cluster::Member& member : members) {
      const char kind = voters.at(member.id.value - 1);
      reports.push_back({.member = member, .is_reachable = kind != 'd' && kind != 'c'});
      if (kind == 's' || kind == 'f')
        reports.back().state = {
            .member = member.id, .can_lead = true, .has_full_disk = kind == 'f'};
      if (kind == 'S' || kind == 'F' || kind == 'U' || kind == 'A')
        reports.back().state = {.member = member.id,
                                .has_full_disk = kind == 'F' || kind == 'A',
                                .has_witness = true,
                                .is_alone = kind == 'A',
                                .lacks_usable_ticket = kind == 'U'};
      if (const std::size_t cut = voters.find('c'); cut != voters.npos && reports.back().state)
        reports.back().state->connected = {MemberId(cut + 1)};
    }
    done(std::move(reports));
  };
  std::string reaction;
  Wakeup wakeup;
  DiskAlarm alarm({.member = MemberId(1), .is_manual = is_manual},
                  {.board = board,
                   .wakeup = wakeup,
                   .survey = ask,
                   .propose =
                       [&](const apply::AlarmRequest& request) {
                         EXPECT_EQ(request.member, cluster::kFullDisksAlarm.member);
                         reaction +=
                             request.action == apply::AlarmAction::kActivate ? "raises" : "ends";
                       },
                   .logger = base::null_logger()});
  const int end_ms = alarms.empty() ? 100 : 600;
  for (int ms = 1; ms < end_ms; ++ms) alarm.step(std::chrono::milliseconds(ms));
  if (board.disk.should_hand_over) reaction += "hands over";
  return reaction + (board.disk.others_have_space ? ", is not needed" : "");
}

TEST(DiskAlarm, RaisesTheAlarmIfEveryQuorumHasAFullDisk) {
  for (const char* voters : {"f", "fs", "ffs", "ffd", "fds", "ffss", "fffss"})
    EXPECT_EQ(reaction_to(voters), "raises") << voters;
}

TEST(DiskAlarm, HandsOverIfAMinorityIsFull) {
  EXPECT_EQ(reaction_to("sff"), "") << "The full members see to it.";
  EXPECT_EQ(reaction_to("fgs"), "hands over, is not needed");
  EXPECT_EQ(reaction_to("ffggg"), "hands over, is not needed");
  EXPECT_EQ(reaction_to("fcs"), "hands over");
  EXPECT_EQ(reaction_to("fdg"), "hands over");
  EXPECT_EQ(reaction_to("fdd"), "hands over") << "Leadership finds no successor.";
}

TEST(DiskAlarm, NeedsOneMemberOfAPairWithAWitness) {
  EXPECT_EQ(reaction_to("fS"), "hands over, is not needed");
  EXPECT_EQ(reaction_to("fF"), "raises");
  EXPECT_EQ(reaction_to("fFS"), "raises");
  EXPECT_EQ(reaction_to("SF", {cluster::kFullDisksAlarm}), "ends");
}

TEST(DiskAlarm, NeedsBothMembersIfTheMemberWithSpaceCannotContinueAlone) {
  const std::vector alarms = {cluster::kFullDisksAlarm};
  EXPECT_EQ(reaction_to("FU"), "raises");
  for (const char* voters : {"FU", "UF", "SA"})
    EXPECT_EQ(reaction_to(voters, alarms), "") << voters;
  EXPECT_EQ(reaction_to("UU", alarms), "ends");
}

TEST(DiskAlarm, EndsTheAlarmOnceAQuorumHasSpace) {
  const std::vector alarms = {cluster::kFullDisksAlarm};
  for (const char* voters : {"s", "ssf", "sgd"}) EXPECT_EQ(reaction_to(voters, alarms), "ends");
  for (const char* voters : {"f", "sff", "sfd"}) EXPECT_EQ(reaction_to(voters, alarms), "");
  EXPECT_EQ(reaction_to("s", alarms, true), "");
}

TEST(DiskAlarm, LeavesOtherAlarmsAlone) {
  EXPECT_EQ(reaction_to("sss", {{MemberId(1), cluster::AlarmType::kNoSpace}}), "");
}

}  // namespace
}  // namespace etcd::node
