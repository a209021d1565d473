#include "node/local_node.h"

#include <gtest/gtest.h>

#include <limits>
#include <map>

#include "apply/db_meta.h"
#include "base/testing/units.h"
#include "node/testing/single_node.h"

namespace etcd::node::testing {
namespace {

using base::kSecond;

std::unique_ptr<SingleNode> start(base::CrashFs& disk, const SingleNode::Options& options = {}) {
  auto node = SingleNode::open(disk, options);
  EXPECT_TRUE(node) << node.error().detail;
  if (!node) return nullptr;
  EXPECT_TRUE((*node)->wait_ready());
  return std::move(*node);
}

TEST(LocalNode, ServesPutsAndReadsAfterAFirstStart) {
  base::CrashFs disk;
  auto node = start(disk);
  EXPECT_EQ(node->revision(), Revision(1));
  EXPECT_TRUE(node->put_now("a", "1"));
  EXPECT_EQ(node->get("a"), "1");
  EXPECT_EQ(node->revision(), Revision(2));
  EXPECT_TRUE(node->node().view_is_linearizable());
}

TEST(LocalNode, KnowsItsStorageVersionOnceReady) {
  base::CrashFs disk;
  auto node = start(disk);
  EXPECT_EQ(node->node().cluster()->cluster_version, "3.7.0");
  EXPECT_EQ(node->node().db_status().storage_version, "3.7.0");
}

TEST(LocalNode, AnswersOnlyAfterTheWalIsDurable) {
  base::CrashFs disk;
  auto node = start(disk);
  node->pass(kSecond);
  bool synced = false;
  bool acknowledged_early = false;
  std::shared_ptr<Outcome> outcome;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call == base::FileCall::kSyncData && operation.path.find("/wal/") != std::string_view::npos) synced = true;
    if (!synced && outcome && outcome->answered) acknowledged_early = true;
    return std::nullopt;
  });
  outcome = node->put("a", "1");
  node->settle();
  EXPECT_TRUE(outcome->ok());
  EXPECT_TRUE(synced);
  EXPECT_FALSE(acknowledged_early);
}

TEST(LocalNode, KeepsAcknowledgedWritesThatTheDbDoesNotHaveYet) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond});
  for (int i = 0; i < 50; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i % 7), std::to_string(i)));
  const Revision revision = node->revision();
  node.reset();
  disk.crash(base::lose_all());
  auto again = start(disk);
  EXPECT_EQ(again->revision(), revision);
  for (int i = 43; i < 50; ++i) EXPECT_EQ(again->get("key" + std::to_string(i % 7)), std::to_string(i));
}

TEST(LocalNode, FlushesEverythingAtAnOrderlyEnd) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond});
  EXPECT_TRUE(node->put_now("a", "1"));
  node->node().stop_waiting();
  node->node().close();
  node.reset();
  auto again = SingleNode::open(disk, {});
  ASSERT_TRUE(again);
  EXPECT_EQ((*again)->get("a"), "1");  // before a single entry was applied
}

TEST(LocalNode, RefusesTooLargeRequests) {
  base::CrashFs disk;
  auto node = start(disk, {.max_request_bytes = 1000});
  auto outcome = node->put("a", std::string(1000, 'x'));
  ASSERT_TRUE(outcome->answered);
  EXPECT_EQ(outcome->response.error().code, Errc::kRequestTooLarge);
  EXPECT_TRUE(node->put_now("a", std::string(900, 'x')));
}

TEST(LocalNode, FlushesOnceEnoughRevisionsHaveGathered) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond, .flush_revisions = 10});
  const auto flushed = [&] { return node->node().machine().store().state().flushed(); };
  for (int i = 0; i < 9; ++i) EXPECT_TRUE(node->put_now("a", std::to_string(i)));
  EXPECT_LT(flushed(), node->revision());
  EXPECT_TRUE(node->put_now("a", "9"));
  EXPECT_EQ(flushed(), node->revision());
}

