#include "node/applying/checkpoints.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "apply/db_meta.h"
#include "apply/testing/encode.h"
#include "apply/testing/replica.h"
#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

using Pace = Checkpoints::Pace;

constexpr std::int64_t kInterval = 100;
constexpr std::int64_t kPause = 10;

// Checkpoints with a state machine, and a flush stage that the test plays.
struct CheckpointsTest : ::testing::Test {
  struct SentSnapshots : Transport {
    void send(std::vector<raft::Message>) override {}
    void send_snapshot(OutgoingSnapshot snapshot) override { all.push_back(std::move(snapshot)); }
    void members_changed(std::shared_ptr<const cluster::View>) override {}
    std::vector<OutgoingSnapshot> all;
  };

  void put(apply::testing::Replica& replica) {
    apply::PutRequest request;
    request.key = "k";
    ASSERT_TRUE(replica.request(apply::RequestKind::kPut, apply::testing::encode(request)));
  }
  void put() { put(state); }
  LogIndex applied() { return state.machine().applied(); }

  // Plays the disk stage: passes flushes on, and keeps the index of the last snapshot.
  void step_disk() {
    std::vector<DiskInput> writes;
    inboxes.disk.drain(writes);
    for (DiskInput& write : writes) {
      if (auto* flush = std::get_if<WriteFlush>(&write)) inboxes.flush.push(std::move(*flush));
      if (auto* save = std::get_if<SaveSnapshot>(&write)) saved = save->snapshot.metadata.index;
    }
  }
  // The message that the last step has sent to the flush stage; nothing if there is none.
  std::optional<FlushInput> next_job() {
    step_disk();
    std::vector<FlushInput> jobs;
    inboxes.flush.drain(jobs);
    EXPECT_LE(jobs.size(), 1U);
    if (jobs.empty()) return std::nullopt;
    return std::move(jobs.front());
  }
  // Steps, and returns the flush that this has started.
  std::optional<apply::Flush> step(std::int64_t now_ns, Pace pace = Pace::kUsual) {
    checkpoints.step(now_ns, pace);
    auto job = next_job();
    if (!job || !std::holds_alternative<WriteFlush>(*job)) return std::nullopt;
    return std::move(std::get<WriteFlush>(*job).flush);
  }
  void finish(std::optional<apply::Flush> flush, std::int64_t now_ns) {
    ASSERT_TRUE(flush);
    ASSERT_TRUE(state.write(*flush));
    checkpoints.on(FlushDone{std::move(*flush), state.db().begin_read(), state.db_size()}, now_ns);
  }
  std::optional<LogIndex> saved_snapshot() {
    step_disk();
    return std::exchange(saved, std::nullopt);
  }

  std::optional<LogIndex> saved;
  apply::testing::Replica leader;  // before `state`, which may hold its db to the end
  apply::testing::Replica state;
  Wakeup wakeup;
  Inboxes inboxes{testing::shared_by_all(wakeup)};
  SentSnapshots transport;
  Board board;
  Checkpoints checkpoints{
      {.flush_interval_ns = kInterval, .compaction_pause_ns = kPause, .snapshot_count = 5},
      LogIndex(0),
      {state.machine(), inboxes, transport, board, base::null_logger(), MemberId(1)}};
};

TEST_F(CheckpointsTest, FlushesOnceAnInterval) {
  put();
  finish(step(1000), 1050);
  EXPECT_FALSE(step(1100)) << "everything is in the db";
  put();
  EXPECT_EQ(checkpoints.next_step_ns(Pace::kUsual), 1000 + kInterval);
  EXPECT_FALSE(step(1099));
  EXPECT_TRUE(step(1100));
}

TEST_F(CheckpointsTest, SendsAFlushByWayOfTheDiskStage) {
  put();
  checkpoints.step(1000, Pace::kUsual);
  std::vector<FlushInput> jobs;
  EXPECT_FALSE(inboxes.flush.drain(jobs));
  EXPECT_TRUE(next_job());
}

TEST_F(CheckpointsTest, FlushesSoonerDuringACompaction) {
  put();
  finish(step(1000), 1050);
  put();
  EXPECT_EQ(checkpoints.next_step_ns(Pace::kCompacting), 1050 + kPause);
  EXPECT_FALSE(step(1059, Pace::kCompacting));
  EXPECT_TRUE(step(1060, Pace::kCompacting));
}

TEST_F(CheckpointsTest, StartsNoFlushWhileOneIsUnderWay) {
  put();
  auto first = step(1000);
  put();
  EXPECT_FALSE(step(5000));
  EXPECT_TRUE(checkpoints.is_flushing());
  finish(std::move(first), 5000);
  EXPECT_FALSE(checkpoints.is_flushing());
  EXPECT_TRUE(step(5000));
}

TEST_F(CheckpointsTest, SavesASnapshotOnceTheDbHoldsItsState) {
  for (int i = 0; i < 5; ++i) put();
  finish(step(1000), 1000);
  EXPECT_FALSE(saved_snapshot()) << "there are only five entries";
  put();
  auto flush = step(1001);  // does not wait for the interval
  EXPECT_FALSE(saved_snapshot());
  put();
  finish(std::move(flush), 1002);
  EXPECT_EQ(saved_snapshot(), LogIndex(applied().value - 1));
}

