#include "node/storage/flush_stage.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <vector>

#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "bolt/check.h"
#include "bolt/schema.h"
#include "node/testing/single_node.h"
#include "wal/segment.h"

namespace etcd::node {
namespace {

// Ten seconds pass between the first look at it and the second, none after that.
class JumpingClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return looks_++ == 0 ? 0 : 10'000'000'000; }
  std::int64_t wall_ns() override { return 0; }

 private:
  int looks_ = 0;
};

// As in etcd, whose alerts rest on it.
TEST(FlushStage, MeasuresACommitWithoutTheChangesBeforeIt) {
  base::CrashFs disk;
  JumpingClock clock;
  Wakeup wakeup;
  FlushStage::Options options;
  options.snap_folder = "/";
  options.db.map_bytes = 64 << 20;
  Inboxes inboxes(testing::shared_by_all(wakeup));
  Board board;
  IoBudget budget({}, base::system_clock());
  base::Metrics registry;
  auto db = bolt::Db::open(disk, apply::db_path(options.snap_folder), options.db);
  ASSERT_TRUE(db);
  FlushStage stage(disk, std::move(*db), options, {inboxes, {}, board, budget},
                   make_metrics(registry).db, clock, base::null_logger());

  WriteFlush job;
  job.flush.index = LogIndex(1);
  job.flush.term = Term(1);
  inboxes.flush.push(std::move(job));
  stage.step();
  const std::string text = registry.text();
  EXPECT_NE(text.find("etcd_disk_backend_commit_duration_seconds_count 1\n"), std::string::npos);
  EXPECT_NE(text.find("etcd_disk_backend_commit_duration_seconds_sum 0\n"), std::string::npos);
}

// A stage with a db whose space it gives back in small pieces.
struct SpaceRig {
  SpaceRig() {
    options.snap_folder = "/";
    options.db.map_bytes = 64 << 20;
    options.db.growth_bytes = 64 << 10;
    options.space.spare_bytes = 256 << 10;
    restart();
  }

  void restart() {
    stage.reset();
    newest.reset();
    auto db = bolt::Db::open(disk, apply::db_path(options.snap_folder), options.db);
    CHECK(db);
    stage.emplace(disk, std::move(*db), options, FlushStage::Outlets{inboxes, {}, board, budget},
                  make_metrics(registry).db, clock, log.logger);
  }

  // Puts or erases values of 1,000 bytes, in ten flushes.
  void write(int from, int to, int stride, bool puts) {
    for (int flush = 0; flush < 10; ++flush) {
      WriteFlush job;
      for (int i = from + flush * stride; i < to; i += 10 * stride) {
        const std::string key = "key" + std::to_string(i);
        if (puts) job.flush.others.put(bolt::schema::kLease, key, std::string(1000, 'v'));
        if (!puts) job.flush.others.erase(bolt::schema::kLease, key);
      }
      job.flush.index = index = index.next();
      job.flush.term = Term(1);
      inboxes.flush.push(std::move(job));
      step();
      clock.now_ns += interval_ns;
    }
  }

  // Returns when the stage wants its next step. Holds the newest version of the db, as apply does.
  std::int64_t step() {
    const std::int64_t again_ns = stage->step();
    std::vector<ApplyInput> messages;
    inboxes.apply.drain(messages);
    for (const ApplyInput& message : messages) {
      if (const auto* done = std::get_if<FlushDone>(&message)) newest = done->db;
      const auto* moved = std::get_if<DbMoved>(&message);
      if (moved == nullptr) continue;
      newest = moved->db;
      ++commits_of_its_own;
    }
    return again_ns;
  }

  // Until it wants to be left alone; returns how often it was stepped.
  int rest() {
    constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
    int steps = 0;
    for (std::int64_t next = step(); next != kNever && steps < 1000; next = step()) {
      clock.now_ns = std::max(clock.now_ns, next);
      ++steps;
    }
    return steps;
  }