TEST(LocalNode, RefusesProposalsWhileTheDbIsFarBehind) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond, .max_tail_bytes = 10'000});
  int acknowledged = 0;
  std::shared_ptr<Outcome> outcome;
  for (int i = 0; i < 100; ++i) {
    outcome = node->put("key" + std::to_string(i), std::string(1000, 'x'));
    node->settle();
    if (!outcome->ok()) break;
    ++acknowledged;
  }
  EXPECT_EQ(outcome->response.error().code, Errc::kTooManyRequests);
  EXPECT_GT(acknowledged, 5);
  node->pass(1001 * kSecond);
  EXPECT_TRUE(node->put_now("later", "1"));
  for (int i = 0; i < acknowledged; ++i) EXPECT_TRUE(node->get("key" + std::to_string(i)));
}

TEST(LocalNode, EndsEveryWaitWhenStopped) {
  base::CrashFs disk;
  auto node = start(disk);
  auto outcome = node->put("a", "1");  // never handed to the replica
  Status barrier;
  node->node().read_barrier([&](Status status) { barrier = std::move(status); });
  node->node().stop_waiting();
  ASSERT_FALSE(barrier);
  EXPECT_EQ(barrier.error().code, Errc::kStopped);
  node->settle();
  ASSERT_TRUE(outcome->answered);
  EXPECT_EQ(outcome->response.error().code, Errc::kStopped);
}

TEST(LocalNode, AnswersAllCallersWhenClosed) {
  base::CrashFs disk;
  auto node = start(disk);
  EXPECT_TRUE(node->put_now("a", "1"));
  int told = 0;
  const auto tell = [&](const auto&) { ++told; };
  LocalNode& asked = node->node();
  asked.defragment(0, tell);
  asked.snapshot(tell);
  asked.hash(0, tell);
  asked.hash_kv(Revision(0), 0, tell);
  asked.wait_compaction(tell);
  asked.check_learner(MemberId(1), tell);
  asked.stop_waiting();
  asked.close();
  EXPECT_EQ(told, 6);
}

TEST(LocalNode, AnswersCallersThatComeAfterStopWaiting) {
  base::CrashFs disk;
  auto node = start(disk);
  LocalNode& asked = node->node();
  asked.stop_waiting();
  std::vector<Errc> answers;
  const auto note = [&](const Status& status) {
    answers.push_back(status ? Errc::kUnknownOutcome : status.error().code);
  };
  asked.read_barrier(note);
  asked.move_leader(MemberId(2), 0, note);
  asked.change_membership({}, 0, note);
  asked.wait_compaction(note);
  asked.close();
  EXPECT_EQ(answers, std::vector(4, Errc::kStopped));
}

TEST(LocalNode, GivesTheSameAnswersAfterADefragment) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 200; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i % 20), std::string(500, 'x') + std::to_string(i)));
  node->pass(kSecond);
  const auto compacted = node->compact(Revision(190));
  node->pass(5 * kSecond);
  ASSERT_TRUE(compacted->ok());
  const std::int64_t before = node->node().db_status().size;
  Status defragmented = fail(Errc::kUnknownOutcome);
  node->node().defragment(0, [&](Status status) { defragmented = std::move(status); });
  EXPECT_TRUE(node->put_now("during", "1"));
  node->pass(kSecond);
  ASSERT_TRUE(defragmented) << defragmented.error().detail;
  EXPECT_LT(node->node().db_status().size, before);
  EXPECT_TRUE(node->put_now("after", "1"));
  node.reset();
  disk.crash(base::lose_all());
  auto again = start(disk);
  EXPECT_EQ(again->get("during"), "1");
  EXPECT_EQ(again->get("after"), "1");
  EXPECT_EQ(again->get("key5"), std::string(500, 'x') + "185");
}

TEST(LocalNode, SkipsADefragmentWhoseDeadlineHasPassed) {
  base::CrashFs disk;
  auto node = start(disk);
  node->pass(kSecond);
  Status late;
  node->node().defragment(1, [&](Status status) { late = std::move(status); });
  node->settle();
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Errc::kDeadlineExceeded);
}

TEST(LocalNode, SkipsHashesWhoseDeadlineHasPassed) {
  base::CrashFs disk;
  auto node = start(disk);
  node->pass(kSecond);
  std::vector<Errc> answers;
  const auto note = [&](const auto& hash) {
    ASSERT_FALSE(hash);
    answers.push_back(hash.error().code);
  };
  node->node().hash(1, note);
  node->node().hash_kv(Revision(0), 1, note);
  node->settle();
  EXPECT_EQ(answers, (std::vector{Errc::kDeadlineExceeded, Errc::kDeadlineExceeded}));
}

