#include "member/archive_settings.h"

#include <gtest/gtest.h>

#include "member/archive_turn.h"

namespace etcd::member {
namespace {

// The member under test has the id 1.
class VoterSettingsTest : public ::testing::Test {
 protected:
  using KeyHolder = VoterSettings::KeyHolder;
  static constexpr ArchiveSettings kWeak{};
  static constexpr ArchiveSettings kStrict{true, std::chrono::seconds(90), 5, true};
  static constexpr archive::Keep kOwn{.age_ms = 7, .bases = 2, .needs_check = false};

  VoterSettingsTest() {
    for (const std::uint64_t id : {1, 2, 3, 4})
      view_.members.push_back({.id = MemberId(id), .is_learner = id == 4});
    voters_.set_members(view_);
    voters_.heard(MemberId(2), {kWeak});
  }
  static void end_rounds(VoterSettings& voters, int count) {
    for (; count > 0; --count) voters.end_round();
  }

  cluster::View view_;
  VoterSettings voters_{MemberId(1), {}};
};

TEST_F(VoterSettingsTest, WaitsOnlyBrieflyForAFirstAnswer) {
  end_rounds(voters_, VoterSettings::kFirstAnswerRounds - 1);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kUnknown);
  EXPECT_FALSE(voters_.longest(kOwn));
  voters_.end_round();
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kNone);
  EXPECT_EQ(voters_.longest(kOwn).value().age_ms, 7);
}

TEST_F(VoterSettingsTest, CountsAKeyUntilItsVoterIsDownOrFenced) {
  voters_.heard(MemberId(3), {kStrict});
  end_rounds(voters_, VoterSettings::kKeyHolderRounds - 1);
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kRunning);
  voters_.end_round();
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kAbsent);
  voters_.heard(MemberId(3), {kStrict});
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kRunning);
  voters_.heard(MemberId(3), {.settings = kStrict, .is_fenced = true});
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kAbsent);
}

TEST_F(VoterSettingsTest, KeepsTheRetentionOfAnAbsentVoterUntilItsRemoval) {
  voters_.heard(MemberId(3), {kStrict});
  base::JsonWriter json;
  write_voters(voters_.last_reported(), json.begin_object());
  VoterSettings restarted(MemberId(1), read_voters(json.end_object().take()));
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
  voters_.heard(MemberId(4), {kStrict});
  voters_.heard(MemberId(3), {kStrict});
  voters_.heard(MemberId(3), {});
  EXPECT_EQ(voters_.key_holder(), KeyHolder::kNone);
  EXPECT_EQ(voters_.longest(kOwn).value().age_ms, 7);
}

TEST_F(VoterSettingsTest, ReadsASavedFile) {
  const std::string file = R"({"version":1,"writers":[],"term":2,"voters":[{"id":"a","settings":
      {"hasKey":true,"keepMilliseconds":90000,"keepBases":5,"checks":true}},
      {"id":"b","settings":{"keepMilliseconds":-5}},{"id":"c"}]})";
  EXPECT_EQ(read_voters(file), (SettingsByVoter{{MemberId(10), kStrict}}));
  EXPECT_TRUE(archive::read_writer_list(file));
}

TEST_F(VoterSettingsTest, ReadsReportsWithAndWithoutSettings) {
  EXPECT_EQ(read_archive_report(to_json(ArchiveReport{.settings = kStrict}))->settings, kStrict);
  EXPECT_FALSE(read_archive_report(R"({"writing":true})").value().settings);
}

}  // namespace
}  // namespace etcd::member
