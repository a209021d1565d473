#include "policy/archive/turn.h"

#include <gtest/gtest.h>

namespace etcd::policy {
namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
const ArchiveReport kWrites{.is_writing = true, .behind_ms = 100};
const ArchiveReport kStandsBy{};

cluster::View three_voters_and_a_learner() {
  cluster::View view;
  for (const std::uint64_t id : {1, 2, 3, 4}) {
    cluster::Member member;
    member.id = MemberId(id);
    member.is_learner = id == 4;
    view.members.push_back(member);
  }
  return view;
}

// Member 2, ten seconds after its start.
class Turn : public ::testing::Test {
 protected:
  Turn() { turn_.set_members(view_); }
  void look(std::uint64_t leader) { turn_.look(view_, MemberId(leader), now_ns_); }
  void hear(std::uint64_t member, const ArchiveReport& report) {
    turn_.heard(MemberId(member), report, now_ns_);
  }

  cluster::View view_ = three_voters_and_a_learner();
  std::int64_t now_ns_ = 10 * kSecondNs;
  ArchiveTurn turn_{MemberId(2), 0};
};

TEST_F(Turn, IsTheLeaders) {
  hear(1, kWrites);
  look(2);
  EXPECT_TRUE(turn_.is_writer());
  look(3);
  EXPECT_FALSE(turn_.is_writer()) << "member 1 comes before, and writes";
}

TEST_F(Turn, PassesFromALeaderThatDoesNotWrite) {
  hear(3, kWrites);
  look(3);
  EXPECT_FALSE(turn_.is_writer());
  hear(3, {.is_writing = true, .behind_ms = 6000});
  look(3);
  EXPECT_TRUE(turn_.is_writer()) << "it is behind, and member 1 has no archive";
  hear(1, kWrites);
  look(3);
  EXPECT_FALSE(turn_.is_writer());
  now_ns_ += 4 * kSecondNs;
  look(3);
  EXPECT_TRUE(turn_.is_writer()) << "neither answers";
}

TEST_F(Turn, WaitsForFirstAnswersAfterAStart) {
  ArchiveTurn fresh(MemberId(2), now_ns_);
  fresh.look(view_, MemberId(1), now_ns_ + kSecondNs);
  EXPECT_FALSE(fresh.is_writer());
  fresh.look(view_, MemberId(1), now_ns_ + 4 * kSecondNs);
  EXPECT_TRUE(fresh.is_writer());
}

TEST_F(Turn, LetsAnEarlierMemberBeginTheArchive) {
  hear(1, kStandsBy);
  look(3);
  EXPECT_FALSE(turn_.is_writer());
  now_ns_ += 7 * kSecondNs;
  hear(1, kStandsBy);
  look(3);
  EXPECT_TRUE(turn_.is_writer()) << "member 1 has had its chance";
}

TEST_F(Turn, StaysAsItIsWithoutALeader) {
  look(2);
  look(0);
  EXPECT_TRUE(turn_.is_writer());
}

TEST_F(Turn, GivesTheCheckToTheLastWithAnArchive) {
  look(1);
  EXPECT_TRUE(turn_.is_checker()) << "member 3 has none";
  hear(3, kStandsBy);
  look(1);
  EXPECT_FALSE(turn_.is_checker());
  look(3);
  EXPECT_TRUE(turn_.is_checker()) << "member 3 leads and comes first";
}

TEST_F(Turn, SkipsMembersWithoutAKey) {
  ArchiveTurn with_key(MemberId(2), 0, {.has_key = true});
  const ArchiveReport without_key{.is_writing = true, .settings = ArchiveSettings{.checks = true}};
  with_key.set_members(view_);
  for (const std::uint64_t id : {1, 3}) with_key.heard(MemberId(id), without_key, now_ns_);
  with_key.look(view_, MemberId(1), now_ns_);
  EXPECT_TRUE(with_key.is_writer());
  EXPECT_TRUE(with_key.is_checker());
}

TEST_F(Turn, LeavesNoCheckToAMemberThatDoesNotCheck) {
  hear(3, {.settings = ArchiveSettings{.checks = false}});
  look(1);
  EXPECT_TRUE(turn_.is_checker());
}

TEST(ArchiveReport, ReadsWhatItWrote) {
  const auto read = read_archive_report(to_json(kWrites));
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->is_writing);
  EXPECT_EQ(read->behind_ms, 100);
  for (const char* json : {"", "404 page not found", "{\"writing\":1}"})
    EXPECT_FALSE(read_archive_report(json)) << json;
}

TEST(ArchiveTurnWithAnotherWriter, KnowsItsBaseWhileItReports) {
  ArchiveTurn turn(MemberId(1), 0);
  turn.set_members(three_voters_and_a_learner());
  turn.heard(MemberId(2), *read_archive_report(to_json(ArchiveReport{.base = "a/b/"})), 1);
  EXPECT_EQ(turn.base_of_other_writer(2), "a/b/");
  EXPECT_EQ(turn.base_of_other_writer(10'000'000'000), "");
}

TEST(ArchiveTurnAfterAFence, AsksOnceForANewBase) {
  ArchiveTurn turn(MemberId(1), 0);
  turn.set_members(three_voters_and_a_learner());
  turn.heard(MemberId(2), *read_archive_report(to_json(ArchiveReport{.is_writing = true})), 1);
  EXPECT_FALSE(turn.take_need_for_base());
  const auto fenced = *read_archive_report(to_json(ArchiveReport{.wrote_wrong_state = true}));
  turn.heard(MemberId(2), fenced, 2);
  EXPECT_TRUE(turn.take_need_for_base());
  turn.heard(MemberId(2), fenced, 3);
  EXPECT_FALSE(turn.take_need_for_base());
}

TEST(ArchiveTurnAfterAFence, AsksForANewBaseIfTheAnswerComesAfterTheRemoval) {
  ArchiveTurn turn(MemberId(1), 0);
  turn.set_members(three_voters_and_a_learner());
  turn.heard(MemberId(9), ArchiveReport{.wrote_wrong_state = true}, 1);
  EXPECT_TRUE(turn.take_need_for_base());
}

TEST(ArchiveTurnAfterADispute, AsksOnceForANewBase) {
  ArchiveTurn turn(MemberId(1), 0);
  turn.set_members(three_voters_and_a_learner());
  const auto needs_base_after = [&](std::uint64_t disputes) {
    const ArchiveReport report{.settled_disputes = disputes};
    turn.heard(MemberId(2), *read_archive_report(to_json(report)), 1);
    return turn.take_need_for_base();
  };
  EXPECT_FALSE(needs_base_after(0));
  EXPECT_TRUE(needs_base_after(1));
  EXPECT_FALSE(needs_base_after(1));
  EXPECT_TRUE(needs_base_after(2));
  EXPECT_FALSE(needs_base_after(0)) << "the member has restarted";
}

}  // namespace
}  // namespace etcd::policy