TEST(LocalNode, ClosesAReplacedDbOnceItHasNoReaders) {
  base::CrashFs disk;
  auto node = start(disk);
  const auto looks_again_soon = [&] {
    return node->node().step_flush() <= node->clock().now_ns + kSecond;
  };
  EXPECT_TRUE(node->put_now("a", "1"));
  node->pass(20 * kSecond);  // whatever a member does after its start is done
  mvcc::ReadViewRef held = node->node().view();
  node->node().defragment(0, [](Status status) { EXPECT_TRUE(status); });
  node->pass(kSecond / 10);
  EXPECT_TRUE(looks_again_soon());
  held = {};
  node->pass(kSecond / 10);
  EXPECT_FALSE(looks_again_soon());
}

TEST(LocalNode, CancelsADefragmentBeforeItRefusesWrites) {
  base::CrashFs disk;
  auto node = start(disk, {.max_tail_bytes = 100'000, .background_io = {}});
  for (int i = 0; i < 600; ++i) {
    EXPECT_TRUE(node->put_now("key" + std::to_string(i), std::string(1000, 'x')));
    if (i % 20 == 0) node->pass(kSecond / 5);
  }
  node->pass(kSecond / 5);
  Status defragmented;
  node->node().defragment(0, [&](Status status) { defragmented = std::move(status); });
  node->settle();
  // No time passes, so all these writes come between two slices of the copy.
  for (int i = 1; i <= 75; ++i) {
    EXPECT_TRUE(node->put_now("during" + std::to_string(i), std::string(1000, 'x')));
  }
  node->pass(kSecond);
  ASSERT_FALSE(defragmented);
  EXPECT_EQ(defragmented.error().code, Errc::kTooManyRequests);
  EXPECT_TRUE(node->get("during75"));
  EXPECT_TRUE(node->put_now("after", std::string(90'000, 'x'))) << "there is room again";
}

// A second process, started on the same folder by mistake, may take the copy for a leftover.
TEST(LocalNode, KeepsTheDbWhenTheCopyOfADefragmentIsRemoved) {
  base::CrashFs disk;
  auto node = start(disk, {.background_io = {.max_bytes_per_s = 1 << 20}});
  for (int i = 0; i < 200; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i), std::string(1000, 'x')));
  node->pass(kSecond);
  Status defragmented;
  node->node().defragment(0, [&](Status status) { defragmented = std::move(status); });
  node->settle();
  ASSERT_TRUE(disk.remove("/one.etcd/member/snap/db.tmp.defragment"));
  node->pass(kSecond);
  EXPECT_FALSE(defragmented);
  EXPECT_TRUE(node->put_now("after", "1"));
  node.reset();
  auto again = start(disk);
  EXPECT_EQ(again->get("key5"), std::string(1000, 'x'));
  EXPECT_EQ(again->get("after"), "1");
}

TEST(LocalNode, CancelsAPausedDefragmentAtTheEndAndFlushesWhatWaitedForIt) {
  base::CrashFs disk;
  auto node = start(disk, {.background_io = {.max_bytes_per_s = 1 << 20}});
  for (int i = 0; i < 600; ++i)
    EXPECT_TRUE(node->put_now("key" + std::to_string(i), std::string(1000, 'x')));
  node->pass(kSecond);
  Status defragmented;
  node->node().defragment(0, [&](Status status) { defragmented = std::move(status); });
  EXPECT_TRUE(node->put_now("during", "1"));
  node->pass(kSecond / 5);
  node->node().stop_waiting();
  node->node().close();
  ASSERT_FALSE(defragmented);
  EXPECT_EQ(defragmented.error().code, Errc::kStopped);
  EXPECT_FALSE(disk.exists("/one.etcd/member/snap/db.tmp.defragment"));
  EXPECT_FALSE(node->node().machine().needs_flush());
}

TEST(LocalNode, FindsTheFreePagesBeforeTheFirstFlush) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 50; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i), std::string(1000, 'x')));
  node->compact(node->revision());
  node->pass(kSecond);
  node->node().stop_waiting();
  node->node().close();
  node.reset();
  auto again = SingleNode::open(disk, {});
  ASSERT_TRUE(again);
  LocalNode& opened = (*again)->node();
  EXPECT_EQ(opened.db_status().in_use, opened.db_status().size) << "not known yet";
  opened.step_flush();
  EXPECT_LT(opened.db_status().in_use, opened.db_status().size);
}

