#include "node/storage/disk_stage.h"

#include <gtest/gtest.h>

#include "apply/snapshot.h"
#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "node/maintenance/purger.h"
#include "node/testing/single_node.h"
#include "wal/segment.h"
#include "wal/snap_file.h"

namespace etcd::node {
namespace {

const std::string kWal = "/wal";
const std::string kSnap = "/snap";
const wal::Options kOptions{.segment_bytes = 64 << 10, .marker_key = 7};
constexpr LogIndex kReceivedDb(60);  // the db that came with the snapshot is ahead of it

class DropLines : public base::LogSink {
 public:
  void write(std::string_view) override {}
};

struct NoOne : Transport {
  void send(std::vector<raft::Message>) override {}
  void send_snapshot(OutgoingSnapshot) override {}
  void members_changed(std::shared_ptr<const cluster::View>) override {}
};

raft::Entry entry_of(std::uint64_t term, std::uint64_t index) {
  return {Term(term), LogIndex(index), raft::EntryType::kNormal, base::SharedBytes(std::string(600, 'x'))};
}

// One batch with a leader's snapshot at 50, entries behind it and their commit index, as when all
// of these arrive in one step of the replica.
raft::PersistBatch snapshot_and_entries() {
  raft::PersistBatch batch;
  batch.number = 1;
  batch.snapshot.emplace();
  raft::SnapshotMetadata& metadata = batch.snapshot->metadata;
  metadata.conf_state.voters = {MemberId(1)};
  metadata.index = LogIndex(50);
  metadata.term = Term(3);
  batch.append = raft::Entries({entry_of(3, 51), entry_of(3, 52), entry_of(3, 53)});
  batch.hard_state = raft::HardState{Term(3), MemberId(2), LogIndex(52)};
  batch.must_sync = true;
  return batch;
}

// The inboxes and other parts that a stage needs.
struct Surroundings {
  Surroundings() {
    logger.on_fatal([] { throw testing::ProcessEnded(); });
    board.received_db.store(kReceivedDb.value);
  }

  DiskStage stage(base::CrashFs& disk, std::unique_ptr<wal::Wal> log, DiskStage::Options options,
                  std::function<void(const raft::Snapshot&)> install = {}) {
    options.snap_folder = kSnap;
    return DiskStage(disk, std::move(log), std::move(options),
                     {inboxes, nobody, std::move(install), board, budget}, DiskMetrics(), clock,
                     logger);
  }

  Purger purger(base::CrashFs& disk) {
    return Purger(disk,
                  {.wal_folder = kWal, .snap_folder = kSnap, .keep_wals = 1, .keep_snapshots = 1},
                  board, budget, clock, logger);
  }

