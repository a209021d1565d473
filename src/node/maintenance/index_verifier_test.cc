// A whole node that starts from an index file, with a db that has changed under it.
#include "node/maintenance/index_verifier.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "apply/snapshot.h"
#include "base/testing/units.h"
#include "base/wire.h"
#include "mvcc/testing/damaged_records.h"
#include "node/testing/single_node.h"

namespace etcd::node::testing {
namespace {

// Revision r + 2 has the key r.
struct IndexVerifierTest : ::testing::Test {
  void SetUp() override {
    ASSERT_TRUE(open() && node->wait_ready());
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(node->put_now(std::to_string(i), "value"));
    node->node().stop_waiting();
    node->node().close();
  }
  // Each db counts as large.
  Status open() {
    node.reset();
    TRY_ASSIGN(node, SingleNode::open(disk, {.index = {.least_db_bytes = 0, .revisions = 10},
                                             .store = {.max_verified_db_bytes = 0}}));
    return {};
  }
  void lose_key_8() {
    node.reset();
    ASSERT_TRUE(mvcc::testing::lose_record(disk, db, Revision(10)));
  }
  void serve_without_the_worker() {
    for (int i = 0; i < 30; ++i) {
      node->clock().now_ns += base::kSecond / 10;
      node->settle_writes();
      node->node().step_flush();
    }
  }
  void expect_the_other_keys_after_a_start() {
    ASSERT_TRUE(open() && node->wait_ready());
    node->pass(base::kSecond);
    EXPECT_EQ(node->get("9"), "value");
    const auto lost = node->node().view()->find("8");
    ASSERT_TRUE(lost);
    EXPECT_FALSE(lost->has_value());
  }

  const std::string db = apply::db_path("/one.etcd/member/snap");
  base::CrashFs disk;
  std::unique_ptr<SingleNode> node;
};

TEST_F(IndexVerifierTest, ExitsForADamagedRecordAndRefusesTheNextStart) {
  node.reset();
  ASSERT_TRUE(mvcc::testing::flip_revision(disk, db, Revision(10), 20));
  ASSERT_TRUE(open());
  EXPECT_THROW(node->settle(), ProcessEnded);
  const Status next = open();
  ASSERT_FALSE(next);
  EXPECT_EQ(next.error().code, Errc::kCorrupt);
}

TEST_F(IndexVerifierTest, DiscardsAFileThatDoesNotFitTheDb) {
  lose_key_8();
  ASSERT_TRUE(open());
  EXPECT_THROW(node->settle(), ProcessEnded);
  expect_the_other_keys_after_a_start();
}

TEST_F(IndexVerifierTest, DiscardsTheFileIfAnEntryNeedsALostRecordFirst) {
  lose_key_8();
  ASSERT_TRUE(open());
  serve_without_the_worker();
  std::string request;
  base::WireWriter writer(request);
  writer.bytes(1, "8");
  writer.varint(3, 1);  // prev_kv
  node->propose(RequestKind::kDeleteRange, std::move(request));
  EXPECT_THROW(node->settle_writes(), ProcessEnded);
  expect_the_other_keys_after_a_start();
}

TEST_F(IndexVerifierTest, HandsOutNoSnapshotBeforeTheDbIsVerified) {
  ASSERT_TRUE(open());
  bool has_snapshot = false;
  node->node().snapshot([&](const auto& stream) { has_snapshot = stream.has_value(); });
  serve_without_the_worker();
  const auto put = node->put("key", "value");
  serve_without_the_worker();
  EXPECT_TRUE(put->ok());
  EXPECT_FALSE(has_snapshot);
  node->settle();
  EXPECT_TRUE(has_snapshot);
}

}  // namespace
}  // namespace etcd::node::testing