TEST(LocalNode, FreesOldViewsWithoutANewWrite) {
  base::CrashFs disk;
  auto node = start(disk);
  mvcc::ReadViewRef held = node->node().view();
  EXPECT_TRUE(node->put_now("a", "1"));
  node->pass(20 * kSecond);  // whatever a member does after its start is done
  EXPECT_EQ(node->node().db_status().open_reads, 2U);
  held = {};
  node->pass(kSecond / 10);
  EXPECT_EQ(node->node().db_status().open_reads, 1U);
}

TEST(LocalNode, RemovesOldSegmentsAfterASnapshotAndRestartsFromIt) {
  base::CrashFs disk;
  auto node = start(disk, {.snapshot_count = 20});
  for (int i = 0; i < 200; ++i) {
    EXPECT_TRUE(node->put_now("key" + std::to_string(i), "x"));
    node->pass(kSecond / 10);
  }
  const Revision revision = node->revision();
  node.reset();
  disk.crash(base::lose_all());
  auto newest = wal::newest_snapshot(disk, "/one.etcd/member/wal");
  ASSERT_TRUE(newest);
  EXPECT_GT(newest->index, LogIndex(150));
  EXPECT_EQ(start(disk)->revision(), revision);
}

HashKvResult hash_kv(SingleNode& node, std::int64_t revision) {
  HashKvResult answer;
  node.node().hash_kv(Revision(revision), 0,
                      [&](Result<HashKvResult> hash) { answer = hash ? *hash : HashKvResult(); });
  node.settle();
  return answer;
}

TEST(LocalNode, AnswersWaitersOfACompactionOnceItIsInTheDb) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond});
  // More keys than one step of background work looks at.
  for (int i = 0; i < 2'400; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i % 1'200), std::to_string(i)));
  const auto compacted = node->compact(Revision(2'400));
  node->settle();
  ASSERT_TRUE(compacted->ok());
  bool answered = false;
  node->node().wait_compaction([&](Status status) { answered = status.has_value(); });
  node->pass(kSecond);  // the next flush is due much later
  EXPECT_TRUE(answered);
  // It is in the db: the next start has nothing left to remove.
  node.reset();
  disk.crash(base::lose_all());
  auto again = start(disk);
  again->pass(kSecond / 5);  // the first flush, of what the start itself has put into the log
  bool nothing_left = false;
  again->node().wait_compaction([&](Status) { nothing_left = true; });
  again->settle();
  EXPECT_TRUE(nothing_left);
}

TEST(LocalNode, StoresTheHashOfACompactionWithThePreviousCompactRevision) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i % 3), std::to_string(i)));
  const std::uint32_t before = hash_kv(*node, 8).hash;
  node->compact(Revision(8));
  node->pass(kSecond);
  EXPECT_EQ(hash_kv(*node, 8).hash, before);
  EXPECT_EQ(hash_kv(*node, 8).compact_revision, Revision(-1));
  node->compact(Revision(12));
  node->pass(kSecond);
  EXPECT_EQ(hash_kv(*node, 12).compact_revision, Revision(8));
  // The hash is still there, though revision 8 can't be read any more.
  EXPECT_EQ(hash_kv(*node, 8).hash, before);
  EXPECT_EQ(hash_kv(*node, 8).current_revision, Revision(21));
  EXPECT_EQ(hash_kv(*node, 9).hash, 0u);
}

TEST(LocalNode, KeepsTheHashesOfTheTenNewestCompactions) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(node->put_now("a", std::to_string(i)));
  for (int at = 2; at <= 12; ++at) {
    node->compact(Revision(at));
    node->settle();
  }
  EXPECT_EQ(hash_kv(*node, 2).hash, 0u);
  for (int at = 3; at <= 12; ++at) EXPECT_EQ(hash_kv(*node, at).compact_revision, Revision(at - 1)) << at;
}

// Compacts twice; whether the first compaction left its hash, and whether the second one did. To
// ask for the first is to ask for those that follow.
std::pair<bool, bool> hashes_of_two_compactions(const Hashes::Options& options) {
  base::CrashFs disk;
  auto node = start(disk, {.hashes = options});
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(node->put_now("a", std::to_string(i)));
  const auto leaves_hash = [&](std::int64_t revision, std::int64_t previous) {
    node->compact(Revision(revision));
    node->pass(kSecond);
    const Revision found = hash_kv(*node, revision).compact_revision;
    EXPECT_TRUE(found == Revision(previous) || found == Revision(revision)) << found;
    return found == Revision(previous);
  };
  const bool first = leaves_hash(8, -1);
  return {first, leaves_hash(12, 8)};
}