  base::CrashFs disk;
  testing::ManualClock clock;
  Wakeup wakeup;
  Inboxes inboxes{testing::shared_by_all(wakeup)};
  Board board;
  static constexpr std::int64_t kBytesPerSecond = 500 * (128 << 10);  // A slice has 128 KiB.
  IoBudget budget{{.max_bytes_per_s = kBytesPerSecond}, clock};
  base::KeptLog log;
  base::Metrics registry;
  std::int64_t interval_ns = 100'000'000;  // between flushes
  FlushStage::Options options;
  std::optional<FlushStage> stage;
  std::optional<bolt::ReadTx> newest;
  LogIndex index;
  int commits_of_its_own = 0;
};

TEST(FlushStage, MovesNoMorePagesInASecondIfFlushesComeFaster) {
  const auto written_by_ten_flushes = [](std::int64_t interval_ns) {
    SpaceRig rig;
    rig.write(0, 24000, 1, true);
    rig.write(0, 16000, 1, false);
    std::uint64_t written = 0;
    rig.disk.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (call.call == base::FileCall::kWrite) written += call.size;
      return std::nullopt;
    });
    rig.interval_ns = interval_ns;
    rig.write(0, 0, 1, true);
    return written;
  };
  EXPECT_LT(written_by_ten_flushes(1'000'000), written_by_ten_flushes(100'000'000) / 2);
}

TEST(FlushStage, GivesSpaceBackThoughNobodyWrites) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  rig.write(0, 8000, 1, false);
  rig.write(8000, 9000, 1, true);
  EXPECT_LT(rig.rest(), 200);
  const apply::DbSize sizes = rig.stage->db_size();
  EXPECT_LE(sizes.total, sizes.in_use * 12 / 10 + (256 << 10));
  const auto file = static_cast<std::int64_t>(rig.disk.file_size("/db").value());
  EXPECT_LE(file, sizes.total + (128 << 10));
  EXPECT_GT(rig.commits_of_its_own, 1);
  EXPECT_TRUE(bolt::check(*rig.newest).clean());
  EXPECT_EQ(bolt::check(*rig.newest).keys, 1002u);  // with index and term
}

TEST(FlushStage, CutsTheFileInSlicesWithPausesBetweenThem) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  std::uint64_t size = rig.disk.file_size("/db").value();
  std::vector<std::int64_t> cut_ns;
  std::int64_t pause_ns = 0;  // The budget asks for it after the last slice.
  rig.disk.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.call == base::FileCall::kAllocate) size = call.size;
    if (call.call != base::FileCall::kTruncate) return std::nullopt;
    EXPECT_TRUE(cut_ns.empty() || rig.clock.now_ns >= cut_ns.back() + pause_ns);
    const std::uint64_t slice = std::exchange(size, call.size) - call.size;
    EXPECT_LE(slice, 128u << 10);
    pause_ns = static_cast<std::int64_t>(slice) * 1'000'000'000 / SpaceRig::kBytesPerSecond - 1;
    cut_ns.push_back(rig.clock.now_ns);
    return std::nullopt;
  });
  rig.interval_ns = 1'000'000;
  rig.write(0, 8000, 1, false);
  rig.write(0, 0, 1, true);
  rig.rest();
  EXPECT_GT(cut_ns.size(), 30u);
}

base::CrashFs::FaultRule no_space_for(base::FileCall call) {
  return [call](const base::FileOperation& operation) {
    return operation.call == call ? std::optional(base::Fault{Errc::kNoSpace}) : std::nullopt;
  };
}

// As on a file system that copies on write.
TEST(FlushStage, WaitsIfAWriteFindsNoSpaceButEndsIfASyncDoes) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  rig.write(0, 8000, 1, false);
  rig.log.logger.on_fatal([] { throw testing::ProcessEnded(); });
  rig.disk.set_fault_rule(no_space_for(base::FileCall::kWrite));
  rig.write(8000, 9000, 1, true);
  rig.rest();
  EXPECT_TRUE(rig.board.disk.flush_waits);
  rig.disk.set_fault_rule({});
  rig.rest();
  EXPECT_FALSE(rig.board.disk.flush_waits);
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index);
  EXPECT_TRUE(bolt::check(*rig.newest).clean());
  rig.disk.set_fault_rule(no_space_for(base::FileCall::kSyncData));
  EXPECT_THROW(rig.write(0, 10, 1, true), testing::ProcessEnded);
}

