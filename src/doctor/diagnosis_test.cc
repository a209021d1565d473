// The doctor's pure parts. tests/e2e/doctor has the faults that a real cluster can be given.
#include "doctor/diagnosis.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/json_reader.h"
#include "doctor/readings.h"
#include "doctor/report.h"

namespace etcd::doctor {
namespace {

using namespace std::chrono_literals;
using Checks = std::vector<std::string>;
constexpr std::int64_t kGb = 1'000'000'000;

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
                               .peer_urls = {"http://" + name + ":2380"},
                               .endpoint = "http://" + name,
                               .state = state,
                               .earlier_state = state,
                               .metrics = MemberMetrics{.syncs = {20, 0, 2ms},
                                                        .max_descriptors = 1024,
                                                        .snapshots_sent = 1,
                                                        .wal_write_waiting = 0s,
                                                        .compacts_by_itself = false,
                                                        .volumes = {{"data", kGb, 2 * kGb}},
                                                        .reports_cas = true,
                                                        .start_flags = StartFlags{}},
                               .clock = ClockOffset{-1s, 0s},
                               .pages = DebugPages{}});
    }
    for (MemberFacts& member : facts.members) {
      for (const MemberFacts& other : facts.members) {
        if (other.id != member.id) member.metrics->links.push_back({other.id, 2000});
      }
    }
    return facts;
  }

  static Link& link(MemberFacts& from, const MemberFacts& to) {
    return *std::ranges::find(from.metrics->links, to.id, &Link::peer);
  }
  // The member has a leader, and has not written or applied anything in the interval.
  static void stall(MemberFacts& member) {
    member.state->committed = member.state->applied = 90;
    member.earlier_state = member.state;
    member.metrics->syncs = {};
  }
  static void run_go(MemberFacts& member) {
    member.state->is_etcdpp = false;
    member.metrics = MemberMetrics{.syncs = member.metrics->syncs,
                                   .links = member.metrics->links,
                                   .max_descriptors = 1024,
                                   .snapshots_sent = 1};
    member.pages.reset();
  }
  void forget_links() {
    for (MemberFacts& member : facts_.members) member.metrics->links.clear();
  }

  Checks found() const {
    Checks checks;
    for (const Finding& finding : diagnose(facts_).findings) checks.push_back(finding.check);
    return checks;
  }
  bool passes(const std::string& check) const {
    return std::ranges::contains(diagnose(facts_).passed, check);
  }
  // The facts become those that the member collects about itself.
  void examine_from(const MemberFacts& examiner) {
    facts_.examiner = examiner.id;
    facts_.probes = {};
    for (MemberFacts& member : facts_.members) {
      if (&member != &examiner) member = {.id = member.id, .name = member.name};
    }
  }
  std::string text() const { return report_text(diagnose(facts_)); }
  // A part may span the lines of a wrapped sentence.
  bool says(std::string_view part) const {
    std::string joined = text();
    const std::string_view fold = "\n         ";
    for (std::size_t at = 0; (at = joined.find(fold, at)) != std::string::npos;)
      joined.replace(at, fold.size(), " ");
    return text().find(part) != std::string::npos || joined.find(part) != std::string::npos;
  }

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
  EXPECT_TRUE(text().starts_with(
      "OK       34 checks passed. Not checked: hashes, archive.\nSKIPPED  hashes (add --deep)\n"))
      << text();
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
    const std::string section =
        b_.metrics->condition == "differs" ? "choose-a-history" : "a-damaged-member";
    EXPECT_TRUE(text().starts_with("PROBLEM  b ") && says("docs/emergencies/recover.md#" + section))
        << text();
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
  forget_links();
  c_.state.reset();
  c_.earlier_state.reset();
  EXPECT_TRUE(diagnose(facts_).has_problem());
  a_.metrics->links = {{.peer = c_.id, .received_bytes = 100}};
  EXPECT_EQ(found(), Checks{"reachable"});
  EXPECT_FALSE(diagnose(facts_).has_problem());
  EXPECT_TRUE(says("checks passed. Not checked: hashes, archive. Not examined: c.")) << text();
  c_.has_started = false;  // A fenced member cannot publish itself in the other history.
  EXPECT_EQ(found(), Checks{"reachable"});
}