TEST_F(CheckpointsTest, SavesASnapshotAfterFewLargeEntries) {
  Checkpoints::Options options{.snapshot_bytes = 1000, .found_bytes = 300};
  Checkpoints::Parts parts{state.machine(),     inboxes,    transport, board,
                           base::null_logger(), MemberId(1)};
  Checkpoints by_bytes(options, LogIndex(0), parts);
  std::int64_t now_ns = 0;
  const auto flush = [&](std::uint64_t entry_bytes) {
    put();
    by_bytes.count_entry(entry_bytes);
    now_ns += 1'000'000'000;
    by_bytes.step(now_ns, Pace::kUsual);
    auto job = next_job();
    ASSERT_TRUE(job);
    put();
    by_bytes.count_entry(600);  // too late for this flush
    apply::Flush written = std::move(std::get<WriteFlush>(*job).flush);
    ASSERT_TRUE(state.write(written));
    by_bytes.on(FlushDone{std::move(written), state.db().begin_read(), state.db_size()}, now_ns);
  };
  flush(699);
  EXPECT_FALSE(saved_snapshot());
  flush(1);
  const std::uint64_t index = applied().value;
  EXPECT_EQ(saved_snapshot(), LogIndex(index - 1));
  flush(399);
  EXPECT_FALSE(saved_snapshot()) << "999 bytes since the snapshot";
}

TEST_F(CheckpointsTest, SavesAForcedSnapshotAfterFewEntries) {
  put();
  checkpoints.force_snapshot(applied());
  EXPECT_FALSE(checkpoints.has_saved_forced_snapshot());
  finish(step(1000), 1000);
  EXPECT_EQ(saved_snapshot(), applied());
  board.saved_snapshot = applied().value;  // as the disk stage does
  EXPECT_TRUE(checkpoints.has_saved_forced_snapshot());
}

TEST_F(CheckpointsTest, AnswersWantDbWithAllThatIsApplied) {
  put();
  auto first = step(1000);
  put();
  std::optional<LogIndex> answer;
  checkpoints.on(WantDb{[&](const bolt::ReadTx& db) {
    const auto meta = apply::read_db_meta(db);
    if (meta) answer = meta->index;
  }});
  finish(std::move(first), 1001);
  EXPECT_FALSE(answer) << "this flush began before the question";
  finish(step(1001), 1002);
  EXPECT_EQ(answer, applied());
}

TEST_F(CheckpointsTest, SendsASnapshotWithTheDbOfItsIndex) {
  put();
  raft::Message message;
  message.to = MemberId(2);
  message.body = raft::InstallSnapshot{};
  checkpoints.on(SendSnapshot{message});
  finish(step(1000), 1001);
  ASSERT_EQ(transport.all.size(), 1U);
  const OutgoingSnapshot& sent = transport.all.front();
  EXPECT_EQ(std::get<raft::InstallSnapshot>(sent.message.body).snapshot.metadata.index, applied());
  EXPECT_EQ(apply::read_db_meta(sent.db)->index, applied());
}

TEST_F(CheckpointsTest, InstallsALeadersSnapshotBetweenTwoFlushes) {
  for (int i = 0; i < 9; ++i) put(leader);
  leader.flush();
  raft::SnapshotMetadata metadata = leader.machine().log_position();
  put();
  auto flush = step(1000);
  checkpoints.on(InstallSnapshot{metadata});
  checkpoints.step(2000, Pace::kUsual);
  EXPECT_FALSE(next_job()) << "a flush is under way";
  finish(std::move(flush), 2000);
  checkpoints.step(2000, Pace::kUsual);
  const auto job = next_job();
  ASSERT_TRUE(job && std::holds_alternative<InstallDb>(*job));
  EXPECT_EQ(board.snapshots_installing, 1U);

  checkpoints.on(WantDb{[](const bolt::ReadTx&) {}});
  EXPECT_FALSE(step(3000)) << "no flush before the state machine has followed";
  auto loaded = state.machine().load(leader.db().begin_read());
  ASSERT_TRUE(loaded);
  checkpoints.on(DbInstalled{metadata, std::move(*loaded)});
  EXPECT_EQ(applied(), metadata.index);
  EXPECT_EQ(board.snapshots_installing, 0U);
  EXPECT_FALSE(checkpoints.has_installs());
}

TEST_F(CheckpointsTest, LetsTheReplicaForgetOldEntries) {
  Checkpoints small({.snapshot_count = 100, .catchup_entries = 3, .forget_interval = 5},
                    LogIndex(0),
                    {state.machine(), inboxes, transport, board, base::null_logger(), MemberId(1)});
  std::vector<ReplicaInput> messages;
  for (int i = 0; i < 4; ++i) put();
  small.forget_entries(applied());
  EXPECT_FALSE(inboxes.replica.drain(messages));
  put();
  small.forget_entries(applied());
  ASSERT_TRUE(inboxes.replica.drain(messages));
  EXPECT_EQ(std::get<SnapshotMade>(messages.front()).compact, LogIndex(2));
}

}  // namespace
}  // namespace etcd::node
