#include <gtest/gtest.h>

#include "policy/archive/turn.h"

namespace etcd::policy {
namespace {

// The member under test has the id 1.
class VoterSettingsTest : public ::testing::Test {
 protected:
  using KeyHolder = ArchiveTurn::KeyHolder;
  static constexpr ArchiveSettings kWeak{};
  static constexpr ArchiveSettings kStrict{true, std::chrono::seconds(90), 5, true};
  static constexpr archive::Keep kOwn{.age_ms = 7, .bases = 2, .needs_check = false};

  VoterSettingsTest() {
    for (const std::uint64_t id : {1, 2, 3, 4})
      view_.members.push_back({.id = MemberId(id), .is_learner = id == 4});
    voters_.set_members(view_);
    hear(2, kWeak);
  }
  void hear(std::uint64_t member, const ArchiveSettings& settings) {
    voters_.heard(MemberId(member), ArchiveReport{.settings = settings}, 0);
  }
  static void end_rounds(ArchiveTurn& voters, int count) {
    for (; count > 0; --count) voters.end_round();
  }

  cluster::View view_;
  ArchiveTurn voters_{MemberId(1), 0};
};

TEST_F(VoterSettingsTest, WaitsOnlyBrieflyForAFirstAnswer) {
  end_rounds(voters_, ArchiveTurn::kFirstAnswerRounds - 1);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kUnknown);
  EXPECT_FALSE(voters_.longest(kOwn));
  voters_.end_round();
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kNone);
  EXPECT_EQ(voters_.longest(kOwn).value().age_ms, 7);
}

TEST_F(VoterSettingsTest, CountsAKeyUntilItsVoterIsDownOrFenced) {
  hear(3, kStrict);
  end_rounds(voters_, ArchiveTurn::kKeyHolderRounds - 1);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kRunning);
  voters_.end_round();
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kAbsent);
  hear(3, kStrict);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kRunning);
  voters_.heard(MemberId(3), ArchiveReport{.wrote_wrong_state = true, .settings = kStrict}, 0);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kAbsent);
}

TEST_F(VoterSettingsTest, KeepsTheRetentionOfAnAbsentVoterUntilItsRemoval) {
  hear(3, kStrict);
  const std::string note = to_json(ArchiveNote{.voters = voters_.last_reported()});
  ArchiveTurn restarted(MemberId(1), 0, {}, read_archive_note(note).voters);
  restarted.set_members(view_);
  end_rounds(restarted, 100);
  const archive::Keep keep = restarted.longest(kOwn).value();
  EXPECT_EQ(keep.age_ms, 90'000);
  EXPECT_EQ(keep.bases, 5U);
  EXPECT_TRUE(keep.needs_check);
  view_.members.resize(2);
  restarted.set_members(view_);
  EXPECT_EQ(restarted.longest(kOwn).value().age_ms, 7);
}

TEST_F(VoterSettingsTest, IgnoresLearnersAndVotersThatReportNothing) {
  hear(4, kStrict);
  hear(3, kStrict);
  voters_.heard(MemberId(3), std::nullopt, 0);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kNone);
  EXPECT_EQ(voters_.longest(kOwn).value().age_ms, 7);
}

TEST_F(VoterSettingsTest, ReadsASavedFile) {
  const std::string file = R"({"version":1,"writers":[],"term":2,"voters":[{"id":"a","settings":
      {"hasKey":true,"keepMilliseconds":90000,"keepBases":5,"checks":true}},
      {"id":"b","settings":{"keepMilliseconds":-5}},{"id":"c"}]})";
  EXPECT_EQ(read_archive_note(file).voters, (SettingsByVoter{{MemberId(10), kStrict}}));
  EXPECT_TRUE(archive::read_writer_list(file));
}

TEST(ArchiveNote, WritesTheFileThatItHasRead) {
  const std::string file =
      R"({"version":1,"writers":[{"id":"7","index":9}],"term":2,"successorMark":"0",)"
      R"("voters":[{"id":"a","settings":)"
      R"({"hasKey":true,"keepMilliseconds":90000,"keepBases":5,"checks":true}}],)"
      R"("mount":{"archive":"/mnt/etcd","point":"/mnt"},"wasDisputed":true})";
  EXPECT_EQ(to_json(read_archive_note(file)), file + "\n");
  EXPECT_EQ(to_json(ArchiveNote()),
            R"({"version":1,"writers":[],"term":0,"successorMark":"0","voters":[]})"
            "\n");
}

TEST_F(VoterSettingsTest, ReadsReportsWithAndWithoutSettings) {
  EXPECT_EQ(read_archive_report(to_json(ArchiveReport{.settings = kStrict}))->settings, kStrict);
  EXPECT_FALSE(read_archive_report(R"({"writing":true})").value().settings);
}

}  // namespace
}  // namespace etcd::policy