TEST_F(DoctorTest, DoesNotAdviseRecoveryWhileAMajorityRuns) {
  forget_links();
  for (MemberFacts& member : facts_.members) member.state = MemberState{};
  facts_.probes.committed = 0;
  EXPECT_EQ(found(), Checks{"quorum"});
  b_.state.reset();
  c_.state.reset();
  EXPECT_TRUE(says("etcdutl recover") && says("#lost-quorum")) << text();
  a_.metrics->links = {{.peer = c_.id, .received_bytes = 100}};
  EXPECT_FALSE(says("etcdutl recover")) << text();
}

TEST_F(DoctorTest, BlamesAFenceOnlyIfTheOtherVotersAreTooFew) {
  forget_links();
  for (MemberFacts& member : facts_.members) member.state = MemberState{};
  facts_.probes.committed = 0;
  a_.metrics->condition = "differs";
  a_.metrics->outage = "fenced";
  EXPECT_TRUE(says("do not reach each other")) << text();
  c_.state.reset();
  EXPECT_TRUE(says("fenced members (a) do not vote. Start c")) << text();
  facts_.members.pop_back();
  a_.metrics->witness = WitnessReport{"unprotected", "the data directory was rolled back"};
  EXPECT_TRUE(says("(a) do not vote.") && says("#if-the-data-directory-was-rolled-back")) << text();
  EXPECT_FALSE(says("reach each other") || says("majority")) << text();
}

TEST_F(DoctorTest, DoesNotDisarmACorruptCluster) {
  a_.state->alarms = {{"NOSPACE", a_.id}};
  EXPECT_TRUE(says("alarm disarm") && !says("compaction")) << text();
  a_.state->db_in_use_bytes = 990;
  a_.pages->history_percent = 80;
  EXPECT_TRUE(says("alarm disarm") && says("If no client needs a revision before 50:")) << text();
  b_.state->alarms = {{"CORRUPT", c_.id}};
  EXPECT_TRUE(says("It names c.") && !says("alarm disarm")) << text();
}

TEST_F(DoctorTest, TellsFullDisksFromAFullDatabase) {
  a_.state->alarms = {{"NOSPACE", 0xd15c}};
  EXPECT_TRUE(says("no majority has disk space") && !says("alarm disarm")) << text();
}

TEST_F(DoctorTest, AdvisesACompactionOnlyIfItHelps) {
  a_.state->alarms = {{"NOSPACE", a_.id}};
  a_.state->db_in_use_bytes = 1000;
  a_.pages->history_percent = 3;
  EXPECT_TRUE(says("delete keys") && says("raise --quota-backend-bytes")) << text();
  EXPECT_FALSE(says("etcdctl")) << text();
  a_.pages->history_percent = 15;
  EXPECT_TRUE(says("compaction --physical 50") && says("delete keys")) << text();
  a_.pages->history_percent = 60;
  EXPECT_TRUE(says("compaction --physical 50") && !says("delete keys")) << text();
  for (MemberFacts& member : facts_.members) run_go(member);
  a_.state->db_bytes = 1000;
  EXPECT_TRUE(says("compaction --physical 50") && says("delete keys")) << text();
  a_.metrics->compact_revision = 50;
  EXPECT_TRUE(says("delete keys") && !says("etcdctl")) << text();
  a_.state->db_in_use_bytes = 100;
  EXPECT_TRUE(says("defrag") && says("alarm disarm") && !says("compact")) << text();
}