TEST(LocalNode, HashesCompactionsOfALargeDbOnceSomeoneAsksForThem) {
  EXPECT_EQ(hashes_of_two_compactions({.large_db_bytes = 0}), std::pair(false, true));
  EXPECT_EQ(hashes_of_two_compactions({.of_each_compaction = true, .large_db_bytes = 0}),
            std::pair(true, true));
  EXPECT_EQ(hashes_of_two_compactions({}), std::pair(true, true));
}

TEST(LocalNode, PausesInTheHashOfACompactionOnlyIfThatTakesLong) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 200; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i), "value"));
  const auto pauses_of_compaction = [&](Revision revision) {
    node->compact(revision);
    node->settle_writes();
    int pauses = 0;
    // Only the hourly removal of kept files is due later than this.
    while (node->node().step_worker() < node->clock().now_ns + 60 * kSecond) ++pauses;
    node->pass(kSecond);
    return pauses;
  };
  EXPECT_EQ(pauses_of_compaction(Revision(100)), 0);
  node->clock().reading_ns = 100'000;  // as with large records
  EXPECT_GE(pauses_of_compaction(Revision(200)), 3);
  EXPECT_EQ(hash_kv(*node, 200).compact_revision, Revision(100)) << "the hash is stored";
}

TEST(LocalNode, StoresNoHashOfACompactionThatTheNextOvertakes) {
  base::CrashFs disk;
  auto node = start(disk);
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(node->put_now("a", std::to_string(i)));
  for (int at = 2; at <= 5; ++at) node->compact(Revision(at));  // applied together
  node->pass(kSecond);
  bool are_finished = false;
  node->node().wait_compaction([&](Status) { are_finished = true; });
  node->settle();
  EXPECT_TRUE(are_finished);
  std::vector<HashKvResult> hashes;
  node->node().compaction_hashes([&](std::vector<HashKvResult> all) { hashes = std::move(all); });
  node->settle();
  ASSERT_EQ(hashes.size(), 1U);
  EXPECT_EQ(hashes[0].hash_revision, Revision(5));
  EXPECT_EQ(hashes[0].compact_revision, Revision(4));
}

TEST(LocalNode, StoresNoHashOfAResumedCompaction) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond});
  // The clock stands still, so the compaction does only its first step.
  for (int i = 0; i < 1'200; ++i) EXPECT_TRUE(node->put_now("key" + std::to_string(i), std::to_string(i)));
  node->compact(Revision(8));
  node->settle();
  bool flushed = false;
  node->node().hash(0, [&](Result<std::uint32_t> hash) { flushed = hash.has_value(); });
  node->settle();
  ASSERT_TRUE(flushed);
  node.reset();
  disk.crash(base::lose_all());
  auto again = start(disk, {.flush_interval_ns = 1000 * kSecond});
  EXPECT_EQ(hash_kv(*again, 8).compact_revision, Revision(8));
  again->compact(Revision(12));
  again->settle();
  EXPECT_EQ(hash_kv(*again, 12).compact_revision, Revision(8));
}

TEST(LocalNode, StoresNoHashOfACompactionThatIsAppliedAgain) {
  base::CrashFs disk;
  auto node = start(disk, {.flush_interval_ns = 1000 * kSecond});
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(node->put_now("a", std::to_string(i)));
  node->compact(Revision(8));
  node->settle();
  EXPECT_EQ(hash_kv(*node, 8).compact_revision, Revision(-1));
  node.reset();
  disk.crash(base::lose_all());
  auto again = start(disk);
  EXPECT_EQ(hash_kv(*again, 8).compact_revision, Revision(8));
  again->compact(Revision(12));
  again->settle();
  EXPECT_EQ(hash_kv(*again, 12).compact_revision, Revision(8));
}