TEST(FlushStage, FlushesBeforeItKnowsTheFreePages) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  rig.write(0, 7000, 1, false);
  rig.restart();
  const auto size = rig.stage->db_size();
  WriteFlush job;
  job.flush.index = rig.index.next();
  job.flush.term = Term(1);
  rig.inboxes.flush.push(std::move(job));
  EXPECT_LE(rig.step(), rig.clock.now_ns) << "it wants to go on with the search";
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index.next());
  EXPECT_EQ(rig.stage->db_size().in_use, rig.stage->db_size().total);
  EXPECT_GE(rig.stage->db_size().total, size.total);
  rig.rest();
  EXPECT_LT(rig.stage->db_size().in_use, 2'500'000);
  EXPECT_LT(rig.stage->db_size().total, 3'000'000);
  EXPECT_TRUE(bolt::check(*rig.newest).clean());
}

// If it grew instead, it would reach the quota with most of its pages free.
TEST(FlushStage, WaitsForTheFreePagesIfTheFileIsCloseToItsQuota) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  rig.write(0, 7000, 1, false);
  const apply::DbSize size = rig.stage->db_size();
  rig.options.space.quota_bytes = static_cast<std::uint64_t>(size.total);
  rig.board.memory->set_ceiling(base::MemoryKind::kTail, 100);
  for (const bool is_urgent : {true, false}) {
    rig.restart();
    rig.board.tail_bytes = is_urgent ? 50 : 49;
    WriteFlush job;
    job.flush.index = rig.index = rig.index.next();
    job.flush.term = Term(1);
    rig.inboxes.flush.push(std::move(job));
    rig.step();
    EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index);
    const apply::DbSize now = rig.stage->db_size();
    EXPECT_EQ(now.in_use == now.total, is_urgent) << now.in_use << " of " << now.total;
  }
}

TEST(FlushStage, WritesToFreePagesIfTheDiskIsFullAfterAStart) {
  SpaceRig rig;
  rig.options.space.spare_bytes = 1 << 30;  // pages stay where they are
  rig.restart();
  const auto flush = [&](int from, int to, bool puts) {
    WriteFlush job;
    for (int key = from; key < to; ++key) {
      const std::string name = std::to_string(key);
      if (puts) job.flush.others.put(bolt::schema::kLease, name, std::string(1000, 'v'));
      if (!puts) job.flush.others.erase(bolt::schema::kLease, name);
    }
    job.flush.index = rig.index = rig.index.next();
    job.flush.term = Term(1);
    rig.inboxes.flush.push(std::move(job));
    rig.step();
  };
  flush(10'000, 14'000, true);
  flush(20'000, 21'000, true);  // at the end of the file
  flush(10'000, 14'000, false);
  rig.restart();
  rig.disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kAllocate) return std::nullopt;
    return base::Fault{.code = Errc::kNoSpace};
  });
  flush(30'000, 30'500, true);
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index);
}

TEST(FlushStage, RemovesOldLogSegmentsIfTheDiskIsFull) {
  SpaceRig rig;
  ASSERT_TRUE(rig.disk.make_directory("/wal"));
  for (const std::uint64_t number : {0, 1, 2}) {
    const std::string path = "/wal/" + wal::SegmentName{number, LogIndex(number)}.text();
    ASSERT_TRUE(rig.disk.open(path, base::OpenMode::kCreateNew));
  }
  rig.options.spare_log = "/wal";
  rig.restart();
  bool has_room = false;
  rig.disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_removal = operation.call == base::FileCall::kRemove;
    has_room = has_room || (is_removal && operation.path.ends_with(".wal"));
    const bool grows = operation.call == base::FileCall::kAllocate && !has_room;
    return grows ? std::optional(base::Fault{Errc::kNoSpace}) : std::nullopt;
  });
  rig.write(0, 1000, 1, true);
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index);
  EXPECT_EQ(wal::list_segments(rig.disk, "/wal")->size(), 1u);
}

TEST(FlushStage, WaitsWhileTheDbCannotGrow) {
  SpaceRig rig;
  rig.write(0, 10, 1, true);
  const LogIndex before = rig.index;
  rig.disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kAllocate) return std::nullopt;
    return base::Fault{.code = Errc::kNoSpace};
  });
  rig.write(10, 5000, 1, true);
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, before);
  EXPECT_TRUE(rig.board.disk.flush_waits);
  EXPECT_EQ(rig.log.count("the database waits for disk space"), 1U);
  rig.disk.set_fault_rule({});
  rig.clock.now_ns += 1'000'000'000;
  rig.step();
  EXPECT_EQ(apply::read_db_meta(*rig.newest)->index, rig.index);
  EXPECT_FALSE(rig.board.disk.flush_waits);
}

