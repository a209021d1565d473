#include "apply/snapshot.h"

#include <gtest/gtest.h>

#include <thread>

#include "apply/db_meta.h"
#include "apply/testing/encode.h"
#include "apply/testing/replica.h"
#include "bolt/snapshot_reader.h"
#include "mvcc/range.h"
#include "mvcc/testing/damaged_records.h"
#include "raft/codec.h"

namespace etcd::apply {
namespace {

using testing::Buckets;
using testing::read_buckets;
using testing::Replica;
using testing::small_db;

const std::string kFolder = "/snap";
constexpr LogIndex kSnapshotIndex(40);

void add_member(Replica& replica, std::uint64_t id) {
  raft::ConfChange change;
  change.node_id = MemberId(id);
  change.context =
      base::SharedBytes(cluster::member_json({.id = MemberId(id), .peer_urls = {"http://" + std::to_string(id)}}));
  std::string data;
  raft::encode(change, data);
  ASSERT_TRUE(replica.apply(replica.next_entry(raft::EntryType::kConfChange, data)));
}

raft::ConfChange removal_of(std::uint64_t id) {
  return {
      .id = 0, .type = raft::ConfChangeType::kRemoveNode, .node_id = MemberId(id), .context = {}};
}

void put(Replica& replica, std::string_view key, std::string_view value, std::int64_t lease = 0) {
  PutRequest request;
  request.key = key;
  request.value = value;
  request.lease = LeaseId(lease);
  ASSERT_TRUE(replica.request(RequestKind::kPut, testing::encode(request)));
}

void grant(Replica& replica, std::int64_t id) {
  ASSERT_TRUE(replica.request(RequestKind::kLeaseGrant, testing::encode(LeaseGrantRequest{60, LeaseId(id)})));
}

// Members 1 and 2, leases 5 and 6, keys on them, a compaction: up to kSnapshotIndex.
void lead(Replica& replica) {
  add_member(replica, 1);
  add_member(replica, 2);
  grant(replica, 5);
  grant(replica, 6);
  put(replica, "on-5", "leader", 5);
  put(replica, "on-6", "leader", 6);
  while (replica.machine().applied() < kSnapshotIndex.prev())
    put(replica, "k", std::to_string(replica.machine().applied().value));
  ASSERT_TRUE(replica.request(RequestKind::kCompaction, testing::encode(CompactionRequest{.revision = 10})));
  ASSERT_EQ(replica.machine().applied(), kSnapshotIndex);
  replica.settle();
}

// The same log up to some entry, but for what comes last: this member was cut off.
void follow(Replica& replica) {
  add_member(replica, 1);
  add_member(replica, 2);
  grant(replica, 5);
  put(replica, "old", "follower", 5);
}

std::string stream_of(const bolt::ReadTx& db) {
  bolt::SnapshotReader reader(db);
  std::string bytes;
  for (std::string_view piece = reader.next(1 << 20).value(); !piece.empty();
       piece = reader.next(1 << 20).value())
    bytes += piece;
  return bytes;
}

std::string read_value(const mvcc::ReadViewRef& view, std::string_view key) {
  const auto found = view->find(key);
  if (!found || !*found) return "";
  return std::string(mvcc::decode_key_value(**found)->value);
}

struct Installed {
  std::unique_ptr<bolt::Db> db;
};

LoadState loader_of(StateMachine& machine) {
  return [&machine](const bolt::ReadTx& db) { return machine.load(db); };
}

Status rename_to_db(base::FileSystem& files, const std::string& received) {
  return files.rename(received, db_path(kFolder));
}

// Both halves, as the node does them.
Result<Installed> install(StateMachine& machine, InstallInput input) {
  input.load = loader_of(machine);
  TRY_ASSIGN(ReceivedDb received, install_received_db(input));
  install_state(machine, std::move(received.state), input.metadata, input.log);
  machine.publish();
  return Installed{std::move(received.db)};
}

struct SnapshotTest : ::testing::Test {
  void SetUp() override {
    lead(leader);
    received = stream_of(leader.db().begin_read());
    metadata.conf_state = leader.machine().conf_state();
    metadata.index = kSnapshotIndex;
    metadata.term = Term(2);
    expected = leader.buckets();
  }

