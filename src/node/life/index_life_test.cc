// A whole node that writes its index to files, and what the next start makes of them.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "apply/snapshot.h"
#include "base/testing/units.h"
#include "base/wire.h"
#include "mvcc/testing/index_lines.h"
#include "node/testing/single_node.h"

namespace etcd::node::testing {
namespace {

using base::kSecond;
const std::string kSnapFolder = "/one.etcd/member/snap";

struct IndexLife : ::testing::Test {
  void start(std::int64_t revisions = 1'000'000, bool uses_files = true) {
    auto opened = SingleNode::open(disk, {.index = {.least_db_bytes = 0, .revisions = revisions},
                                          .uses_index_files = uses_files});
    ASSERT_TRUE(opened) << opened.error().detail;
    node = std::move(*opened);
    ASSERT_EQ(mvcc::testing::difference_from_records(node->node().machine().store()), "");
    ASSERT_TRUE(node->wait_ready());
  }
  void kill() {
    node.reset();
    disk.crash(base::lose_all());
  }
  void stop() {
    node->node().stop_waiting();
    node->node().close();
    node.reset();
  }

  void put(int from, int to) {
    for (int i = from; i < to; ++i) {
      ASSERT_TRUE(node->put_now("key" + std::to_string(i % 20), std::to_string(i)));
    }
  }
  void erase(const std::string& key) {
    std::string request;
    base::WireWriter(request).bytes(1, key);
    const auto erased = node->propose(RequestKind::kDeleteRange, std::move(request));
    node->settle();
    ASSERT_TRUE(erased->ok());
  }
  void compact(Revision at) {
    const auto compacted = node->compact(at);
    node->settle();
    ASSERT_TRUE(compacted->ok());
  }
  mvcc::CompactionProgress compaction() { return node->node().machine().store().compaction(); }

  std::vector<mvcc::IndexFileId> files() {
    std::vector<mvcc::IndexFileId> ids;
    const auto names = *disk.list(kSnapFolder);
    for (const std::string& name : names) {
      if (const auto id = apply::index_file_id(name)) ids.push_back(*id);
    }
    return ids;
  }
  // Of the stopped node.
  bool names_a_file() {
    const auto db = *bolt::Db::open(disk, apply::db_path(kSnapFolder), {.map_bytes = 64 << 20});
    const FoundIndex found = find_index_file(disk, kSnapFolder, db->begin_read());
    EXPECT_TRUE(found.status);
    return found.reader.has_value();
  }

  base::CrashFs disk;
  std::unique_ptr<SingleNode> node;
};

TEST_F(IndexLife, AStartUsesTheFileOfAnOrderlyEnd) {
  start();
  put(0, 50);
  erase("key7");
  stop();
  EXPECT_TRUE(names_a_file());
  start();
  EXPECT_EQ(node->get("key8"), "48");
  EXPECT_FALSE(node->get("key7"));
}

TEST_F(IndexLife, SmallDbsHaveNoFile) {
  node = *SingleNode::open(disk, {});
  ASSERT_TRUE(node->wait_ready());
  put(0, 50);
  stop();
  EXPECT_FALSE(names_a_file());
  EXPECT_TRUE(files().empty());
}

TEST_F(IndexLife, FreesALargeOldFileInSlices) {
  start(10);
  for (int i = 0; i < 70; ++i) {
    ASSERT_TRUE(node->put_now(std::to_string(i) + std::string(30'000, 'k'), "value"));
  }
  node->pass(kSecond);
  int slices = 0;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_of_index = operation.path.starts_with(kSnapFolder + "/tmp.index.");
    slices += is_of_index && operation.call == base::FileCall::kTruncate;
    return std::nullopt;
  });
  for (int i = 0; i < 4; ++i) {
    put(0, 5);
    compact(node->revision());
    node->pass(kSecond);
  }
  disk.set_fault_rule(nullptr);
  EXPECT_GE(slices, 4);
  EXPECT_LE(files().size(), 2u);
}

TEST_F(IndexLife, TheDbNamesAFileWhileTheNodeRuns) {
  start(10);
  for (int i = 0; i < 10; ++i) {
    put(10 * i, 10 * i + 10);
    node->pass(kSecond);
  }
  EXPECT_LE(files().size(), 2u);  // the last one goes with the next flush
  put(100, 105);
  kill();
  EXPECT_TRUE(names_a_file());
  start(10);
  EXPECT_EQ(node->get("key4"), "104");
}

// The deletion would be gone, and the file still has the key.
TEST_F(IndexLife, ACompactionWaitsForItsFile) {
  start();
  put(0, 40);
  node->pass(kSecond);
  ASSERT_EQ(files().size(), 1u);
  const mvcc::IndexFileId first = files().front();
  erase("key7");
  put(40, 45);
  const auto compacted = node->compact(node->revision());
  for (int i = 0; i < 20; ++i) {  // without the worker
    node->clock().now_ns += kSecond / 10;
    node->settle_writes();
    node->node().step_flush();
  }
  ASSERT_TRUE(compacted->ok());
  EXPECT_LT(compaction().finished, compaction().scheduled);
  EXPECT_EQ(files(), std::vector<mvcc::IndexFileId>{first});
  node->pass(kSecond);
  EXPECT_EQ(compaction().finished, compaction().scheduled);
  put(45, 46);
  node->pass(kSecond);
  ASSERT_EQ(files().size(), 1u);
  EXPECT_NE(files().front(), first);
  kill();
  EXPECT_TRUE(names_a_file());
  start();
  EXPECT_FALSE(node->get("key7"));
}

// Flushes share the disk with the log, and the file may take a minute.
TEST_F(IndexLife, FlushesAtTheUsualPaceWhileACompactionWaitsForItsFile) {
  start();
  put(0, 40);
  node->pass(kSecond);
  put(40, 45);
  const auto compacted = node->compact(node->revision());
  node->settle_writes();
  ASSERT_TRUE(compacted->ok());
  node->node().wait_compaction([](const Status&) {});
  int syncs = 0;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_sync = operation.call == base::FileCall::kSyncData;
    syncs += is_sync && operation.path.ends_with("/snap/db") ? 1 : 0;
    return std::nullopt;
  });
  for (int i = 0; i < 100; ++i) {  // without the worker
    node->put("key", std::to_string(i));
    node->clock().now_ns += kSecond / 100;
    node->settle_writes();
    node->node().step_flush();
  }
  ASSERT_LT(compaction().finished, compaction().scheduled);
  EXPECT_LE(syncs, 30) << "two for each of ten flushes a second";
}

TEST_F(IndexLife, ACompactionGoesOnIfTheDiskIsFull) {
  start();
  put(0, 40);
  node->pass(kSecond);
  erase("key7");
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_index = operation.path.find("tmp.index") != std::string_view::npos;
    if (!is_index || operation.call != base::FileCall::kWrite) return std::nullopt;
    return base::Fault{.code = Errc::kNoSpace, .written = 100};
  });
  put(40, 45);
  compact(node->revision());
  node->pass(kSecond);
  EXPECT_EQ(compaction().finished, compaction().scheduled);
  put(45, 46);
  node->pass(kSecond);
  EXPECT_TRUE(files().empty());
  kill();
  EXPECT_FALSE(names_a_file());
  start();
  EXPECT_FALSE(node->get("key7"));
}