  testing::ManualClock clock;
  base::Logger logger{std::make_shared<DropLines>(), base::LogLevel::kFatal, base::LogFormat::kJson,
                      clock};
  NoOne nobody;
  Board board;
  IoBudget budget{{}, clock};
  Wakeup wakeup;
  Inboxes inboxes{testing::shared_by_all(wakeup)};
};

// Writes the batch behind a log of ten entries. The power fails `after` so many more operations.
// Returns false if that ended the process.
bool write(base::CrashFs& disk, std::uint64_t after, const raft::Snapshot* then_save = nullptr) {
  Surroundings around;
  auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
  EXPECT_TRUE(log);
  std::vector<raft::Entry> old;
  for (std::uint64_t index = 1; index <= 10; ++index) old.push_back(entry_of(1, index));
  EXPECT_TRUE((*log)->save(raft::HardState{Term(1), MemberId(0), LogIndex(10)}, raft::Entries(std::move(old))) && (*log)->sync());
  // Apply may install the snapshot at once. By then the replica must know that it is durable.
  const auto install = [&](const raft::Snapshot&) {
    std::vector<ReplicaInput> told;
    EXPECT_TRUE(around.inboxes.replica.drain(told) &&
                std::holds_alternative<raft::Persisted>(told.back()));
  };
  DiskStage stage = around.stage(disk, std::move(*log), {}, install);
  disk.lose_power_at(disk.operations() + after);
  around.inboxes.disk.push(snapshot_and_entries());
  try {
    stage.step();
    if (then_save != nullptr) around.inboxes.disk.push(SaveSnapshot{*then_save});
    stage.step();
  } catch (const testing::ProcessEnded&) {
    return false;
  }
  return true;
}

TEST(DiskStage, OpensTheLogAfterACrashAnywhereInASnapshot) {
  for (std::uint64_t after = 1; after < 100; ++after) {
    base::CrashFs disk;
    ASSERT_TRUE(disk.make_directory(kSnap) && disk.sync_directory("/"));
    const bool finished = write(disk, after);
    const std::size_t crashes = base::every_crash(disk, 300, [&](base::CrashFs& left) {
      const auto newest = wal::newest_snapshot(left, kWal);
      ASSERT_TRUE(newest) << describe(newest.error());
      const auto opened = wal::Wal::open(left, kWal, *newest, kOptions);
      ASSERT_TRUE(opened) << "power lost at operation " << after << ": " << describe(opened.error());
      const LogIndex last = opened->entries.empty() ? newest->index : opened->entries.back().index;
      EXPECT_LE(opened->hard_state.commit, last) << "power lost at operation " << after;
      // Until the batch is confirmed, the log may also be the old log, whole.
      if (!finished && newest->index == LogIndex(0)) {
        EXPECT_EQ(last, LogIndex(10)) << after;
        return;
      }
      EXPECT_EQ(newest->index, LogIndex(50)) << after;
      EXPECT_GE(opened->hard_state.commit, LogIndex(50)) << after;
      EXPECT_TRUE(!finished || last == LogIndex(53));
      EXPECT_TRUE(wal::read_snap_file(left, kSnap + "/0000000000000003-0000000000000032.snap"))
          << "the record names a missing file after operation " << after;
    });
    EXPECT_GT(crashes, 0U);
    if (finished) return;
  }
  FAIL() << "the batch takes too many operations";
}

// A flush of the earlier state was under way when the leader's snapshot came.
TEST(DiskStage, SkipsASnapshotOlderThanTheLeaders) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kSnap));
  raft::Snapshot older;
  older.metadata.index = LogIndex(9);
  older.metadata.term = Term(1);
  ASSERT_TRUE(write(disk, 1'000'000, &older));
  const auto newest = wal::newest_snapshot(disk, kWal);
  ASSERT_TRUE(newest);
  EXPECT_EQ(newest->index, LogIndex(50));
  EXPECT_EQ(newest->db_index, kReceivedDb);
  EXPECT_TRUE(wal::Wal::open(disk, kWal, *newest, kOptions));
}

raft::Snapshot snapshot_at(std::uint64_t index) {
  raft::Snapshot snapshot;
  snapshot.metadata.conf_state.voters = {MemberId(1)};
  snapshot.metadata.index = LogIndex(index);
  snapshot.metadata.term = Term(1);
  return snapshot;
}

// A log of a segment for each of nine entries, and a .snap file for each, of which the log names
// the eighth.
wal::Snapshot write_long_log(base::CrashFs& disk) {
  auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
  EXPECT_TRUE(log);
  for (std::uint64_t index = 1; index <= 9; ++index) {
    raft::Entry large = entry_of(1, index);
    large.data = base::SharedBytes(std::string(kOptions.segment_bytes, 'x'));
    EXPECT_TRUE((*log)->save(raft::HardState{Term(1), MemberId(0), LogIndex(index)},
                             raft::Entries({large})) &&
                (*log)->sync());
    EXPECT_TRUE(wal::write_snap_file(disk, kSnap, snapshot_at(index)));
  }
  const wal::Snapshot named{LogIndex(8), Term(1), snapshot_at(8).metadata.conf_state};
  EXPECT_TRUE((*log)->save_snapshot(named));
  return named;
}