  // A follower with something flushed and something not, to whom the snapshot was sent.
  std::unique_ptr<Replica> make_follower() {
    auto disk = std::make_unique<base::CrashFs>();
    EXPECT_TRUE(disk->make_directory(kFolder));
    auto follower = std::make_unique<Replica>(testing::test_options(), std::move(disk), db_path(kFolder));
    follow(*follower);
    follower->settle();
    old_buckets = read_buckets(follower->db().begin_read());
    put(*follower, "not", "flushed");
    receive(follower->disk(), received);
    follower->disk().sync_all();
    return follower;
  }
  void receive(base::FileSystem& files, std::string_view bytes) const {
    auto file = files.open(received_db_path(kFolder, kSnapshotIndex), base::OpenMode::kCreateTruncate);
    ASSERT_TRUE(file && (*file)->pwrite(0, bytes) && (*file)->sync());
    ASSERT_TRUE(files.sync_directory(kFolder));
  }
  InstallInput input(base::FileSystem& files) const {
    return {.files = files,
            .log = base::null_logger(),
            .snap_folder = kFolder,
            .db_options = small_db(),
            .metadata = metadata,
            .load = nullptr,
            .replace_db = rename_to_db};
  }
  // What a start finds, given that the WAL names a snapshot at `index`.
  Result<Buckets> boot(base::CrashFs& disk, LogIndex index) const {
    TRY_ASSIGN(const bool installed, finish_interrupted_install(disk, base::null_logger(), kFolder,
                                                                index, small_db(), rename_to_db));
    (void)installed;
    TRY_ASSIGN(const auto db, bolt::Db::open(disk, db_path(kFolder), small_db()));
    TRY_ASSIGN(const auto machine, StateMachine::open(db->begin_read(), testing::test_options()));
    EXPECT_EQ(machine->conf_state(), metadata.conf_state);
    return read_buckets(db->begin_read());
  }
  void expect_refusal(Replica& follower, Errc code) {
    const LogIndex before = follower.machine().applied();
    const auto installed = install(follower.machine(), input(follower.disk()));
    ASSERT_FALSE(installed);
    EXPECT_EQ(installed.error().code, code) << describe(installed.error());
    EXPECT_EQ(follower.machine().applied(), before);
    put(follower, "goes", "on");
    follower.settle();
    follower.restart();
    EXPECT_EQ(read_value(follower.machine().publish(), "goes"), "on");
  }

  Replica leader;
  std::string received;
  raft::SnapshotMetadata metadata;
  Buckets expected;
  Buckets old_buckets;
};

TEST_F(SnapshotTest, BringsTheStateOfTheLeader) {
  auto follower = make_follower();
  const mvcc::ReadViewRef old_view = follower->machine().publish();
  auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed) << describe(installed.error());
  StateMachine& machine = follower->machine();
  EXPECT_EQ(machine.applied(), kSnapshotIndex);
  EXPECT_EQ(machine.applied_term(), Term(2));
  EXPECT_EQ(machine.views().acquire()->term(), Term(2));
  EXPECT_EQ(machine.conf_state(), metadata.conf_state);
  EXPECT_EQ(machine.store().revision(), leader.machine().store().revision());
  EXPECT_EQ(machine.store().compact_revision(), Revision(10));
  EXPECT_EQ(machine.lessor().keys_of(LeaseId(5)), (std::vector<std::string_view>{"on-5"}));
  EXPECT_EQ(machine.lessor().keys_of(LeaseId(6)), (std::vector<std::string_view>{"on-6"}));
  EXPECT_EQ(read_buckets(installed->db->begin_read()), expected);
  // Readers that came before keep what they see, in the old file too.
  EXPECT_EQ(read_value(old_view, "old"), "follower");
  EXPECT_EQ(read_value(old_view, "not"), "flushed");
  EXPECT_EQ(read_value(machine.views().acquire(), "old"), "");
  EXPECT_EQ(read_value(machine.views().acquire(), "on-5"), "leader");
}

TEST_F(SnapshotTest, InstallsACheckedDbWithoutOpeningItAgain) {
  auto follower = make_follower();
  base::CrashFs& disk = follower->disk();
  const std::string path = received_db_path(kFolder, kSnapshotIndex);
  auto checked = open_received_db(disk, path, small_db(), metadata, loader_of(follower->machine()));
  ASSERT_TRUE(checked) << describe(checked.error());
  EXPECT_EQ(checked->index, kSnapshotIndex);
  EXPECT_TRUE(checked->db->knows_free_pages());
  bool is_opened = false;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    is_opened = is_opened || operation.call == base::FileCall::kOpen;
    return std::nullopt;
  });
  const auto db = install_received_db(input(disk), std::move(*checked));
  disk.set_fault_rule(nullptr);
  ASSERT_TRUE(db);
  EXPECT_FALSE(is_opened);
  EXPECT_FALSE(disk.exists(path));
  EXPECT_EQ(read_buckets(db->db->begin_read()), expected);
}