TEST(FlushStage, GivesSpaceBackOnceAnOldReaderIsGone) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  std::optional<bolt::ReadTx> old = rig.newest;
  rig.write(0, 8000, 1, false);
  for (int i = 0; i < 20; ++i) {
    rig.step();
    rig.clock.now_ns += 1'000'000'000;
  }
  EXPECT_GT(rig.disk.file_size("/db").value(), 8'000'000u);
  EXPECT_EQ(bolt::check(*old).keys, 8002u);
  EXPECT_LT(rig.commits_of_its_own, 5);
  old.reset();
  rig.rest();
  EXPECT_LT(rig.disk.file_size("/db").value(), 300'000u);
}

TEST(FlushStage, LeavesAnIdleDbUnchangedWhileAnotherProgramHasItOpen) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  auto copying = rig.disk.open("/db", base::OpenMode::kRead);
  rig.write(0, 6000, 1, false);
  const std::string before = rig.disk.contents("/db");
  rig.rest();
  EXPECT_TRUE(rig.disk.contents("/db") == before);
  EXPECT_EQ(rig.log.count("paused shrinking the database file"), 1u);
  copying->reset();
  rig.rest();
  EXPECT_LT(rig.disk.file_size("/db").value(), before.size() / 2);
}

TEST(FlushStage, ShrinksADbNearItsQuotaThoughAnotherProgramHasItOpen) {
  SpaceRig rig;
  rig.write(0, 8000, 1, true);
  const auto full = static_cast<std::uint64_t>(rig.stage->db_size().total);
  rig.options.space.quota_bytes = full;
  rig.restart();
  const auto copying = rig.disk.open("/db", base::OpenMode::kRead);
  rig.write(0, 6000, 1, false);
  rig.rest();
  EXPECT_LT(static_cast<std::uint64_t>(rig.stage->db_size().total), full / 10 * 9);
}

// A leader that was replaced may have sent it; then the entries came from the next leader.
TEST(FlushStage, RemovesAReceivedDbOnceTheLogHasPassedIt) {
  SpaceRig rig;
  const std::string path = apply::received_db_path("/", LogIndex(15));
  auto received = bolt::Db::open(rig.disk, path, rig.options.db);
  ASSERT_TRUE(received);
  rig.inboxes.flush.push(KeepReceivedDb{
      LogIndex(15),
      {LogIndex(15), std::move(*received), {}},
      datadir::judge_replacement(datadir::Cause::kLeaderSnapshot, datadir::Containment::kProven)
          .value()});
  rig.write(0, 100, 1, true);
  ASSERT_EQ(rig.index, LogIndex(10));
  EXPECT_TRUE(rig.disk.exists(path)) << "raft may still take the snapshot";
  rig.write(0, 100, 1, true);
  EXPECT_FALSE(rig.disk.exists(path));
}

TEST(FlushStage, ChargesADefragmentWithTheSizeOfLargeRecords) {
  constexpr std::int64_t kRecords = 16;
  constexpr std::int64_t kRecordBytes = 1 << 20;
  SpaceRig rig;
  WriteFlush job;
  for (int i = 0; i < kRecords; ++i) {
    job.flush.others.put(bolt::schema::kLease, std::to_string(i), std::string(kRecordBytes, 'v'));
  }
  job.flush.index = LogIndex(1);
  job.flush.term = Term(1);
  rig.inboxes.flush.push(std::move(job));
  rig.rest();
  const std::int64_t begun_ns = rig.clock.now_ns;
  std::int64_t ended_ns = 0;
  rig.inboxes.flush.push(Defragment{.done = [&](const Status& outcome) {
    if (outcome) ended_ns = rig.clock.now_ns;
  }});
  rig.rest();
  EXPECT_GT(ended_ns - begun_ns,
            kRecords / 2 * kRecordBytes * 1'000'000'000 / SpaceRig::kBytesPerSecond);
}

}  // namespace
}  // namespace etcd::node