TEST(Purger, PurgesAtStartAndEveryThirtySeconds) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kSnap));
  const wal::Snapshot named = write_long_log(disk);
  auto opened = wal::Wal::open(disk, kWal, named, kOptions);
  ASSERT_TRUE(opened) << describe(opened.error());
  Surroundings around;
  around.board.saved_snapshot = named.index.value;
  Purger purger = around.purger(disk);
  EXPECT_EQ(purger.step(), around.clock.now_ns + 30'000'000'000);
  EXPECT_EQ(wal::list_snap_files(disk, kSnap)->size(), 2u)
      << "the newest, and the one that the log names";
  const auto left = disk.after_crash(base::keep_all());
  EXPECT_TRUE(wal::Wal::open(*left, kWal, named, kOptions)) << "what is needed is still there";
  EXPECT_LT(wal::list_segments(disk, kWal)->size(), 5u);

  ASSERT_TRUE(wal::write_snap_file(disk, kSnap, snapshot_at(3)));
  around.clock.now_ns += 29'000'000'000;
  purger.step();
  EXPECT_EQ(wal::list_snap_files(disk, kSnap)->size(), 3u);
  around.clock.now_ns += 1'000'000'000;
  purger.step();
  EXPECT_EQ(wal::list_snap_files(disk, kSnap)->size(), 2u);
}

TEST(DiskStage, LeavesOldSegmentsToThePurger) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kSnap));
  const wal::Snapshot named = write_long_log(disk);
  auto opened = wal::Wal::open(disk, kWal, named, kOptions);
  ASSERT_TRUE(opened) << describe(opened.error());
  Surroundings around;
  DiskStage stage = around.stage(disk, std::move(opened->wal),
                                 {.snap_folder = kSnap, .snapshot_index = named.index});
  Purger purger = around.purger(disk);
  purger.step();
  const std::size_t before = wal::list_segments(disk, kWal)->size();

  around.inboxes.disk.push(SaveSnapshot{snapshot_at(10)});
  stage.step();
  EXPECT_EQ(wal::list_segments(disk, kWal)->size(), before);
  purger.step();
  EXPECT_LT(wal::list_segments(disk, kWal)->size(), before) << "though no time has passed";
}

TEST(DiskStage, RemovesOldSegmentsIfTheDiskIsFull) {
  for (const std::size_t keep_wals : {0, 100}) {
    base::CrashFs disk;
    ASSERT_TRUE(disk.make_directory(kSnap));
    const wal::Snapshot named = write_long_log(disk);
    auto opened = wal::Wal::open(disk, kWal, named, kOptions);
    ASSERT_TRUE(opened) << describe(opened.error());
    Surroundings around;
    DiskStage::Options options;
    options.spare_log =
        Purger::Options{.wal_folder = kWal, .snap_folder = kSnap, .keep_wals = keep_wals}
            .spare_log();
    options.snapshot_index = named.index;
    DiskStage stage = around.stage(disk, std::move(opened->wal), options);
    const std::size_t before = wal::list_segments(disk, kWal)->size();
    bool has_room = false;
    disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
      const bool is_removal = operation.call == base::FileCall::kRemove;
      has_room = has_room || (is_removal && operation.path.ends_with(".wal"));
      const bool grows = operation.call == base::FileCall::kAllocate && !has_room;
      return grows ? std::optional(base::Fault{Errc::kNoSpace}) : std::nullopt;
    });
    raft::PersistBatch batch;
    batch.number = 1;
    raft::Entry large = entry_of(1, 10);
    large.data = base::SharedBytes(std::string(kOptions.segment_bytes / 2, 'x'));
    batch.append = raft::Entries({large});
    batch.must_sync = true;
    around.inboxes.disk.push(std::move(batch));
    stage.step();
    const std::size_t after = wal::list_segments(disk, kWal)->size();
    EXPECT_EQ(after, keep_wals == 0 ? before : 3u) << "what lies behind the snapshot is in three";
    EXPECT_EQ(disk.exists(kWal + "/next.tmp"), keep_wals != 0);
  }
}