TEST_F(SnapshotTest, KeepsItsOwnDbIfTheRecordsOfTheReceivedOneCannotBeRead) {
  ASSERT_TRUE(mvcc::testing::flip_revision(received, Revision(20), 20));
  auto follower = make_follower();
  const auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_FALSE(installed);
  EXPECT_EQ(installed.error().code, Errc::kCorrupt);

  base::CrashFs& disk = follower->disk();
  disk.crash(base::keep_all());
  const auto started = boot(disk, kSnapshotIndex);
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("replace this member"), std::string::npos);
  EXPECT_EQ(boot(disk, LogIndex(0)), old_buckets);
}

TEST_F(SnapshotTest, TheNewStateIsReadWhileTheOldOneIsServed) {
  auto follower = make_follower();
  const auto db =
      bolt::Db::open(follower->disk(), received_db_path(kFolder, kSnapshotIndex), small_db());
  ASSERT_TRUE(db);
  Result<StateMachine::StatePtr> state = fail(Errc::kUnknownOutcome);
  std::thread loader([&] { state = follower->machine().load((*db)->begin_read()); });
  for (int i = 0; i < 20; ++i) {
    put(*follower, "meanwhile", std::to_string(i));
    follower->machine().publish();
  }
  loader.join();
  ASSERT_TRUE(state) << describe(state.error());
  EXPECT_EQ(read_value(follower->machine().publish(), "meanwhile"), "19");
  install_state(follower->machine(), std::move(*state), metadata, base::null_logger());
  EXPECT_EQ(read_value(follower->machine().publish(), "on-5"), "leader");
  EXPECT_EQ(read_value(follower->machine().publish(), "meanwhile"), "");
}

TEST_F(SnapshotTest, TheLogGoesOnFromTheSnapshot) {
  auto follower = make_follower();
  auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed);
  StateMachine& machine = follower->machine();
  const std::string revoke = encode_internal(1, RequestKind::kLeaseRevoke, encode_lease_revoke(LeaseId(5)));
  const raft::Entry entry = leader.next_entry(raft::EntryType::kNormal, revoke);
  ASSERT_TRUE(leader.apply(entry));
  ASSERT_TRUE(machine.apply(entry, {}));
  EXPECT_FALSE(machine.apply(entry, {.wants_reply = true, .now_ns = 0})->reply) << "an entry is applied once";

  Flush flush = machine.take_flush();
  auto tx = installed->db->begin_write();
  ASSERT_TRUE(tx && flush.write_to(*tx) && tx->commit());
  ASSERT_TRUE(machine.flushed(std::move(flush), installed->db->begin_read(), {}));
  EXPECT_EQ(read_buckets(installed->db->begin_read()), leader.buckets());
}

TEST_F(SnapshotTest, TheOldFileGoesWhenItsLastReaderDoes) {
  auto follower = make_follower();
  mvcc::ReadViewRef old_view = follower->machine().publish();
  auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed);
  EXPECT_EQ(follower->machine().views().live_views(), 2u);
  old_view = {};
  follower->machine().views().reclaim();
  EXPECT_EQ(follower->machine().views().live_views(), 1u);
}

TEST_F(SnapshotTest, AReceivedDbThatDoesNotFitIsRefusedAndNothingIsTouched) {
  auto follower = make_follower();
  metadata.index = kSnapshotIndex.next();
  expect_refusal(*follower, Errc::kNotExist);

  metadata.index = kSnapshotIndex;
  receive(follower->disk(), "not a db at all");
  expect_refusal(*follower, Errc::kCorrupt);
}

