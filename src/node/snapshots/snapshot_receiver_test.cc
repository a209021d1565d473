#include "node/snapshots/snapshot_receiver.h"

#include <gtest/gtest.h>

#include "apply/bootstrap.h"
#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/testing/crash_fs.h"
#include "bolt/snapshot_reader.h"
#include "mvcc/testing/damaged_records.h"
#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

const std::string kFolder = "/snap";

bolt::Options small_db() {
  bolt::Options options;
  options.map_bytes = 64 << 20;
  options.growth_bytes = 64 << 10;
  return options;
}

// The receiver has no machine of its own here.
Result<apply::StateMachine::StatePtr> load_nothing(const bolt::ReadTx&) {
  return std::make_unique<apply::StateMachine::State>();
}

// The db of a member that has applied the additions of itself and of `others` other members.
struct Sent {
  explicit Sent(std::uint64_t others = 0) {
    base::CrashFs disk;
    auto db = bolt::Db::open(disk, "/db", small_db());
    EXPECT_TRUE(db);
    auto machine = apply::StateMachine::open((*db)->begin_read(), {.member = MemberId(1)});
    EXPECT_TRUE(machine);
    std::vector<cluster::Member> members;
    for (std::uint64_t id = 1; id <= 1 + others; ++id) {
      members.push_back({.id = MemberId(id), .peer_urls = {"http://" + std::to_string(id)}});
    }
    for (const raft::Entry& entry : apply::bootstrap_entries(members))
      EXPECT_TRUE((*machine)->apply(entry, {}));
    metadata = {.conf_state = (*machine)->conf_state(), .index = (*machine)->applied(), .term = (*machine)->applied_term()};
    auto tx = (*db)->begin_write();
    EXPECT_TRUE(tx && (*machine)->take_flush().write_to(*tx) && tx->commit());
    bolt::SnapshotReader reader((*db)->begin_read());
    for (std::string_view part = reader.next(1000).value(); !part.empty();
         part = reader.next(1000).value())
      bytes += part;
  }

  raft::SnapshotMetadata metadata;
  std::string bytes;
};

Status receive(base::FileSystem& disk, const Sent& sent, std::string_view bytes,
               const ReceivedDbMetrics& metrics = {}) {
  const SnapshotReceiver::Options options{
      .snap_folder = kFolder, .db = small_db(), .load = load_nothing, .metrics = metrics};
  TRY_ASSIGN(auto receiver, SnapshotReceiver::begin(disk, options, sent.metadata, base::system_clock()));
  for (; !bytes.empty(); bytes.remove_prefix(std::min<std::size_t>(bytes.size(), 5000))) TRY(receiver->write(bytes.substr(0, 5000)));
  return receiver->finish();
}

std::vector<std::string> files_left(base::FileSystem& disk) { return *disk.list(kFolder); }

TEST(SnapshotReceiver, MakesACompleteDbDurableUnderItsName) {
  const Sent sent;
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kFolder) && disk.sync_directory("/"));
  base::Metrics registry;
  const Status received = receive(disk, sent, sent.bytes, make_metrics(registry).received_db);
  ASSERT_TRUE(received) << describe(received.error());
  for (const char* name : {"etcd_snap_db_fsync_duration_seconds_count 1\n",
                           "etcd_snap_db_save_total_duration_seconds_count 1\n"}) {
    EXPECT_NE(registry.text().find(name), std::string::npos) << name;
  }
  disk.crash(base::lose_all());
  EXPECT_EQ(disk.contents(apply::received_db_path(kFolder, sent.metadata.index)), sent.bytes);
  EXPECT_EQ(files_left(disk).size(), 1U);
}

TEST(SnapshotReceiver, RemovesAnIncompleteDb) {
  const Sent sent;
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kFolder));
  {
    auto receiver = SnapshotReceiver::begin(
        disk, {.snap_folder = kFolder, .db = small_db(), .load = load_nothing}, sent.metadata,
        base::system_clock());
    ASSERT_TRUE(receiver);
    ASSERT_TRUE((*receiver)->write(std::string_view(sent.bytes).substr(0, 3000)));
  }
  EXPECT_TRUE(files_left(disk).empty());
}

TEST(SnapshotReceiver, RefusesADbThatDoesNotFitTheSnapshot) {
  Sent sent;
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kFolder));
  Status received = receive(disk, sent, std::string_view(sent.bytes).substr(0, sent.bytes.size() / 2));
  EXPECT_FALSE(received) << "half of it";
  sent.metadata.index = sent.metadata.index.next();
  received = receive(disk, sent, sent.bytes);
  ASSERT_FALSE(received);
  EXPECT_EQ(received.error().code, Errc::kCorrupt);
  EXPECT_TRUE(files_left(disk).empty());
}

