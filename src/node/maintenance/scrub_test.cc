// A whole node whose disk gets damaged while it runs, or whose db has no sums.
#include "node/maintenance/scrub.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/testing/flipped_bit.h"
#include "base/testing/units.h"
#include "bolt/check.h"
#include "bolt/testing/foreign_writer.h"
#include "node/testing/single_node.h"
#include "wal/segment.h"

namespace etcd::node::testing {
namespace {

struct RottingNode : ::testing::Test {
  void SetUp() override {
    open(std::chrono::seconds(5));
    for (int i = 0; i < 200; ++i) {
      const std::string value = i == 100 ? marked : std::string(900, 'v');
      ASSERT_TRUE(node->put_now(std::to_string(i), value));
    }
    node->pass(2 * base::kSecond);
  }
  void open(std::chrono::seconds scrub_interval) {
    node.reset();
    node = SingleNode::open(disk, {.scrub = {.interval = scrub_interval}}).value();
    ASSERT_TRUE(node->wait_ready());
  }
  std::string_view finder() const {
    const auto fault = node->node().integrity().fault();
    return fault ? name_of(fault->finder) : "none";
  }
  std::string segment() {
    return base::join_path(wal, wal::list_segments(disk, wal).value().front().text());
  }
  void expect_a_start_after_a_power_loss() {
    node.reset();
    disk.crash(base::lose_all());
    open({});
    EXPECT_EQ(node->get("100"), marked);
    EXPECT_TRUE(node->get("199"));
  }
  std::uint64_t unsummed_pages() {
    std::uint64_t pages = ~std::uint64_t{0};
    node->node().read_db([&](const bolt::ReadTx& tx) { pages = bolt::check(tx).pages_unsummed; });
    node->settle();
    return pages;
  }

  const std::string db = "/one.etcd/member/snap/db";
  const std::string wal = "/one.etcd/member/wal";
  const std::string marked = "the value that gets damaged";
  base::CrashFs disk;
  std::unique_ptr<SingleNode> node;
};

TEST_F(RottingNode, FindsNothingOnASoundDisk) {
  const std::string first = segment();
  node->pass(11 * base::kSecond);
  EXPECT_EQ(finder(), "none");
  EXPECT_EQ(segment(), first);
}

TEST_F(RottingNode, FindsDamageThatTheCacheHidesWithinTheInterval) {
  base::flip_bit_in(disk, db, marked, base::DamageIn::kDiskOnly);
  node->pass(6 * base::kSecond);
  EXPECT_EQ(finder(), "scrub");
  EXPECT_FALSE(node->node().integrity().fault()->is_fatal);
  EXPECT_EQ(node->get("100"), marked);
}

TEST_F(RottingNode, DoesNotScrubWithAnIntervalOfZero) {
  open({});
  base::flip_bit_in(disk, db, marked, base::DamageIn::kDiskOnly);
  node->pass(6 * base::kSecond);
  EXPECT_EQ(finder(), "none");
}

TEST_F(RottingNode, RewritesTheNewestMetaPage) {
  for (const std::uint64_t at : {0U, 4096U}) disk.corrupt_below_cache(db, at, std::string(512, 0));
  node->pass(6 * base::kSecond);
  EXPECT_EQ(finder(), "none");
  expect_a_start_after_a_power_loss();
}

TEST_F(RottingNode, ReplacesADamagedWalSegmentThoughNoClientWrites) {
  const std::string damaged = segment();
  const Revision revision = node->revision();
  base::flip_bit_in(disk, damaged, marked, base::DamageIn::kDiskOnly);
  node->pass(8 * base::kSecond);
  EXPECT_FALSE(disk.exists(damaged));
  EXPECT_EQ(finder(), "none");
  EXPECT_EQ(node->revision(), revision);
  expect_a_start_after_a_power_loss();
}

TEST_F(RottingNode, ReplacesAWalSegmentWhoseEndIsLost) {
  const std::string damaged = segment();
  const std::size_t end = disk.contents(damaged).find_last_not_of('\0') + 1;
  disk.corrupt_below_cache(damaged, end - 4096, std::string(4096, 0));
  node->pass(8 * base::kSecond);
  EXPECT_FALSE(disk.exists(damaged));
  expect_a_start_after_a_power_loss();
}

TEST_F(RottingNode, ReplacesAWalSegmentThatCannotBeRead) {
  const std::string damaged = segment();
  disk.make_unreadable(damaged, 10'000);
  node->pass(8 * base::kSecond);
  EXPECT_FALSE(disk.exists(damaged));
}

TEST_F(RottingNode, FailsASnapshotOfADamagedDb) {
  base::flip_bit_in(disk, db, marked);
  Result<std::string> part;
  node->node().snapshot([&](Result<std::unique_ptr<SnapshotStream>> stream) {
    do {
      part = (*stream)->read(4096);
    } while (part && !part->empty());
  });
  node->settle();
  ASSERT_FALSE(part);
  EXPECT_EQ(part.error().code, Errc::kCorrupt);
  EXPECT_EQ(finder(), "snapshot");
}

TEST_F(RottingNode, FailsAHashOfADamagedDb) {
  base::flip_bit_in(disk, db, marked);
  std::optional<Errc> code;
  node->node().hash_kv(Revision(0), 0, [&](const Result<HashKvResult>& hash) {
    if (!hash) code = hash.error().code;
  });
  node->pass(base::kSecond / 2);
  EXPECT_EQ(code, Errc::kCorrupt);
  EXPECT_EQ(finder(), "hash");
}

TEST_F(RottingNode, FailsADefragmentOfADamagedDb) {
  base::flip_bit_in(disk, db, marked);
  Status done;
  node->node().defragment(0, [&](Status outcome) { done = std::move(outcome); });
  node->pass(base::kSecond / 2);
  EXPECT_FALSE(done);
  EXPECT_EQ(finder(), "defragment");
}

TEST_F(RottingNode, ReportsDamageThatAFlushMeetsBeforeItExits) {
  ASSERT_TRUE(node->put_now("last", "in the last leaf"));
  node->pass(base::kSecond / 2);
  base::flip_bit_in(disk, db, "in the last leaf");
  const auto write = [&] {
    node->put_now("next", "value");
    node->pass(base::kSecond / 2);
  };
  EXPECT_THROW(write(), ProcessEnded);
  EXPECT_EQ(finder(), "flush");
  EXPECT_TRUE(node->node().integrity().fault()->is_fatal);
}

TEST_F(RottingNode, FillsInSumsButNotWhileTheDbIsCopied) {
  node.reset();
  std::string foreign = disk.contents(db);
  bolt::drop_sums(foreign);
  disk.corrupt(db, 0, foreign);
  auto copy = disk.open(db, base::OpenMode::kRead).value();
  open({});
  node->pass(base::kSecond);
  const std::string idle = disk.contents(db);
  node->pass(3 * base::kSecond);
  EXPECT_TRUE(disk.contents(db) == idle);
  EXPECT_GT(unsummed_pages(), 30U);
  copy.reset();
  node->pass(2 * base::kSecond);
  EXPECT_EQ(unsummed_pages(), 0U);
}

}  // namespace
}  // namespace etcd::node::testing