// What tells the index and the members can still be read.
TEST_F(SnapshotTest, AReceivedDbWithADamagedPageOfKeysIsRefusedAndNothingIsTouched) {
  const std::size_t page_size = small_db().page_size;
  for (std::size_t at = received.find("leader"); at != std::string::npos; at = received.find("leader", at + 1)) {
    received[at / page_size * page_size] = '\xff';  // in the page's own id
  }
  auto follower = make_follower();
  expect_refusal(*follower, Errc::kCorrupt);
}

TEST_F(SnapshotTest, RefusesADbOlderThanItsSnapshot) {
  auto follower = make_follower();
  ASSERT_TRUE(follower->disk().rename(received_db_path(kFolder, kSnapshotIndex),
                                      received_db_path(kFolder, kSnapshotIndex.next())));
  metadata.index = kSnapshotIndex.next();
  expect_refusal(*follower, Errc::kCorrupt);
}

// As 3.6 sends it, whose db still lists members that were removed long ago.
TEST_F(SnapshotTest, TakesADbThatListsOtherMembersThanItsSnapshot) {
  auto follower = make_follower();
  metadata.conf_state.voters = {MemberId(1)};
  const auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed) << describe(installed.error());
  EXPECT_EQ(follower->machine().conf_state(), metadata.conf_state);
  EXPECT_EQ(follower->machine().cluster_view()->members.size(), 2u);
}

// A Go leader that was killed sends a db that is ahead of the snapshot, which names what it has
// committed since.
struct SnapshotOfAKilledLeader : SnapshotTest {
  // The leader's db goes on for some entries, among them changes of the membership.
  void SetUp() override {
    SnapshotTest::SetUp();
    behind.push_back(put_entry("k", "ahead"));
    behind.push_back(change_entry(removal_of(2)));
    behind.push_back(change_entry(removal_of(77)));  // refused: there is no such member
    behind.push_back(put_entry("k", "further"));
    leader.settle();
    received = stream_of(leader.db().begin_read());
    expected = leader.buckets();
  }
  raft::Entry put_entry(std::string_view key, std::string_view value) {
    PutRequest request;
    request.key = key;
    request.value = value;
    return give(raft::EntryType::kNormal,
                encode_internal(9, RequestKind::kPut, testing::encode(request)));
  }
  raft::Entry change_entry(const raft::ConfChange& change) {
    std::string data;
    raft::encode(change, data);
    return give(raft::EntryType::kConfChange, std::move(data));
  }
  raft::Entry give(raft::EntryType type, std::string data) {
    const raft::Entry entry = leader.next_entry(type, std::move(data));
    EXPECT_TRUE(leader.apply(entry));
    return entry;
  }

  std::vector<raft::Entry> behind;  // the snapshot, and in the db that comes with it
};

TEST_F(SnapshotOfAKilledLeader, PassesOverWhatTheDbHasAndTellsRaftOfItsMembers) {
  auto follower = make_follower();
  const auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed) << describe(installed.error());
  StateMachine& machine = follower->machine();
  EXPECT_EQ(machine.log_position(), metadata);
  EXPECT_TRUE(machine.is_ahead_of_log());
  EXPECT_EQ(read_value(machine.publish(), "k"), "further");

  const Revision revision = machine.store().revision();
  std::vector<raft::ConfChange> changes;
  for (const raft::Entry& entry : behind) {
    const auto applied = machine.apply(entry, {.wants_reply = true, .now_ns = 0});
    ASSERT_TRUE(applied) << describe(applied.error());
    EXPECT_FALSE(applied->reply);
    if (applied->conf_change) changes.push_back(applied->conf_change->change);
  }
  ASSERT_EQ(changes.size(), 2u);
  EXPECT_EQ(changes[0].node_id, MemberId(2));
  EXPECT_FALSE(machine.is_ahead_of_log());
  EXPECT_EQ(machine.conf_state(), leader.machine().conf_state());
  EXPECT_EQ(machine.store().revision(), revision);
  EXPECT_FALSE(machine.needs_flush());

  const raft::Entry next = put_entry("k", "new");
  ASSERT_TRUE(machine.apply(next, {}));
  EXPECT_EQ(read_value(machine.publish(), "k"), "new");
}