TEST_F(DoctorTest, KnowsWhereAutoCompactionIsSet) {
  a_.state->revision = 200'000;
  EXPECT_TRUE(says("Nothing compacts") && says("compaction --physical")) << text();
  a_.metrics->compacts_by_itself = b_.metrics->compacts_by_itself = true;
  EXPECT_TRUE(says("Set --auto-compaction-retention on c, too.")) << text();
  EXPECT_FALSE(says("Nothing compacts") || says("--physical")) << text();
  c_.metrics->compacts_by_itself.reset();
  EXPECT_TRUE(says("Make sure that")) << text();
  c_.metrics->compacts_by_itself = true;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, ComparesFreeSpaceWithASegmentAndWithTheQuota) {
  b_.state->quota_bytes = 2 * kGb;
  EXPECT_TRUE(says("WARNING  The data disk of b has only 1.0 GB of 2.0 GB free, but the quota"))
      << text();
  b_.state->db_bytes = 3 * kGb / 2;
  EXPECT_EQ(found(), Checks{});
  b_.metrics->volumes.push_back({"wal", 100'000'000, kGb});
  EXPECT_TRUE(says("WARNING  The WAL disk of b")) << text();
  b_.metrics->volumes.back().free_bytes = 3'000'000;
  EXPECT_TRUE(says("PROBLEM  The WAL disk of b has only 3.0 MB")) << text();
}