TEST(LocalNode, DowngradesTheDbAfterTheClusterAndReturnsWhenCanceled) {
  base::CrashFs disk;
  auto node = start(disk);
  EXPECT_TRUE(node->put_now("a", "1"));
  const auto enabled = node->propose(RequestKind::kDowngradeInfoSet, apply::encode_downgrade_info_set(true, "3.6.0"));
  bool db_went_first = false;
  for (int i = 0; i < 100; ++i) {
    node->pass(50'000'000);
    const bool log_is_clean = disk.list("/one.etcd/member/snap")->size() > 1;  // beside the db there is a .snap file
    db_went_first = db_went_first || (!log_is_clean && node->node().db_status().storage_version == "3.6.0");
  }
  EXPECT_TRUE(enabled->ok());
  EXPECT_EQ(node->node().cluster()->cluster_version, "3.6.0");
  EXPECT_EQ(node->node().db_status().storage_version, "3.6.0");
  EXPECT_FALSE(db_went_first);
  node.reset();
  node = start(disk);
  node->pass(10 * kSecond);
  EXPECT_EQ(node->node().cluster()->cluster_version, "3.6.0");
  EXPECT_EQ(node->node().db_status().storage_version, "3.6.0");
  EXPECT_EQ(node->get("a"), "1");
  node->propose(RequestKind::kDowngradeInfoSet, apply::encode_downgrade_info_set(false, ""));
  node->pass(10 * kSecond);
  EXPECT_EQ(node->node().cluster()->cluster_version, "3.7.0");
  EXPECT_EQ(node->node().db_status().storage_version, "3.7.0");
}