// The next leader's snapshot lies between the first and the db that came with it.
TEST_F(SnapshotOfAKilledLeader, KeepsItsStateWhenAnOlderOneComes) {
  auto follower = make_follower();
  ASSERT_TRUE(install(follower->machine(), input(follower->disk())));
  StateMachine& machine = follower->machine();
  const LogIndex state = machine.applied();
  metadata.index = kSnapshotIndex.next();
  install_state(machine, nullptr, metadata, base::null_logger());
  EXPECT_EQ(machine.applied(), state);
  EXPECT_EQ(machine.log_position().index, kSnapshotIndex.next());
  EXPECT_EQ(read_value(machine.publish(), "k"), "further");
  EXPECT_TRUE(machine.apply(behind[1], {}));
}

TEST_F(SnapshotOfAKilledLeader, ACrashAtAnyStepOfItsInstallationEndsInItsState) {
  for (std::uint64_t step = 1; step < 100; ++step) {
    auto follower = make_follower();
    follower->disk().lose_power_at(follower->disk().operations() + step);
    const bool finished = install(follower->machine(), input(follower->disk())).has_value();
    metadata.conf_state = leader.machine().conf_state();  // of the db, which boot() asks alone
    base::every_crash(follower->disk(), 50, [&](base::CrashFs& disk) {
      EXPECT_EQ(boot(disk, kSnapshotIndex).value_or(Buckets()), expected) << "step " << step;
    });
    if (finished) return;
  }
  FAIL() << "an installation takes too many steps";
}

// A member of 3.5.5 that got its state as a snapshot went on with the users it had before, and its keys began to differ.
TEST_F(SnapshotTest, UsersAndPermissionsAreThoseOfTheInstalledState) {
  const auto user = [](std::string_view name) {
    return auth::encode(auth::UserAddRequest{name, "", auth::UserOptions(), ""});
  };
  const std::string both_root = std::string("\x0a\x04root\x12\x04root");
  auto follower = make_follower();
  ASSERT_TRUE(follower->request(RequestKind::kAuthUserAdd, user("gone")));
  ASSERT_TRUE(leader.request(RequestKind::kAuthUserAdd, user("root")));
  ASSERT_TRUE(leader.request(RequestKind::kAuthUserGrantRole, both_root));
  ASSERT_TRUE(leader.request(RequestKind::kAuthEnable, ""));
  metadata.index = leader.machine().applied();
  expected = leader.buckets();
  auto file = follower->disk().open(received_db_path(kFolder, metadata.index), base::OpenMode::kCreateTruncate);
  ASSERT_TRUE(file && (*file)->pwrite(0, stream_of(leader.db().begin_read())) && (*file)->sync());

  const auto installed = install(follower->machine(), input(follower->disk()));
  ASSERT_TRUE(installed) << describe(installed.error());
  const auth::View& view = *follower->machine().auth_view();
  EXPECT_TRUE(view.enabled());
  EXPECT_EQ(view.revision(), leader.machine().auth_view()->revision());
  EXPECT_EQ(view.find_user("gone"), nullptr);
  EXPECT_TRUE(view.check_admin({"root", 1}));
  EXPECT_EQ(read_buckets(installed->db->begin_read()), expected);
  const auto events = follower->machine().take_token_events();
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(std::get<auth::UserTokensRevoked>(events[0]).user, "gone");
}

TEST_F(SnapshotTest, OneOfThePastIsABrokenInvariant) {
  auto follower = make_follower();
  metadata.index = follower->machine().applied();
  auto state = follower->machine().load(leader.db().begin_read());
  ASSERT_TRUE(state);
  EXPECT_DEATH(install_state(follower->machine(), std::move(*state), metadata, base::null_logger()),
               "state->applied > machine.applied\\(\\)|metadata.index > before");
}

