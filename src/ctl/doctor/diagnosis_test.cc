// The doctor's pure parts. tests/doctor has the faults that a real cluster can be given.
#include "ctl/doctor/diagnosis.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/json_reader.h"
#include "ctl/doctor/readings.h"
#include "ctl/doctor/report.h"

namespace etcd::ctl::doctor {
namespace {

using namespace std::chrono_literals;
using Checks = std::vector<std::string>;

class DoctorTest : public ::testing::Test {
 protected:
  // The cluster is healthy, and `a_` leads.
  static Facts healthy() {
    Facts facts{.time_s = 1'000'000, .interval = 5s, .probes = {20, 20}};
    for (const std::string name : {"a", "b", "c"}) {
      const MemberState state{.version = "3.7.5",
                              .is_etcdpp = true,
                              .has_leader = true,
                              .is_leader = name == "a",
                              .revision = 50,
                              .committed = 100,
                              .applied = 100,
                              .quota_bytes = 1000};
      facts.members.push_back({.id = 10 + facts.members.size(),
                               .name = name,
                               .endpoint = "http://" + name,
                               .state = state,
                               .earlier_state = state,
                               .metrics = MemberMetrics{.syncs = {20, 0, 2ms}},
                               .clock = ClockOffset{-1s, 0s},
                               .pages = DebugPages{}});
    }
    return facts;
  }

  Checks found() const {
    Checks checks;
    for (const Finding& finding : diagnose(facts_).findings) checks.push_back(finding.check);
    return checks;
  }
  std::string text() const { return report_text(diagnose(facts_)); }
  bool says(std::string_view part) const { return text().find(part) != std::string::npos; }

