// A whole node whose db gets full and has room again.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "apply/request.h"
#include "base/testing/units.h"
#include "base/wire.h"
#include "node/testing/single_node.h"

namespace etcd::node::testing {
namespace {

using base::kSecond;
constexpr MemberId kOther{123};
constexpr std::int64_t kQuotaBytes = std::int64_t{8} << 20;

struct SpaceLife : ::testing::Test {
  void start(bool is_manual = false, std::int64_t quota_bytes = kQuotaBytes) {
    node.reset();
    auto opened = SingleNode::open(disk, {.quota_bytes = quota_bytes,
                                          .manual_space_alarm = is_manual,
                                          .auto_compaction = retention});
    ASSERT_TRUE(opened);
    node = std::move(*opened);
    ASSERT_TRUE(node->wait_ready());
  }

  // Until the alarm refuses it; each value to a key of its own, or all to one.
  void fill(bool one_key) {
    int puts = 0;
    const auto put = [&] {
      const std::string key = "/registry/pods/" + std::to_string(one_key ? 0 : puts);
      return node->put_now(key, std::string(100'000, 'v'));
    };
    for (; put(); ++puts) {
      ASSERT_LT(puts, 200);
      node->pass(kSecond / 5);
    }
    ASSERT_GT(puts, 50);
    node->pass(kSecond);
    ASSERT_EQ(alarms(), std::vector<MemberId>{own()});
    ASSERT_FALSE(node->put_now("key", "value"));
  }

  void delete_pods_and_compact() {
    std::string request;
    base::WireWriter writer(request);
    writer.bytes(1, "/registry/pods/");
    writer.bytes(2, "/registry/pods0");
    const auto deleted = node->propose(RequestKind::kDeleteRange, std::move(request));
    node->settle();
    ASSERT_TRUE(deleted->ok());
    const auto compacted = node->compact(node->revision());
    node->settle();
    ASSERT_TRUE(compacted->ok());
  }

  void raise_alarm_of(MemberId member) {
    const auto raised = node->propose(RequestKind::kAlarm,
                                      apply::encode_alarm({.action = apply::AlarmAction::kActivate,
                                                           .member = member,
                                                           .alarm = AlarmType::kNoSpace}));
    node->settle();
    ASSERT_TRUE(raised->ok());
  }

  std::vector<MemberId> alarms() {
    std::vector<MemberId> members;
    for (const Alarm& alarm : node->node().cluster()->alarms) members.push_back(alarm.member);
    return members;
  }
  MemberId own() { return node->node().status().member_id; }

  bool has_compacted() { return node->node().view()->compact_revision() > Revision(0); }
  // Starts a node whose keys are those of Kubernetes, and whose db is full of history.
  void fill_as_kubernetes() {
    start();
    ASSERT_TRUE(node->put_now("compact_rev_key", "1"));
    fill(true);
  }
  // Returns the size of the db right after a Defragment that follows a compaction at once.
  std::int64_t compact_and_defragment(std::int64_t timeout_ns, bool hashes) {
    const auto compacted = node->compact(node->revision());
    node->settle_writes();
    EXPECT_TRUE(compacted->ok());
    std::int64_t size = -1;
    node->node().defragment(node->clock().now_ns + timeout_ns, [&](const Status& done) {
      EXPECT_TRUE(done);
      size = node->node().db_status().size;
    });
    for (int i = 0; i < 1000 && size < 0; ++i) {
      node->node().step_flush();
      node->settle_writes();
      if (hashes) node->node().step_worker();
      node->clock().now_ns += kSecond / 100;
    }
    return size;
  }

  AutoCompactionMode retention;
  base::CrashFs disk;
  std::unique_ptr<SingleNode> node;
};

TEST_F(SpaceLife, TheAlarmEndsOnceThereIsRoom) {
  start();
  fill(false);
  node->pass(20 * kSecond);
  ASSERT_EQ(alarms(), std::vector<MemberId>{own()});
  delete_pods_and_compact();
  node->pass(20 * kSecond);
  EXPECT_TRUE(alarms().empty());
  EXPECT_TRUE(node->put_now("key", "value"));
  EXPECT_LT(node->node().db_status().size, std::int64_t{2} << 20) << "the file has shrunk";
}

// It finds no place among the few free pages that a db with little in it would keep.
TEST_F(SpaceLife, ALargeRecordAtTheEndDoesNotKeepTheFileLarge) {
  start();
  for (int i = 0; i < 64; ++i) {
    ASSERT_TRUE(node->put_now("/registry/pods/" + std::to_string(i), std::string(100'000, 'v')));
    node->pass(kSecond / 5);
  }
  ASSERT_TRUE(node->put_now("/registry/large", std::string(1'000'000, 'v')));
  node->pass(kSecond);
  delete_pods_and_compact();
  node->pass(120 * kSecond);
  EXPECT_LT(node->node().db_status().size, std::int64_t{3} << 20);
}

TEST_F(SpaceLife, AManualAlarmStays) {
  start(true);
  fill(false);
  delete_pods_and_compact();
  node->pass(60 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{own()});
}

TEST_F(SpaceLife, AlarmsStayThatAPersonHasRaised) {
  start();
  raise_alarm_of(own());
  node->pass(20 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{own()});
}

TEST_F(SpaceLife, EndsTheAlarmIfThereIsRoomAfterARestart) {
  start();
  fill(false);
  for (const std::int64_t larger_quota : {10 * kQuotaBytes, std::int64_t{0}}) {
    start(false, larger_quota);
    node->pass(20 * kSecond);
    EXPECT_TRUE(alarms().empty()) << larger_quota;
    EXPECT_TRUE(node->put_now("key", "value"));
    raise_alarm_of(own());
    ASSERT_EQ(alarms(), std::vector<MemberId>{own()});
  }
}

TEST_F(SpaceLife, KeepsTheAlarmAfterARestartWithoutRoom) {
  start();
  fill(false);
  start();
  node->pass(20 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{own()});
}

TEST_F(SpaceLife, TheAlarmOfAnotherMemberStays) {
  start();
  fill(false);
  raise_alarm_of(kOther);
  delete_pods_and_compact();
  node->pass(20 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{kOther});
}

TEST_F(SpaceLife, TheAlarmOfARemovedMemberEnds) {
  SingleNode::Options options{.quota_bytes = std::int64_t{8} << 20, .other_members = {"two"}};
  ASSERT_TRUE(SingleNode::open(disk, options));
  options.force_new_cluster = true;
  auto opened = SingleNode::open(disk, options);
  ASSERT_TRUE(opened);
  node = std::move(*opened);
  ASSERT_TRUE(node->wait_ready());
  ASSERT_EQ(node->node().cluster()->removed.size(), 1u);
  raise_alarm_of(node->node().cluster()->removed[0]);
  node->pass(10 * kSecond);
  EXPECT_TRUE(alarms().empty());
}

TEST_F(SpaceLife, TheLeaderCompactsForKubernetesWhileTheAlarmIsUp) {
  start();
  ASSERT_TRUE(node->put_now("compact_rev_key", "1"));
  fill(true);
  node->pass(420 * kSecond);
  EXPECT_TRUE(alarms().empty());
  EXPECT_TRUE(node->put_now("key", "value"));
}

TEST_F(SpaceLife, TheLeaderCompactsForKubernetesBeforeItsFirstCompaction) {
  start();
  ASSERT_TRUE(node->put_now("/registry/namespaces/kube-system", "a namespace"));
  fill(true);
  node->pass(420 * kSecond);
  EXPECT_TRUE(alarms().empty());
  EXPECT_TRUE(node->put_now("key", "value"));
}

TEST_F(SpaceLife, LeavesTheHistoryToARetention) {
  for (const AutoCompactionMode mode :
       {AutoCompactionMode(PeriodicCompaction{86'400 * kSecond}), {RevisionCompaction{1000}}}) {
    retention = mode;
    node ? start() : fill_as_kubernetes();
    node->pass(420 * kSecond);
    EXPECT_FALSE(has_compacted()) << mode.index();
  }
}

TEST_F(SpaceLife, KeepsTheHistoryUnderAnAlarmThatAPersonHasRaised) {
  start();
  ASSERT_TRUE(node->put_now("compact_rev_key", "1"));
  // With so much in use, the db is neither full nor has it room enough to end an alarm.
  while (node->node().db_status().in_use < kQuotaBytes / 100 * 84) {
    ASSERT_TRUE(node->put_now("key", std::string(100'000, 'v')));
    node->pass(kSecond / 5);
  }
  ASSERT_LT(node->node().db_status().size, kQuotaBytes / 100 * 95);
  raise_alarm_of(own());
  node->pass(420 * kSecond);
  EXPECT_FALSE(has_compacted());
}

TEST_F(SpaceLife, KeepsTheHistoryOnceTheKeysOfKubernetesAreDeleted) {
  fill_as_kubernetes();
  std::string request;
  base::WireWriter(request).bytes(1, "compact_rev_key");
  node->propose(RequestKind::kDeleteRange, std::move(request));
  node->pass(420 * kSecond);
  EXPECT_FALSE(has_compacted());
}

TEST_F(SpaceLife, KeepsTheHistoryForFiveMinutesAfterAStart) {
  fill_as_kubernetes();
  start();
  node->pass(295 * kSecond);
  EXPECT_FALSE(has_compacted());
  node->pass(65 * kSecond);
  EXPECT_TRUE(has_compacted());
}

TEST_F(SpaceLife, KeepsAnAlarmUnderAnUnknownIdAcrossARestart) {
  start();
  raise_alarm_of(kOther);
  node->pass(kSecond);
  start();
  node->pass(20 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{kOther});
}

TEST_F(SpaceLife, DefragmentsOnlyAfterTheCompactionHasRemovedItsRecords) {
  start();
  fill(true);
  const std::int64_t size = compact_and_defragment(5 * kSecond, true);
  EXPECT_GT(size, 0);
  EXPECT_LT(size, 1 << 20);
}

TEST_F(SpaceLife, DefragmentsInTimeThoughTheCompactionDoesNotEnd) {
  start();
  fill(true);
  EXPECT_GT(compact_and_defragment(5 * kSecond, false), 0);
}

TEST_F(SpaceLife, TheHistoryOfOthersIsNotCompacted) {
  start();
  fill(true);
  node->pass(660 * kSecond);
  EXPECT_EQ(alarms(), std::vector<MemberId>{own()});
  EXPECT_LT(node->node().view()->compact_revision(), Revision(1));
}

}  // namespace
}  // namespace etcd::node::testing