TEST_F(SnapshotTest, OnlyReceivedDbsOfThePastAreRemoved) {
  auto follower = make_follower();
  for (const char* name : {"000000000000001f.snap.db", "00000000000000ff.snap.db", "1f.snap.db", "x00000000000001f.snap.db"}) {
    ASSERT_TRUE(follower->disk().open(base::join_path(kFolder, name), base::OpenMode::kCreate));
  }
  ASSERT_TRUE(remove_received_dbs_below(follower->disk(), kFolder, kSnapshotIndex));
  const std::vector<std::string> left = {"0000000000000028.snap.db", "00000000000000ff.snap.db", "1f.snap.db", "db",
                                         "x00000000000001f.snap.db"};
  EXPECT_EQ(*follower->disk().list(kFolder), left);
}

// Before the WAL's record of the snapshot is durable the old db counts, after it the new one: wherever the power goes.
TEST_F(SnapshotTest, ACrashAtAnyStepEndsInTheStateThatTheWalNames) {
  int crashes = 0;
  for (std::uint64_t step = 1; step < 100; ++step) {
    auto follower = make_follower();
    follower->disk().lose_power_at(follower->disk().operations() + step);
    const bool finished = install(follower->machine(), input(follower->disk())).has_value();
    base::every_crash(follower->disk(), 50, [&](base::CrashFs& disk) {
      ++crashes;
      const auto buckets = boot(disk, kSnapshotIndex);
      ASSERT_TRUE(buckets) << "step " << step << ": " << describe(buckets.error());
      EXPECT_EQ(*buckets, expected) << "step " << step;
      // A second start finds the same.
      EXPECT_EQ(boot(disk, kSnapshotIndex).value_or(Buckets()), expected);
    });
    if (finished) break;
  }
  EXPECT_GT(crashes, 3);
}

// The start itself may be cut short as well.
TEST_F(SnapshotTest, ACrashWhileTheStartCompletesTheInstallationIsMadeGoodByTheNext) {
  for (std::uint64_t step = 1; step < 100; ++step) {
    auto follower = make_follower();
    follower->close();
    follower->disk().lose_power_at(follower->disk().operations() + step);
    const bool finished = boot(follower->disk(), kSnapshotIndex).has_value();
    base::every_crash(follower->disk(), 50, [&](base::CrashFs& disk) {
      EXPECT_EQ(boot(disk, kSnapshotIndex).value_or(Buckets()), expected) << "step " << step;
    });
    if (finished) return;
  }
  FAIL() << "a start takes too many steps";
}

TEST_F(SnapshotTest, WithoutTheRecordInTheWalTheOldDbStays) {
  auto follower = make_follower();
  follower->close();
  const auto installed = finish_interrupted_install(follower->disk(), base::null_logger(), kFolder,
                                                    LogIndex(0), small_db(), rename_to_db);
  ASSERT_TRUE(installed);
  EXPECT_FALSE(*installed);
  EXPECT_EQ(boot(follower->disk(), LogIndex(3)).value_or(Buckets()), old_buckets);
}

TEST_F(SnapshotTest, SaysWhatToDoIfTheReceivedDbIsMissing) {
  auto follower = make_follower();
  follower->close();
  ASSERT_TRUE(follower->disk().remove(received_db_path(kFolder, kSnapshotIndex)));
  const auto installed = finish_interrupted_install(follower->disk(), base::null_logger(), kFolder,
                                                    kSnapshotIndex, small_db(), rename_to_db);
  ASSERT_FALSE(installed);
  EXPECT_EQ(installed.error().code, Errc::kNotExist);
  const std::string text = describe(installed.error());
  const std::string etcds_text =
      "failed to find database snapshot file (snap: snapshot file doesn't exist)";
  EXPECT_TRUE(text.starts_with(etcds_text)) << text;
  EXPECT_NE(text.find("put back the database that belongs to the WAL"), std::string::npos) << text;
  EXPECT_EQ(boot(follower->disk(), LogIndex(0)).value_or(Buckets()), old_buckets);
}

TEST(SnapshotPaths, AreThoseOfEtcd) {
  EXPECT_EQ(db_path("/d/member/snap"), "/d/member/snap/db");
  EXPECT_EQ(received_db_path("/s", LogIndex(0x1f)), "/s/000000000000001f.snap.db");
}

}  // namespace
}  // namespace etcd::apply