TEST_F(IndexLife, AFileIsOfNoUseOnceAnotherProgramHasWritten) {
  start();
  put(0, 40);
  stop();
  ASSERT_TRUE(names_a_file());
  const std::string path = apply::index_file_path(kSnapFolder, files().front());
  const std::string bytes = disk.contents(path);
  start(10, false);  // as Go's etcd
  EXPECT_TRUE(files().empty());
  erase("key7");
  compact(node->revision());
  node->pass(kSecond);
  stop();
  ASSERT_TRUE((*disk.open(path, base::OpenMode::kCreateNew))->pwrite(0, bytes));
  EXPECT_FALSE(names_a_file());
  start();
  EXPECT_FALSE(node->get("key7"));
  EXPECT_NE(files(), std::vector{*apply::index_file_id(path.substr(kSnapFolder.size() + 1))});
}

TEST_F(IndexLife, ADamagedFileLeadsToAScan) {
  start(20);
  put(0, 40);
  stop();
  const std::string path = apply::index_file_path(kSnapFolder, files().front());
  const std::string bytes = disk.contents(path);
  const std::size_t place = bytes.size() / 2;
  disk.corrupt(path, place, std::string(1, static_cast<char>(bytes[place] ^ 4)));
  start();
  EXPECT_EQ(node->get("key8"), "28");
}

// Each life begins with the disk that the one before has left behind at some operation.
TEST_F(IndexLife, APowerLossAtAnyTimeLeavesTheRightIndex) {
  base::Rng rng(7);
  int named = 0;
  for (int life = 0; life < 40; ++life) {
    SCOPED_TRACE(life);
    start(5);
    if (HasFatalFailure()) return;
    disk.lose_power_at(disk.operations() + 5 + rng.below(250));
    try {
      for (int i = 0; i < 60; ++i) {
        const std::string key = "key" + std::to_string(rng.below(12));
        if (rng.one_in(4)) {
          std::string request;
          base::WireWriter(request).bytes(1, key);
          node->propose(RequestKind::kDeleteRange, std::move(request));
        } else {
          node->put(key, std::to_string(i));
        }
        if (rng.one_in(8)) {
          const auto back = static_cast<std::int64_t>(rng.below(10));
          node->compact(Revision(node->revision().value - back));
        }
        node->pass(kSecond / 20);
      }
    } catch (const ProcessEnded&) {
    }
    node.reset();
    disk.crash(base::survive_at_random(rng));
    named += names_a_file() ? 1 : 0;
  }
  EXPECT_GT(named, 15);
}

// Without compactions, there is always a file to begin with.
TEST_F(IndexLife, AFileStaysUntilTheDbNamesTheNext) {
  start(10);
  put(0, 50);
  stop();
  base::Rng rng(3);
  for (int life = 0; life < 30; ++life) {
    start(10);
    if (HasFatalFailure()) return;
    for (std::uint64_t steps = rng.below(60); steps > 0; --steps) {
      node->put("key" + std::to_string(steps % 20), "value");
      node->clock().now_ns += kSecond / 20;
      node->settle_writes();
      if (rng.one_in(2)) node->node().step_worker();
      if (rng.one_in(2)) node->node().step_flush();
    }
    kill();
    ASSERT_TRUE(names_a_file()) << life;
  }
}

}  // namespace
}  // namespace etcd::node::testing