// While a long Defragment holds up the installation, the leader may send another snapshot.
TEST(DiskStage, KeepsEachReceivedDbUntilItIsInstalled) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kSnap));
  auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
  ASSERT_TRUE(log);
  Surroundings around;
  DiskStage stage = around.stage(disk, std::move(*log), {}, [](const raft::Snapshot&) {});
  stage.step();
  for (std::uint64_t number = 1; number <= 2; ++number) {
    raft::PersistBatch batch;
    batch.number = number;
    batch.snapshot = snapshot_at(50 * number);
    batch.hard_state = raft::HardState{Term(1), MemberId(2), LogIndex(50 * number)};
    const std::string received = apply::received_db_path(kSnap, LogIndex(50 * number));
    ASSERT_TRUE(disk.open(received, base::OpenMode::kCreateNew));
    around.inboxes.disk.push(std::move(batch));
    stage.step();
  }
  around.clock.now_ns += 30'000'000'000;
  stage.step();
  EXPECT_TRUE(disk.exists(apply::received_db_path(kSnap, LogIndex(50))));
  EXPECT_TRUE(disk.exists(apply::received_db_path(kSnap, LogIndex(100))));
}

TEST(DiskStage, PassesAFlushOnOnlyAfterTheEarlierEntriesAreDurable) {
  for (const bool sync_fails : {true, false}) {
    base::CrashFs disk;
    Surroundings around;
    auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
    ASSERT_TRUE(log);
    DiskStage stage = around.stage(disk, std::move(*log), {});
    raft::PersistBatch batch;
    batch.number = 1;
    batch.append = raft::Entries({entry_of(1, 1)});
    batch.must_sync = true;
    around.inboxes.disk.push(std::move(batch));
    around.inboxes.disk.push(WriteFlush{});
    disk.set_fault_rule([&](const base::FileOperation& operation) {
      const bool fails = sync_fails && operation.call == base::FileCall::kSyncData;
      return fails ? std::optional(base::Fault{}) : std::nullopt;
    });
    if (sync_fails) {
      EXPECT_THROW(stage.step(), testing::ProcessEnded);
    } else {
      stage.step();
    }
    std::vector<FlushInput> jobs;
    EXPECT_EQ(around.inboxes.flush.drain(jobs), !sync_fails);
  }
}

TEST(DiskStage, WaitsForSpaceUntilItStops) {
  base::CrashFs disk;
  Surroundings around;
  auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
  ASSERT_TRUE(log);
  DiskStage stage = around.stage(disk, std::move(*log), {});
  bool is_full = true;
  disk.set_fault_rule([&](const base::FileOperation& operation) {
    const bool fails = is_full && operation.call == base::FileCall::kAllocate;
    return fails ? std::optional(base::Fault{Errc::kNoSpace}) : std::nullopt;
  });
  const auto push = [&](std::uint64_t index, std::size_t bytes) {
    raft::Entry entry = entry_of(1, index);
    entry.data = base::SharedBytes(std::string(bytes, 'x'));
    raft::PersistBatch batch;
    batch.number = index;
    batch.append = raft::Entries({entry});
    batch.must_sync = true;
    around.inboxes.disk.push(std::move(batch));
    around.inboxes.disk.push(WriteFlush{});
  };
  const auto expect_step = [&](std::uint64_t persisted, std::size_t flushes) {
    stage.step();
    std::vector<ReplicaInput> answers;
    ASSERT_TRUE(around.inboxes.replica.drain(answers));
    EXPECT_EQ(std::get<raft::Persisted>(answers.back()).batch, persisted);
    std::vector<FlushInput> jobs;
    around.inboxes.flush.drain(jobs);
    EXPECT_EQ(jobs.size(), flushes);
  };
  push(1, 10);
  push(2, kOptions.segment_bytes);
  push(3, 10);
  expect_step(1, 1);
  EXPECT_TRUE(stage.waits_for_space());
  is_full = false;
  expect_step(3, 2);
  is_full = true;
  push(4, kOptions.segment_bytes);
  stage.step();
  stage.stop();
  EXPECT_THROW(stage.step(), testing::ProcessEnded);
}