TEST_F(DoctorTest, ReportsACaOnceForAllMembers) {
  const std::int64_t tomorrow = facts_.time_s + 86'400;
  facts_.own_ca_expires_s = tomorrow;
  c_.metrics->certificates = {{"client", tomorrow + 300 * 86'400}};
  EXPECT_TRUE(says("WARNING  A CA certificate in --cacert expires at")) << text();
  a_.metrics->trusted_cas = {{"client", tomorrow}, {"peer", tomorrow + 30 * 86'400}};
  b_.metrics->trusted_cas = {{"peer-dial", tomorrow}};
  EXPECT_EQ(found(), Checks{"ca-certificates"});
  EXPECT_TRUE(says("A CA certificate of a and b for clients and peers expires at")) << text();
  facts_.time_s = tomorrow;
  EXPECT_FALSE(diagnose(facts_).has_problem());
  b_.metrics->issuers = b_.metrics->trusted_cas;
  EXPECT_TRUE(says("PROBLEM  A CA certificate of a and b")) << text();
}

TEST_F(DoctorTest, ReportsAnArchiveThatIsNotShared) {
  a_.metrics->archive = {.is_writer = true, .is_shared = true};
  b_.metrics->archive = ArchiveState{};
  EXPECT_TRUE(says("Not checked: hashes, archive.")) << text();
  b_.metrics->archive->is_shared = false;
  EXPECT_TRUE(says("missing or unreadable on b,") && diagnose(facts_).has_problem()) << text();
}

TEST_F(DoctorTest, ReportsUnequalArchiveSettings) {
  a_.metrics->archive = {.is_writer = true, .flags = ArchiveFlags{true, 3600, 2, true}};
  b_.metrics->archive = a_.metrics->archive;
  c_.metrics->archive = ArchiveState{};
  EXPECT_EQ(found(), Checks{});
  b_.metrics->archive->flags->keep_s = 0;
  EXPECT_TRUE(says("--archive-keep=0s --archive-keep-bases=2 on b; --archive-keep=1h")) << text();
  EXPECT_FALSE(diagnose(facts_).has_problem());
  b_.metrics->archive = {.is_shared = false, .flags = ArchiveFlags{false, 3600, 2, true}};
  EXPECT_EQ(found(), Checks{"archive"}) << "the storage is not to blame";
  EXPECT_TRUE(says("PROBLEM  --archive-key-file is missing on b.")) << text();
}

TEST_F(DoctorTest, DoesNotAdviseThePromotionOfAHiddenLearner) {
  c_.is_learner = c_.is_hidden_learner = true;
  EXPECT_TRUE(says("PROBLEM  c is listed as a voter, but is a learner")) << text();
  EXPECT_FALSE(says("member promote"));
}

TEST_F(DoctorTest, ReportsDamageInTheArchiveForAnHour) {
  a_.metrics->archive = {.is_writer = true, .is_shared = true};
  c_.metrics->archive = {.is_shared = true, .has_found_damage = true};
  c_.metrics->archive->damage_found_s = facts_.time_s - 3599;
  EXPECT_TRUE(says("WARNING  c found damaged or missing objects")) << text();
  EXPECT_EQ(found(), Checks{"archive"});
  c_.metrics->archive->damage_found_s = facts_.time_s - 3600;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, NamesTheMtuIfOnlyLargePacketsAreLost) {
  c_.metrics->loses_large_packets = true;
  EXPECT_EQ(found(), Checks{"mtu"});
  EXPECT_TRUE(says("PROBLEM  c is not ready: its link to the leader a") && says("MTU")) << text();
  c_.metrics->loses_large_packets = false;
  b_.metrics->mtu_handover_s = facts_.time_s - 40;
  EXPECT_TRUE(says("WARNING  b gave up the lead 40 s ago") && says("MTU")) << text();
  b_.metrics->mtu_handover_s = facts_.time_s - 3600;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, NamesAMemberThatSendsCallersAwayUnlessItKnowsTheCause) {
  c_.metrics->outage = "database_stalled";
  EXPECT_EQ(found(), Checks{"serving"});
  EXPECT_TRUE(says("PROBLEM  c cannot serve") && says("database_stalled")) << text();
  c_.metrics->loses_large_packets = true;
  EXPECT_EQ(found(), Checks{"mtu"});
}

TEST_F(DoctorTest, ListsWhatGosEtcdDoesNotReport) {
  run_go(c_);
  const std::string others =
      "free-space, hashes, mtu, serving, clients, archive, kept-files, peer-urls, join, "
      "cluster-state.";
  EXPECT_TRUE(says("Not checked: " + others)) << text();
  c_.peer_urls = {"https://c:2380"};
  EXPECT_TRUE(
      says("Not checked: ca-certificates, key-usage, tls-files, rejected, client-certificates, "
           "peer-certificates, rotation, peer-port, " +
           others))
      << text();
}

TEST_F(DoctorTest, ReportsEachBrokenLinkOnce) {
  link(b_, c_).is_connected = link(c_, b_).is_connected = false;
  EXPECT_EQ(found(), Checks{"peers"});
  EXPECT_TRUE(says("PROBLEM  b and c cannot reach each other.")) << text();
  link(c_, b_).is_connected = true;
  link(a_, c_).is_connected = false;
  c_.peer_urls = {"http://c:2380"};
  EXPECT_EQ(found(), Checks{"peers"});
  EXPECT_TRUE(says("a and b cannot connect to the peer port of c at http://c:2380.")) << text();
  c_.state.reset();
  c_.metrics.reset();
  link(a_, c_).received_bytes = link(b_, c_).received_bytes = 0;
  EXPECT_EQ(found(), Checks{"reachable"});
}

TEST_F(DoctorTest, BlamesADiskOnlyIfAWriteWaitsThere) {
  stall(c_);
  EXPECT_EQ(found(), Checks{"entries"});
  EXPECT_TRUE(says("c gets heartbeats from a, but no entries") && says("MTU")) << text();
  c_.metrics->wal_write_waiting = 7s;
  EXPECT_EQ(found(), Checks{"disk"});
  EXPECT_TRUE(says("a write has waited for 7.0 s")) << text();
  run_go(c_);
  EXPECT_EQ(found(), Checks{"entries"});
  link(a_, c_).received_bytes = 100;  // It does not answer the heartbeats.
  EXPECT_EQ(found(), Checks{"disk"});
  c_.metrics.reset();  // A page is too large for that network, too.
  EXPECT_TRUE(says("MTU") && says("Its disk was not examined.")) << text();
}

TEST_F(DoctorTest, DoesNotBlameTheMtuForOtherLag) {
  stall(c_);
  c_.metrics->gets_snapshot = true;
  EXPECT_EQ(found(), Checks{"lag"});
  c_.metrics->gets_snapshot = false;
  c_.state->committed = c_.earlier_state->committed = 95;
  EXPECT_EQ(found(), Checks{"lag"});
}

TEST_F(DoctorTest, NamesTheMtuIfNoFollowerGetsEntries) {
  facts_.probes.committed = 0;
  EXPECT_TRUE(says("none of 20 requests") && !says("MTU")) << text();
  b_.metrics->syncs = c_.metrics->syncs = {};
  EXPECT_EQ(found(), Checks{"commits"});
  EXPECT_TRUE(says("MTU that is too large for the network around a")) << text();
  b_.metrics->wal_write_waiting = c_.metrics->wal_write_waiting = 6s;
  EXPECT_EQ(found(), (Checks{"disk", "disk"}));
}

TEST_F(DoctorTest, ExplainsWhatALackingLoginHides) {
  facts_.probes = {};
  a_.error = "etcdserver: user name is empty";
  EXPECT_TRUE(says("commits (log in with --user)")) << text();
  forget_links();
  a_.state = MemberState{};
  b_.state.reset();
  c_.state.reset();
  facts_.member_list_error = "no leader";
  facts_.strays = {{.endpoint = "b:2379", .error = "connection refused"}};
  EXPECT_TRUE(says("Start b and c. Nothing answers at b:2379 (connection refused).")) << text();
}

TEST_F(DoctorTest, NamesTheMinorityWhoseHashDiffers) {
  a_.hash = b_.hash = {50, 10, 1};
  c_.hash = {50, 20, 2};
  EXPECT_EQ(found(), Checks{});
  c_.hash->compact_revision = 10;
  EXPECT_EQ(found(), Checks{"hashes"});
  EXPECT_TRUE(says("c holds other data than a and b") && says("#choose-a-history")) << text();
}

TEST_F(DoctorTest, AcceptsTwoVotersOnlyWithAWitness) {
  forget_links();
  facts_.members.pop_back();
  a_.metrics->witness = b_.metrics->witness = WitnessReport{.state = "idle"};
  EXPECT_EQ(found(), Checks{"voters"});
  a_.metrics->witness->state = b_.metrics->witness->state = "paired";
  EXPECT_EQ(found(), Checks{});
  EXPECT_TRUE(says("OK       a and b are paired: either can continue alone.")) << text();
}

TEST_F(DoctorTest, SaysWhyAMemberIsAloneOrUnprotected) {
  forget_links();
  facts_.members.pop_back();
  a_.metrics->witness = WitnessReport{"alone", "the other member is absent or behind", 86'400};
  EXPECT_EQ(found(), Checks{"witness"});
  EXPECT_TRUE(says("PROBLEM  a has been alone since 1970-01-02T00:00:00")) << text();
  EXPECT_TRUE(says("one copy: the other member is absent or behind.")) << text();
  a_.metrics->witness = WitnessReport{.state = "paired"};
  b_.metrics->witness = WitnessReport{"unprotected", "the storage fails"};
  EXPECT_EQ(found(), Checks{"witness"});
  EXPECT_TRUE(says("PROBLEM  b is unprotected") && says(": the storage fails.")) << text();
  EXPECT_FALSE(says("are paired")) << text();
}

TEST_F(DoctorTest, ShowsTheLagOfAReplicaAndDoesNotAdviseItsPromotion) {
  c_.is_learner = true;
  EXPECT_EQ(found(), Checks{"learners"});
  c_.metrics->replica = ReplicaLag{7, 9s};
  EXPECT_EQ(found(), Checks{});
  EXPECT_TRUE(says("OK       The replica c had all writes 9.0 s ago, and knows of 7")) << text();
  c_.metrics->replica->time = 10s;
  EXPECT_EQ(found(), Checks{"replicas"});
  EXPECT_TRUE(says("would lose the later writes") && !says("OK       The replica")) << text();
  EXPECT_FALSE(diagnose(facts_).has_problem());
  c_.metrics->outage = "no leader";
  EXPECT_TRUE(says("c cannot serve")) << text();
}

TEST_F(DoctorTest, WarnsOfAReplicaWhoseLagIsUnknown) {
  const MetricsPage page =
      MetricsPage::parse("etcdpp_replica_lag_seconds +Inf\netcdpp_replica_lag_entries 0\n");
  c_.is_learner = true;
  c_.metrics->replica = metrics_of({page, page}).replica;
  EXPECT_EQ(found(), Checks{"replicas"});
  EXPECT_TRUE(says("The lag of the replica c is unknown") && !says("had all writes")) << text();
}

TEST_F(DoctorTest, WarnsOfSettingsThatDoNotSuitAReplica) {
  a_.metrics->remove_absent_after = 60s;
  EXPECT_EQ(found(), Checks{});
  c_.is_learner = true;
  c_.metrics->replica = ReplicaLag{0, 0s};
  EXPECT_EQ(found(), Checks{"replicas"});
  EXPECT_TRUE(says("a has --remove-absent-after") && says("down for 60 s")) << text();
  a_.metrics->remove_absent_after.reset();
  c_.is_learner = false;
  EXPECT_EQ(found(), Checks{"replicas"});
  EXPECT_TRUE(says("c votes, but has --replica")) << text();
}

TEST_F(DoctorTest, WarnsIfReplicasUseUpTheLearnerLimit) {
  a_.metrics->max_learners = c_.metrics->max_learners = 1;
  b_.metrics->max_learners = 2;
  EXPECT_EQ(found(), Checks{});
  c_.is_learner = true;
  c_.metrics->replica = ReplicaLag{0, 0s};
  EXPECT_EQ(found(), Checks{"replicas"});
  EXPECT_TRUE(says("--max-learners") && says("to 2 on a and c.")) << text();
  a_.metrics->max_learners = c_.metrics->max_learners = 2;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, PassesNoCheckThatHadNothingToLookAt) {
  for (const char* check : {"archive", "certificates", "ca-certificates", "key-usage"})
    EXPECT_FALSE(passes(check)) << check;
  facts_.compares_hashes = true;
  a_.hash = b_.hash = c_.hash = {50, 10, 1};
  const Checks checks = {"hashes", "clocks", "disk", "descriptors", "quota", "join", "commits"};
  for (const std::string& check : checks) EXPECT_TRUE(passes(check)) << check;
  c_.hash->compact_revision = 20;
  c_.clock.reset();
  c_.metrics->syncs = {};
  c_.metrics->max_descriptors = c_.state->quota_bytes = 0;
  c_.metrics->start_flags.reset();
  facts_.probes = {1, 0};
  for (const std::string& check : checks) EXPECT_FALSE(passes(check)) << check;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, PassesNoComparisonWithOnlyOneMember) {
  const Checks checks = {"partition", "entries", "peers", "links", "clocks", "versions"};
  for (const std::string& check : checks) EXPECT_TRUE(passes(check)) << check;
  b_ = {.id = b_.id, .name = "b"};
  c_ = {.id = c_.id, .name = "c"};
  for (const std::string& check : checks) EXPECT_FALSE(passes(check)) << check;
  facts_.members.resize(1);
  for (const std::string& check : checks) EXPECT_FALSE(passes(check) || says(check)) << check;
}

TEST_F(DoctorTest, AdvisesABackupOnlyIfItSeesNoneOnAnyMember) {
  a_.metrics->snapshots_sent = b_.metrics->snapshots_sent = 0;
  EXPECT_EQ(found(), Checks{});
  c_.metrics->snapshots_sent = 0;
  EXPECT_TRUE(text().starts_with("ADVICE   The cluster seems to have no backup")) << text();
  EXPECT_FALSE(diagnose(facts_).has_problem() || passes("archive"));
  c_.metrics.reset();
  EXPECT_FALSE(says("ADVICE") || passes("archive")) << text();
}

TEST_F(DoctorTest, WarnsOfAJoinThatNamesNoOtherMember) {
  StartFlags& flags = *a_.metrics->start_flags;
  flags.join = {"http://retired:2380", "http://b:2380"};
  EXPECT_EQ(found(), Checks{});
  flags.join = {"http://retired:2380"};
  EXPECT_TRUE(says("WARNING  ETCD_JOIN of a names no other member: http://retired:2380.") &&
              says("Set it to http://b:2380,http://c:2380"))
      << text();
  flags.join = a_.peer_urls;
  EXPECT_EQ(found(), Checks{"join"});
  flags.initial_cluster = c_.peer_urls;
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, ReportsTheStateNewWhereItCanStartASecondCluster) {
  StartFlags& flags = *a_.metrics->start_flags;
  flags = {.may_bootstrap = true, .initial_cluster = a_.peer_urls};
  EXPECT_TRUE(says("WARNING  ETCD_INITIAL_CLUSTER_STATE was 'new' at the start of a.")) << text();
  flags.join = b_.peer_urls;
  EXPECT_TRUE(says("ADVICE   ETCD_INITIAL_CLUSTER_STATE")) << text();
  flags.initial_cluster = {"http://a:2380", "http://b:2380", "http://c:2380"};
  EXPECT_EQ(found(), Checks{});
  flags.join.clear();
  EXPECT_TRUE(says("ADVICE   ETCD_INITIAL_CLUSTER_STATE")) << text();
  a_.metrics->archive = {.is_writer = true, .is_shared = true};
  EXPECT_EQ(found(), Checks{});
}

TEST_F(DoctorTest, NamesAMemberThatStopsAnsweringDuringTheExamination) {
  c_.state.reset();
  c_.metrics.reset();
  EXPECT_TRUE(text().starts_with("PROBLEM  c does not answer")) << text();
}

TEST_F(DoctorTest, JudgesFromTheViewOfOneMember) {
  examine_from(b_);
  EXPECT_EQ(found(), Checks{});
  EXPECT_TRUE(says("Not examined: a, c.") && !passes("partition") && !passes("commits")) << text();
  b_.metrics->is_stalled = true;
  EXPECT_EQ(found(), Checks{"lag"});
  b_.metrics->is_stalled = false;
  link(b_, c_).received_bytes = 0;
  EXPECT_EQ(found(), Checks{"reachable"});
  EXPECT_TRUE(says("PROBLEM  c is down or cut off")) << text();
  link(b_, a_).received_bytes = 0;
  b_.state->has_leader = false;
  EXPECT_EQ(found(), Checks{"quorum"});
  EXPECT_TRUE(says("nothing from a and c") && !says("etcdutl recover")) << text();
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

TEST(DoctorReadings, ReadsTheWitnessAndTheLagOfAReplica) {
  const MetricsPage plain = MetricsPage::parse("");
  const MetricsPage page = MetricsPage::parse(R"(etcdpp_witness_state{state="paired"} 0
etcdpp_witness_state{state="alone"} 1
etcdpp_witness_problem{reason="the members have not paired yet"} 0
etcdpp_witness_problem{reason="the storage fails"} 1
etcdpp_witness_since_time_seconds 86400
etcdpp_replica_lag_seconds 1.5
etcdpp_replica_lag_entries 7
etcdpp_remove_absent_after_seconds 60
etcdpp_max_learners 2
)");
  const MemberMetrics metrics = metrics_of({plain, page});
  ASSERT_TRUE(metrics.witness && metrics.replica);
  EXPECT_EQ(metrics.witness->state, "alone");
  EXPECT_EQ(metrics.witness->reason, "the storage fails");
  EXPECT_EQ(metrics.witness->since_s, 86'400);
  EXPECT_EQ(metrics.replica->entries, 7);
  EXPECT_EQ(metrics.replica->time, 1500ms);
  EXPECT_EQ(metrics.remove_absent_after, 60s);
  EXPECT_EQ(metrics.max_learners, 2);
  const MemberMetrics none = metrics_of({plain, plain});
  EXPECT_FALSE(none.witness || none.replica || none.remove_absent_after || none.max_learners);
}

TEST(DoctorReadings, ReadsFlagsWithAndWithoutAnEqualsSign) {
  const auto flags = [](const std::string& words) {
    return flags_in(R"({"cmdline":["etcd",)" + words + "]}");
  };
  EXPECT_TRUE(flags(R"("--auto-compaction-retention","1h")").has_retention);
  EXPECT_TRUE(flags(R"("-auto-compaction-retention=10")").has_retention);
  EXPECT_FALSE(flags(R"("--auto-compaction-retention=0","--name=m1")").has_retention);
  EXPECT_TRUE(flags(R"("--unsafe-no-fsync","--name=m1")").skips_fsync);
  EXPECT_FALSE(flags(R"("--unsafe-no-fsync=false")").skips_fsync);
}

TEST(DoctorReadings, BoundsAClockByItsDateField) {
  const auto offset = clock_offset_of("Thu, 01 Jan 1970 00:01:40 GMT", {90s, 92s});
  ASSERT_TRUE(offset);
  EXPECT_EQ(offset->min, 8s);
  EXPECT_EQ(offset->max, 11s);
  EXPECT_FALSE(clock_offset_of("yesterday", {90s, 92s}));
}

}  // namespace
}  // namespace etcd::doctor