TEST(LocalNode, FinishesADowngradeOfItsDbBeforeAnOrderlyEnd) {
  base::CrashFs disk;
  auto node = start(disk);
  node->propose(RequestKind::kDowngradeInfoSet, apply::encode_downgrade_info_set(true, "3.6.0"));
  for (int i = 0; i < 10'000 && node->node().cluster()->cluster_version != "3.6.0"; ++i)
    node->pass(1'000'000);
  ASSERT_EQ(node->node().cluster()->cluster_version, "3.6.0");
  ASSERT_EQ(node->node().db_status().storage_version, "3.7.0") << "the db follows later";
  node->node().stop_waiting();
  node->node().close();
  node.reset();
  const auto db = bolt::Db::open(disk, "/one.etcd/member/snap/db", {.map_bytes = 64 << 20});
  ASSERT_TRUE(db);
  const auto meta = apply::read_db_meta((*db)->begin_read());
  ASSERT_TRUE(meta);
  EXPECT_EQ(cluster::to_string(*meta->storage_version), "3.6.0");
}

TEST(LocalNode, ContinuesAloneWhenForced) {
  base::CrashFs disk;
  SingleNode::Options options{.other_members = {"two", "three"}};
  {
    auto node = SingleNode::open(disk, options);
    ASSERT_TRUE(node);
    EXPECT_FALSE((*node)->wait_ready()) << "one of three leads nobody";
  }
  options.force_new_cluster = true;
  {
    auto node = start(disk, options);
    ASSERT_EQ(node->node().cluster()->members.size(), 1u);
    EXPECT_EQ(node->node().cluster()->members[0].id, node->node().status().member_id);
    EXPECT_EQ(node->node().cluster()->removed.size(), 2u);
    EXPECT_TRUE(node->put_now("a", "1"));
  }
  auto again = start(disk, options);  // the flag may stay
  EXPECT_EQ(again->get("a"), "1");
  EXPECT_EQ(again->node().cluster()->members.size(), 1u);
}

TEST(LocalNode, SaysInATimeoutWhetherTheLeaderWasConnected) {
  for (const bool in_reach : {true, false}) {
    base::CrashFs disk;
    auto node = *SingleNode::open(disk, {.other_members = {"two", "three"}, .active_since_ns = [in_reach](MemberId) { return in_reach ? 1 : 0; }});
    node->settle();
    const MemberId self = node->node().status().member_id;
    const auto& members = node->node().cluster()->members;
    ASSERT_EQ(members.size(), 3U);
    const MemberId leader = members[0].id == self ? members[1].id : members[0].id;
    const auto hear_of_leader = [&] {
      node->node().receive({leader, self, Term(2), raft::Heartbeat{LogIndex(0), {}}});
      node->pass(100'000'000);
    };
    hear_of_leader();
    const auto put = node->put("a", "1");
    for (int i = 0; i < 100 && !put->answered; ++i) hear_of_leader();
    ASSERT_TRUE(put->answered);
    ASSERT_FALSE(put->ok());
    EXPECT_EQ(put->response.error().code, in_reach ? Errc::kTimeout : Errc::kTimeoutDueToConnectionLost);
  }
}

TEST(LocalNode, RefusesALogThatEndsBeforeTheDb) {
  const std::string segment = "/one.etcd/member/wal/0000000000000000-0000000000000000.wal";
  base::CrashFs disk;
  start(disk);
  const std::string early = disk.contents(segment);
  {
    const auto node = start(disk);
    ASSERT_TRUE(node->put_now("key", "value"));
    node->pass(1'000'000'000);  // the db has it
  }
  disk.corrupt(segment, 0, early);
  const auto refused = SingleNode::open(disk, {});
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find(": replace this member, or, if etcd had run here before a power loss, start that once more"), std::string::npos)
      << describe(refused.error());
  EXPECT_NE(refused.error().detail.find("if there is no other member, "), std::string::npos);
}

TEST(LocalNode, RefusesTheDbOfAnotherCluster) {
  base::CrashFs disk;
  const auto fill_and_close = [&](const SingleNode::Options& options) {
    auto node = start(disk, options);
    EXPECT_TRUE(node->put_now("a", "1"));
    node->node().stop_waiting();
    node->node().close();
  };
  fill_and_close({.cluster_token = "other"});
  ASSERT_TRUE(disk.rename("/one.etcd/member/snap/db", "/one.etcd/member/snap/other"));
  ASSERT_TRUE(disk.remove_all("/one.etcd/member/wal"));
  fill_and_close({});
  ASSERT_TRUE(disk.rename("/one.etcd/member/snap/other", "/one.etcd/member/snap/db"));
  const auto node = SingleNode::open(disk, {});
  ASSERT_FALSE(node);
  EXPECT_EQ(node.error().code, Errc::kClusterIdMismatch);
}

// Cuts the power at every single operation of the disk. Any part of the unsynced writes is lost.
// After the restart all acknowledged writes are there, and the revision has not gone back.
class PowerCut : public ::testing::TestWithParam<int> {};

TEST_P(PowerCut, KeepsAcknowledgedWritesAtAnyOperation) {
  const auto run = [](base::CrashFs& disk, std::map<std::string, int>& acknowledged, Revision& revision) {
    auto node = SingleNode::open(disk, {.snapshot_count = 6, .flush_interval_ns = kSecond / 5});
    if (!node || !(*node)->wait_ready()) return;
    for (int i = 0; i < 24; ++i) {
      const std::string key = "key" + std::to_string(i % 5);
      if ((*node)->put_now(key, std::to_string(i))) acknowledged[key] = i;
      revision = std::max(revision, (*node)->revision());
      if (i == 12) (*node)->compact(Revision(6));
      if (i == 16) (*node)->node().defragment(0, [](Status) {});
      (*node)->pass(kSecond / 10);
    }
  };
  base::CrashFs rehearsal;
  std::map<std::string, int> all;
  Revision last;
  run(rehearsal, all, last);
  ASSERT_EQ(all.size(), 5u);

  base::Rng rng(static_cast<std::uint64_t>(GetParam()));
  const std::uint64_t operations = rehearsal.operations();
  for (std::uint64_t at = 1 + static_cast<std::uint64_t>(GetParam()); at <= operations; at += 4) {
    base::CrashFs disk;
    disk.lose_power_at(at);
    std::map<std::string, int> acknowledged;
    Revision revision;
    try {
      run(disk, acknowledged, revision);
    } catch (const ProcessEnded&) {
    }
    disk.crash(base::survive_at_random(rng));
    auto again = start(disk);
    ASSERT_NE(again, nullptr) << "operation " << at;
    ASSERT_GE(again->revision(), revision) << "operation " << at;
    for (const auto& [key, value] : acknowledged) {
      const auto found = again->get(key);
      ASSERT_TRUE(found) << key << " at operation " << at;
      ASSERT_GE(std::stoi(*found), value) << key << " at operation " << at;
    }
    ASSERT_TRUE(again->put_now("after", "1")) << "operation " << at;
  }
}

INSTANTIATE_TEST_SUITE_P(FourthOperations, PowerCut, ::testing::Range(0, 4));

}  // namespace
}  // namespace etcd::node::testing