// As on a file system that copies on write. NFS may have lost earlier writes by then, and a sector
// that is half written may look like damage after a power loss.
TEST(DiskStage, RepeatsAWriteThatHasFoundNoSpaceOnlyOnALocalDiskAndBetweenSectors) {
  for (const auto& [is_local, written] : {std::pair(true, 0UL), {false, 0UL}, {true, 3UL}}) {
    base::CrashFs disk;
    Surroundings around;
    wal::Options options = kOptions;
    options.retries_writes = is_local;
    auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, options);
    std::unique_ptr<DiskStage> stage(new DiskStage(around.stage(disk, std::move(*log), {})));
    int writes = 0;
    disk.set_fault_rule([&](const base::FileOperation& operation) {
      const bool fails = operation.call == base::FileCall::kWrite && ++writes > 1;
      return fails ? std::optional(base::Fault{Errc::kNoSpace, written}) : std::nullopt;
    });
    for (std::uint64_t index = 1; index <= 3; ++index) {
      raft::PersistBatch batch;
      batch.number = index;
      batch.append = raft::Entries({entry_of(1, index)});
      batch.must_sync = true;
      around.inboxes.disk.push(std::move(batch));
    }
    if (!is_local || written > 0) {
      EXPECT_THROW(stage->step(), testing::ProcessEnded);
      continue;
    }
    stage->step();
    stage->step();
    std::vector<ReplicaInput> answers;
    EXPECT_FALSE(around.inboxes.replica.drain(answers));
    EXPECT_TRUE(stage->waits_for_space());
    disk.set_fault_rule({});
    stage->step();
    ASSERT_TRUE(around.inboxes.replica.drain(answers));
    EXPECT_EQ(std::get<raft::Persisted>(answers.back()).batch, 3U);
    stage.reset();
    const auto opened = wal::Wal::open(disk, kWal, {}, options);
    ASSERT_TRUE(opened);
    EXPECT_EQ(opened->entries.size(), 3U);
    EXPECT_FALSE(opened->repair);
  }
}

TEST(DiskStage, BeginsASegmentOnceAFileFindsSpace) {
  base::CrashFs disk;
  Surroundings around;
  auto log = wal::Wal::create(disk, kWal, {MemberId(1), ClusterId(1)}, kOptions);
  ASSERT_TRUE(log);
  DiskStage stage = around.stage(disk, std::move(*log), {});
  bool is_full = true;
  disk.set_fault_rule([&](const base::FileOperation& operation) {
    const bool fails = is_full && operation.call == base::FileCall::kCreate;
    return fails ? std::optional(base::Fault{Errc::kNoSpace}) : std::nullopt;
  });
  around.inboxes.disk.push(BeginSegment{});
  stage.step();
  EXPECT_TRUE(stage.waits_for_space());
  EXPECT_EQ(stage.durable_end().sequence, 0U);
  is_full = false;
  stage.step();
  EXPECT_FALSE(stage.waits_for_space());
  EXPECT_EQ(stage.durable_end().sequence, 1U);
}

TEST(Purger, NamesASegmentThatAnotherProgramHasLocked) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kSnap));
  auto opened = wal::Wal::open(disk, kWal, write_long_log(disk), kOptions);
  ASSERT_TRUE(opened);
  const std::string oldest = kWal + "/" + wal::SegmentName{}.text();
  auto locked = disk.open(oldest, base::OpenMode::kReadWrite);
  ASSERT_TRUE((*locked)->try_lock());
  Surroundings around;
  const DiskStage stage = around.stage(disk, std::move(opened->wal), {});
  base::KeptLog log;
  Purger purger(disk, {.wal_folder = kWal, .snap_folder = kSnap, .keep_wals = 1}, around.board,
                around.budget, around.clock, log.logger);
  for (int round = 0; round < 5; ++round) {
    if (round == 2) locked->reset();
    purger.step();
    around.clock.now_ns += 30'000'000'000;
  }
  EXPECT_TRUE(log.has(R"("msg":"failed to lock file","path":")" + oldest));
  EXPECT_EQ(log.count("failed to lock file"), 1U) << "The WAL's own locks do not count.";
}

}  // namespace
}  // namespace etcd::node