  Facts facts_ = healthy();
  MemberFacts& a_ = facts_.members[0];
  MemberFacts& b_ = facts_.members[1];
  MemberFacts& c_ = facts_.members[2];
};

TEST_F(DoctorTest, IgnoresOutliers) {
  a_.metrics->syncs = {20, 2, 300ms};
  a_.metrics->syncs_since_start = {100, 19, 50ms};
  a_.metrics->late_heartbeats = 2;
  b_.metrics->leader_changes = 1;
  b_.read_delay = {1, 900ms};
  c_.clock = {1500ms, 4s};
  EXPECT_EQ(text(), "OK       28 checks passed.\nSKIPPED  hashes (add --deep)\n");
}

TEST_F(DoctorTest, HidesTheSymptomsOfASlowDisk) {
  a_.metrics->late_heartbeats = 30;
  b_.metrics->leader_changes = 3;
  b_.read_delay = {10, 200ms};
  EXPECT_EQ(found(), (Checks{"links", "heartbeats", "elections"}));
  EXPECT_FALSE(diagnose(facts_).has_problem());
  a_.metrics->syncs = {40, 31, 150ms};
  c_.metrics->syncs.mean = 1ms;
  EXPECT_EQ(found(), Checks{"disk"});
  EXPECT_TRUE(says(" etcdctl --endpoints=http://a move-leader c\n")) << text();
}

TEST_F(DoctorTest, NamesEachConditionThatIsNotSound) {
  for (const char* condition : {"damaged", "differs", "leaving", "repairing", "empty", "new"}) {
    b_.metrics->condition = condition;
    EXPECT_EQ(found(), Checks{"condition"}) << condition;
    EXPECT_TRUE(text().starts_with("PROBLEM  b ") && says("docs/repair.md")) << text();
  }
  b_.state.reset();
  EXPECT_EQ(found(), Checks{"condition"});
  b_.metrics->condition.clear();
  b_.state = c_.state;
  b_.state->errors = {"the database is damaged"};
  EXPECT_TRUE(says("b is not sound: the database is damaged.")) << text();
}

TEST_F(DoctorTest, ReportsADisputeAndARefusedLogin) {
  b_.metrics->is_disputed = true;
  EXPECT_TRUE(text().starts_with("PROBLEM  b and another member hold different data")) << text();
  a_.error = "etcdserver: authentication failed, invalid user ID or password";
  EXPECT_EQ(found(), (Checks{"login", "condition"}));
}

TEST_F(DoctorTest, NamesTheFilesThatARepairHasKept) {
  b_.metrics->kept_files = {"/data/member/damaged/17"};
  EXPECT_TRUE(says("b keeps its earlier data in /data/member/damaged/17.")) << text();
  EXPECT_FALSE(diagnose(facts_).has_problem());
}

TEST_F(DoctorTest, OnlyWarnsOfAMemberThatTheOthersHear) {
  c_.state.reset();
  EXPECT_TRUE(diagnose(facts_).has_problem());
  a_.metrics->links = {{.peer = c_.id, .received_bytes = 100}};
  EXPECT_EQ(found(), Checks{"reachable"});
  EXPECT_FALSE(diagnose(facts_).has_problem());
  c_.has_started = false;  // A fenced member cannot publish itself in the other history.
  EXPECT_EQ(found(), Checks{"reachable"});
}

TEST_F(DoctorTest, DoesNotAdviseRecoveryWhileAMajorityRuns) {
  for (MemberFacts& member : facts_.members) member.state = MemberState{};
  facts_.probes.committed = 0;
  EXPECT_EQ(found(), Checks{"quorum"});
  b_.state.reset();
  c_.state.reset();
  EXPECT_TRUE(says("etcdutl recover")) << text();
  a_.metrics->links = {{.peer = c_.id, .received_bytes = 100}};
  EXPECT_FALSE(says("etcdutl recover")) << text();
}

TEST_F(DoctorTest, DoesNotDisarmACorruptCluster) {
  a_.state->alarms = {{"NOSPACE", a_.id}};
  EXPECT_TRUE(says("alarm disarm") && !says("compaction")) << text();
  a_.state->db_in_use_bytes = 990;
  EXPECT_TRUE(says("alarm disarm") && says("If no client needs a revision before 50:")) << text();
  b_.state->alarms = {{"CORRUPT", c_.id}};
  EXPECT_TRUE(says("It names c.") && !says("alarm disarm")) << text();
}

TEST_F(DoctorTest, NamesTheMinorityWhoseHashDiffers) {
  a_.hash = b_.hash = {50, 10, 1};
  c_.hash = {50, 20, 2};
  EXPECT_EQ(found(), Checks{});
  c_.hash->compact_revision = 10;
  EXPECT_EQ(found(), Checks{"hashes"});
  EXPECT_TRUE(says("c holds other data than a and b")) << text();
}

TEST_F(DoctorTest, PutsProblemsBeforeWarnings) {
  c_.clock = {3s, 4s};
  c_.state->version = "3.6.1";
  c_.state->applied = 90;
  a_.state->revision = 200'000;
  a_.pages->watches = {{"app@10.0.0.9", "/k", 5000}};
  a_.metrics->archive = {.is_writer = true, .behind_s = 60};
  b_.metrics->certificates = {{"peer", facts_.time_s - 1}};
  EXPECT_EQ(found(), (Checks{"certificates", "lag", "archive", "compaction", "watches", "clocks",
                             "versions"}));
}

TEST_F(DoctorTest, KeepsHostileTextHarmless) {
  a_.name = "x\n\x1b[2J";
  a_.endpoint = "http://a;$(echo x)";
  a_.state->errors = {"\r\x1b]0;title\a\n"};
  a_.pages->clients = {{"\xff\"</script>", 9, 4s}};
  EXPECT_TRUE(says(" etcdctl '--endpoints=http://a;$(echo x)' clients --by prefix\n")) << text();
  EXPECT_TRUE(std::ranges::all_of(text(), [](char c) { return c == '\n' || c >= ' '; })) << text();
  const std::string json = report_json(facts_, diagnose(facts_));
  EXPECT_TRUE(base::JsonReader::parse(json)) << json;
  EXPECT_EQ(json.find("</script>"), std::string::npos);
}

TEST(DoctorReadings, TakesTheDifferenceOfTwoPages) {
  const auto page = [](int fast, int all, int seconds) {
    const std::string name = "\netcd_disk_wal_fsync_duration_seconds";
    return MetricsPage::parse(
        "# HELP x 1\nbroken{a=\"\netcdpp_condition{condition=\"sound\"} 0\n"
        "etcdpp_condition{x=\"}\\\"\",condition=\"damaged\"} 1\nprocess_max_fds NaN" +
        name + "_bucket{le=\"0.064\"} " + std::to_string(fast) + name + "_bucket{le=\"+Inf\"} " +
        std::to_string(all) + name + "_sum " + std::to_string(seconds));
  };
  const MemberMetrics metrics = metrics_of({page(100, 100, 1), page(101, 110, 3)});
  EXPECT_EQ(metrics.syncs.count, 10);
  EXPECT_EQ(metrics.syncs.slow, 9);
  EXPECT_EQ(metrics.syncs.mean, 200ms);
  EXPECT_EQ(metrics.condition, "damaged");
  EXPECT_EQ(metrics.max_descriptors, 0);
  EXPECT_EQ(metrics_of({page(100, 100, 1), page(1, 4, 1)}).syncs.slow, 3) << "after a restart";
}

TEST(DoctorReadings, BoundsAClockByItsDateField) {
  const auto offset = clock_offset_of("Thu, 01 Jan 1970 00:01:40 GMT", {90s, 92s});
  ASSERT_TRUE(offset);
  EXPECT_EQ(offset->min, 8s);
  EXPECT_EQ(offset->max, 11s);
  EXPECT_FALSE(clock_offset_of("yesterday", {90s, 92s}));
}

}  // namespace
}  // namespace etcd::ctl::doctor