TEST(SnapshotReceiver, HandsOnTheDbThatItHasChecked) {
  const Sent sent;
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kFolder));
  std::unique_ptr<bolt::Db> kept;
  for (const bool is_wanted : {false, true}) {
    const SnapshotReceiver::Options options{
        .snap_folder = kFolder,
        .db = small_db(),
        .load = load_nothing,
        .wanted = [&](LogIndex) { return is_wanted; },
        .keep = [&](apply::ReceivedDb received) { kept = std::move(received.db); }};
    auto receiver = SnapshotReceiver::begin(disk, options, sent.metadata, base::system_clock());
    ASSERT_TRUE(receiver && (*receiver)->write(sent.bytes) && (*receiver)->finish());
    ASSERT_EQ(kept != nullptr, is_wanted);
  }
  EXPECT_TRUE(kept->knows_free_pages());
  EXPECT_EQ(apply::read_db_meta(kept->begin_read())->index, sent.metadata.index);
}

TEST(SnapshotReceiver, RefusesADbWhoseRecordsCannotBeRead) {
  base::CrashFs leaders_disk;
  {
    const auto leader = *testing::SingleNode::open(leaders_disk, {});
    ASSERT_TRUE(leader->wait_ready());
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(leader->put_now("key", std::to_string(i)));
    leader->pass(1'000'000'000);
  }
  const std::string folder = "/one.etcd/member/snap";
  std::string bytes = leaders_disk.contents(apply::db_path(folder));
  base::CrashFs disk;
  const auto member = *testing::SingleNode::open(disk, {});
  const auto send = [&](LogIndex index) -> Status {
    TRY_ASSIGN(const auto receiver,
               member->node().begin_receiving({{}, index, Term(1)}, ForSnapshot{Term(1)}));
    TRY(receiver->write(bytes));
    return receiver->finish();
  };
  EXPECT_TRUE(send(LogIndex(5)));
  ASSERT_TRUE(mvcc::testing::flip_revision(bytes, Revision(5), 20));
  const Status damaged = send(LogIndex(6));
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().code, Errc::kCorrupt);
  EXPECT_FALSE(disk.exists(apply::received_db_path(folder, LogIndex(6))));
}

// The db of the next leader's snapshot needs the space.
TEST(SnapshotReceiver, GivesUpOnceTheLeaderIsReplaced) {
  const Sent sent;
  const std::string_view bytes = sent.bytes;
  base::CrashFs disk;
  auto member = testing::SingleNode::open(disk, {});
  ASSERT_TRUE(member);
  auto receiver = (*member)->node().begin_receiving(sent.metadata, ForSnapshot{Term(1)});
  ASSERT_TRUE(receiver && (*receiver)->write(bytes.substr(0, 3000)));
  ASSERT_TRUE((*member)->wait_ready()) << "it leads in a later term";
  const Status written = (*receiver)->write(bytes.substr(3000));
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Errc::kNotLeader);
  EXPECT_FALSE((*receiver)->finish());
  receiver->reset();
  EXPECT_EQ(disk.list("/one.etcd/member/snap")->size(), 1U) << "the member's own db";
}

// Raft would ignore the snapshot, and the db would stay.
TEST(SnapshotReceiver, GivesUpIfTheLeaderIsReplacedWhileTheDbIsChecked) {
  const Sent sent;
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directory(kFolder));
  bool is_outdated = false;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    is_outdated = is_outdated || operation.call == base::FileCall::kSync;
    return std::nullopt;
  });
  const SnapshotReceiver::Options options{
      .snap_folder = kFolder, .db = small_db(), .load = load_nothing, .is_outdated = [&] {
        return is_outdated;
      }};
  auto receiver = SnapshotReceiver::begin(disk, options, sent.metadata, base::system_clock());
  ASSERT_TRUE(receiver && (*receiver)->write(sent.bytes));
  const Status received = (*receiver)->finish();
  ASSERT_FALSE(received);
  EXPECT_EQ(received.error().code, Errc::kNotLeader);
  receiver->reset();
  EXPECT_TRUE(files_left(disk).empty());
}

// The second db may be further ahead of the snapshot, but the log's record describes the first.
TEST(SnapshotReceiver, KeepsTheFirstOfTwoCopiesOfASnapshot) {
  const Sent first, ahead(1);
  base::CrashFs disk;
  auto member = testing::SingleNode::open(disk, {});
  ASSERT_TRUE(member);
  for (const Sent* copy : {&first, &ahead}) {
    auto receiver = (*member)->node().begin_receiving(first.metadata, ForSnapshot{Term(1)});
    ASSERT_TRUE(receiver && (*receiver)->write(copy->bytes));
    const Status received = (*receiver)->finish();
    EXPECT_TRUE(received) << describe(received.error());
  }
  const std::string folder = "/one.etcd/member/snap";
  EXPECT_EQ(disk.contents(apply::received_db_path(folder, first.metadata.index)), first.bytes);
  EXPECT_EQ(disk.list(folder)->size(), 2U) << "with the member's own db";
}

}  // namespace
}  // namespace etcd::node
