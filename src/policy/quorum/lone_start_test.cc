#include "policy/quorum/lone_start.h"

#include <gtest/gtest.h>

#include "apply/testing/encode.h"
#include "bolt/read_file.h"
#include "datadir/kept_files.h"
#include "node/testing/single_node.h"
#include "policy/quorum/quorum_assessment.h"
#include "raft/codec.h"

namespace etcd::policy {
namespace lone_start_test {

using std::chrono::minutes;
using Step = RecoveryOrder::Step;

// A recovery takes this revision from the ManualClock.
constexpr Revision kClockRevision(6'108'160'000'000);

// A follower of three members. It has four puts, and knows that the first is committed.
class Follower {
 public:
  Follower() {
    options.data_folder = "/m";
    options.name = "a";
    options.initial_cluster = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}, {"c", {"http://c:1"}}};
    options.db.map_bytes = 64 << 20;
    options.db.growth_bytes = options.wal.segment_bytes = 64 << 10;
    const node::Recovery first = node::recover(disk, options, base::null_logger()).value();
    std::vector<raft::Entry> puts;
    for (std::uint64_t index = 4; index <= 7; ++index) {
      apply::PutRequest put;
      put.key = "key";
      const auto request =
          apply::encode_internal(index, apply::RequestKind::kPut, apply::testing::encode(put));
      puts.push_back(
          {.term = Term(2), .index = LogIndex(index), .data = base::SharedBytes(request)});
    }
    const raft::HardState state{.term = Term(2), .vote = MemberId(0), .commit = LogIndex(4)};
    EXPECT_TRUE(first.wal->save(state, raft::Entries(puts)));
    disk.sync_all();
  }

  WallTime now() { return WallTime(clock.wall_ns() / 1'000'000); }
  void advance(std::chrono::nanoseconds time) { clock.now_ns += time.count(); }

  // Returns what the command orders and the server confirms.
  RecoveryOrder confirmed_order() {
    const wal::LogContents log = wal::read_contents(disk, "/m/member/wal", kMaxApplyLag).value();
    const Survivors survivors =
        describe_stopped_member(bolt::read_file(disk, "/m/member/snap/db").value(), log).value();
    EXPECT_EQ(survivors.revision, Revision(survivors.own()->is_removed ? 4 : 2));
    RecoveryOrder order = order_for(survivors, assess(survivors, log).value(), now());
    EXPECT_TRUE(order.may_lose_writes);
    order.step = Step::kConfirmed;
    order.confirmed = now();
    order.highest_term = Term(5);
    return order;
  }

  // The last put gives way to the member's removal, which the db has applied.
  void remove_from_cluster() {
    node::Recovery own = node::recover(disk, options, base::null_logger()).value();
    std::string data;
    raft::encode(
        {.type = raft::ConfChangeType::kRemoveNode, .node_id = own.member_id, .context = {}}, data);
    const std::vector<raft::Entry> removal = {{.term = Term(2),
                                               .index = LogIndex(7),
                                               .type = raft::EntryType::kConfChange,
                                               .data = base::SharedBytes(std::move(data))}};
    const raft::HardState state{.term = Term(2), .vote = MemberId(0), .commit = LogIndex(7)};
    ASSERT_TRUE(own.wal->save(state, raft::Entries(removal)));
    own.raft.entries.back() = removal.front();
    for (const raft::Entry& entry : own.raft.entries) ASSERT_TRUE(own.machine->apply(entry, {}));
    bolt::WriteTx tx = own.db->begin_write().value();
    ASSERT_TRUE(own.machine->take_flush().write_to(tx) && tx.commit());
    disk.sync_all();
  }

  std::vector<raft::Entry> own_entries() {
    return node::recover(disk, options, base::null_logger()).value().raft.entries;
  }

  // Returns the log up to index 6, and then a put that this member lacks.
  std::vector<raft::Entry> entries_of_later_leader() {
    std::vector<raft::Entry> entries = own_entries();
    entries.back().term = Term(3);
    apply::PutRequest put;
    put.key = "archived";
    const auto request =
        apply::encode_internal(9, apply::RequestKind::kPut, apply::testing::encode(put));
    entries.back().data = base::SharedBytes(request);
    return entries;
  }

  void write_archived_db(const std::vector<raft::Entry>& entries) {
    const auto db = bolt::Db::open(disk, files.archived_db_path(), options.db).value();
    const auto machine = apply::StateMachine::open(db->begin_read(), {}).value();
    for (const raft::Entry& entry : entries) ASSERT_TRUE(machine->apply(entry, {}));
    bolt::WriteTx tx = db->begin_write().value();
    ASSERT_TRUE(machine->take_flush().write_to(tx) && tx.commit());
    disk.sync_all();
  }

  Result<node::Recovery> start() {
    return recover_and_obey_order(disk, options, repair, clock, base::null_logger());
  }
  Step step() const { return files.read_order().value().step; }

  base::CrashFs disk;
  const RecoveryFiles files{disk, "/m"};
  node::testing::ManualClock clock;
  node::StartOptions options;
  RepairOptions repair{.peer_urls = {"http://a:1"}};
};

bool is_alone(const node::Recovery& recovery) {
  return recovery.raft.conf_state.voters == std::vector{recovery.member_id};
}

void expect_unchanged(const node::Recovery& recovery) {
  EXPECT_FALSE(is_alone(recovery));
  EXPECT_EQ(recovery.raft.entries.size(), 7U);
  EXPECT_EQ(recovery.raft.hard_state.term, Term(2));
  EXPECT_EQ(recovery.machine->applied(), LogIndex(0));
}

void expect_recovered(const node::Recovery& recovery, bool has_bumped) {
  EXPECT_TRUE(is_alone(recovery));
  EXPECT_EQ(recovery.machine->cluster_view()->removed.size(), 2U);
  EXPECT_EQ(recovery.raft.hard_state.term, Term(6));
  EXPECT_EQ(recovery.raft.hard_state.commit, LogIndex(9));
  EXPECT_EQ(recovery.snapshot_index, LogIndex(9));
  mvcc::Store& store = recovery.machine->store();
  EXPECT_EQ(store.revision(), has_bumped ? kClockRevision : Revision(5));
  EXPECT_EQ(store.compact_revision(), has_bumped ? kClockRevision : Revision(-1));
  EXPECT_EQ(store.begin().state("key").value().version, 4);
}

TEST(LoneStart, CommitsTheWholeLogAndBumpsOnlyIfWritesMayBeLost) {
  for (const bool may_lose_writes : {false, true}) {
    Follower member;
    RecoveryOrder order = member.confirmed_order();
    order.may_lose_writes = may_lose_writes;
    ASSERT_TRUE(member.files.write_order(order));
    for (int starts = 0; starts < 2; ++starts)
      expect_recovered(member.start().value(), may_lose_writes);
    EXPECT_EQ(member.step(), Step::kDone);
    // A replay of the entries before the snapshot would skip the removals and the bump.
    EXPECT_EQ(wal::read_contents(member.disk, "/m/member/wal", 100)->begin.index, LogIndex(9));
  }
}

TEST(LoneStart, GivesALaterRecoveryAHigherRevision) {
  // The second clock has been reset to 1970.
  for (const std::int64_t wall_offset_ns : {0L, -1'700'000'000'000'000'000L}) {
    Revision earlier(5);
    for (const int later_us : {20, 40}) {
      Follower member;
      member.clock.now_ns = wall_offset_ns + later_us * 1000L;
      ASSERT_TRUE(member.files.write_order(member.confirmed_order()));
      const Revision revision = member.start().value().machine->store().revision();
      EXPECT_GT(revision, std::exchange(earlier, revision));
    }
  }
}

TEST(LoneStart, RegistersItsPeerUrlsUnlessTheyAreTheDefault) {
  for (const bool is_default : {false, true}) {
    Follower member;
    member.repair = {.peer_urls = {"http://b:1"}, .has_default_peer_urls = is_default};
    ASSERT_TRUE(member.files.write_order(member.confirmed_order()));
    EXPECT_EQ(member.start().value().machine->cluster_view()->members.at(0).peer_urls.at(0),
              is_default ? "http://a:1" : "http://b:1");
  }
}

TEST(LoneStart, ReadmitsARemovedMemberDespiteAPowerLoss) {
  for (std::uint64_t operation = 1, is_whole = 0; is_whole == 0; ++operation) {
    for (const bool keeps_all : {false, true}) {
      Follower member;
      member.remove_from_cluster();
      ASSERT_TRUE(member.files.write_order(member.confirmed_order()));
      member.disk.lose_power_at(member.disk.operations() + operation);
      is_whole = member.start().has_value() ? 1 : 0;
      member.disk.crash(keeps_all ? base::keep_all() : base::lose_all());
      const node::Recovery recovery = member.start().value();
      EXPECT_TRUE(is_alone(recovery)) << operation;
      const auto view = recovery.machine->cluster_view();
      ASSERT_EQ(view->members.size(), 1U);
      EXPECT_EQ(view->members[0].peer_urls, std::vector<std::string>{"http://a:1"});
      EXPECT_EQ(view->removed.size(), 2U);
      EXPECT_EQ(recovery.machine->store().revision(), kClockRevision);
      EXPECT_EQ(recovery.machine->store().begin().state("key").value().version, 3);
    }
  }
}

TEST(LoneStart, DropsAnOrderThatDoesNotHold) {
  const std::vector<std::function<void(Follower&, RecoveryOrder&)>> accidents = {
      [](Follower& member, RecoveryOrder&) { member.advance(minutes(11)); },
      [](Follower& member, RecoveryOrder&) { member.advance(minutes(-1)); },
      [](Follower&, RecoveryOrder& order) { order.last.index = LogIndex(6); },
      [](Follower&, RecoveryOrder& order) { order.last.term = Term(3); },
      [](Follower&, RecoveryOrder& order) { order.member = MemberId(1); },
      [](Follower&, RecoveryOrder& order) { order.cluster = ClusterId(1); }};
  for (const auto& accident : accidents) {
    Follower member;
    RecoveryOrder order = member.confirmed_order();
    accident(member, order);
    ASSERT_TRUE(member.files.write_order(order));
    expect_unchanged(member.start().value());
    EXPECT_EQ(member.step(), Step::kDropped);
  }
}

TEST(LoneStart, WaitsForAFreshConfirmation) {
  Follower member;
  RecoveryOrder order = member.confirmed_order();
  order.step = Step::kGiven;
  ASSERT_TRUE(member.files.write_order(order));
  expect_unchanged(member.start().value());
  order.step = Step::kConfirmed;
  ASSERT_TRUE(member.files.write_order(order));
  member.advance(minutes(2));
  expect_unchanged(member.start().value());
  EXPECT_EQ(member.step(), Step::kConfirmed);
}

TEST(LoneStart, KeepsItsEntriesThatContinueTheDbOfTheArchive) {
  Follower member;
  RecoveryOrder order = member.confirmed_order();
  order.uses_archived_db = true;
  std::vector<raft::Entry> archived = member.own_entries();
  archived.pop_back();
  member.write_archived_db(archived);
  ASSERT_TRUE(member.files.write_order(order));
  expect_recovered(member.start().value(), true);
}

TEST(LoneStart, DropsAnOrderWhoseArchivedDbIsMissingOrOlder) {
  for (const bool is_missing : {false, true}) {
    Follower member;
    if (!is_missing) member.write_archived_db({member.own_entries().front()});
    member.remove_from_cluster();
    RecoveryOrder order = member.confirmed_order();
    order.uses_archived_db = true;
    ASSERT_TRUE(member.files.write_order(order));
    EXPECT_EQ(member.start().value().machine->store().revision(), Revision(4));
    EXPECT_EQ(member.step(), Step::kDropped);
    EXPECT_FALSE(member.disk.exists(member.files.archived_db_path()));
  }
}

TEST(QuorumAssessment, RefusesAWalThatDoesNotFitTheMember) {
  Follower member;
  member.remove_from_cluster();
  const bolt::ReadTx db = bolt::read_file(member.disk, "/m/member/snap/db").value();
  wal::LogContents log = wal::read_contents(member.disk, "/m/member/wal").value();
  const Survivors survivors = describe_stopped_member(db, log).value();
  ASSERT_TRUE(assess(survivors, log));
  log.entries.back().data = base::SharedBytes(std::string("\xff"));
  EXPECT_FALSE(assess(survivors, log));
  log.entries.back().term = Term(3);
  EXPECT_FALSE(describe_stopped_member(db, log));
  log.entries.pop_back();
  EXPECT_FALSE(describe_stopped_member(db, log));
  EXPECT_FALSE(assess(survivors, log));
}

// Returns the revision of the only db that is kept.
Revision kept_revision(base::FileSystem& disk) {
  const std::vector<std::string> sets =
      datadir::KeptFiles(disk, datadir::Paths("/m")).kept_for_good();
  if (sets.size() != 1) return {};
  const bolt::ReadTx db = bolt::read_file(disk, sets.front() + "/db").value();
  return apply::StateMachine::open(db, {}).value()->store().revision();
}

TEST(LoneStart, KeepsItsDbWithItsWholeLogOnlyIfTheArchiveReplacesIt) {
  for (const bool uses_archived_db : {false, true}) {
    Follower member;
    RecoveryOrder order = member.confirmed_order();
    order.uses_archived_db = uses_archived_db;
    if (uses_archived_db) member.write_archived_db(member.entries_of_later_leader());
    ASSERT_TRUE(member.files.write_order(order) && member.start());
    member.disk.crash(base::lose_all());
    EXPECT_EQ(kept_revision(member.disk), Revision(uses_archived_db ? 5 : 0));
  }
}

// A start after the order's ten minutes completes it if the db has changed, and drops it if not.
template <typename Check>
void lose_power_at_each_step(bool uses_archived_db, const Check& check_recovered) {
  base::Rng rng(1);
  int completed_late = 0;
  for (std::uint64_t operation = 1, is_whole = 0; is_whole == 0; ++operation) {
    for (int way = 0; way < 6; ++way) {
      Follower member;
      RecoveryOrder order = member.confirmed_order();
      order.uses_archived_db = uses_archived_db;
      if (uses_archived_db) member.write_archived_db(member.entries_of_later_leader());
      ASSERT_TRUE(member.files.write_order(order));
      member.disk.lose_power_at(member.disk.operations() + operation);
      is_whole = member.start().has_value() ? 1 : 0;
      member.disk.crash(way < 2   ? base::lose_all()
                        : way < 4 ? base::keep_all()
                                  : base::survive_at_random(rng));
      const bool is_late = way % 2 == 1;
      const bool was_done = member.step() == Step::kDone;
      if (is_late) member.advance(minutes(11));
      const auto recovery = member.start();
      ASSERT_TRUE(recovery) << operation << ": " << describe(recovery.error());
      if (is_late && member.step() == Step::kDropped) {
        expect_unchanged(*recovery);
        EXPECT_FALSE(member.disk.exists(member.files.archived_db_path()));
        continue;
      }
      check_recovered(*recovery);
      EXPECT_EQ(kept_revision(member.disk) != Revision(0), uses_archived_db) << operation;
      completed_late += is_late && !was_done ? 1 : 0;
    }
  }
  EXPECT_GT(completed_late, 0);
}

TEST(LoneStart, SurvivesAPowerLossAtEachStep) {
  lose_power_at_each_step(false,
                          [](const node::Recovery& recovery) { expect_recovered(recovery, true); });
}

TEST(LoneStart, SurvivesAPowerLossAtEachStepWithTheDbOfTheArchive) {
  lose_power_at_each_step(true, [](const node::Recovery& recovery) {
    EXPECT_TRUE(is_alone(recovery));
    EXPECT_EQ(recovery.snapshot_index, recovery.machine->applied());
    mvcc::Store& store = recovery.machine->store();
    EXPECT_GE(store.compact_revision(), kClockRevision);
    EXPECT_EQ(store.begin().state("key").value().version, 3);
    EXPECT_TRUE(store.begin().state("archived"));
  });
}

// The samples of docs/internals/formats.md. Later releases must read them: never change them.
TEST(RecoveryFiles, KeepTheirFormat) {
  constexpr std::string_view kSurvivors =
      R"({"version":1,"cluster":"c1","member":"a","round":7,"lastContactMs":1700000000000,)"
      R"("applied":40,"revision":31,"walDir":"/wal","members":[{"id":"a","name":"etcd-1",)"
      R"("peerURLs":["https://etcd-1:2380"],"isLearner":false,"answer":"log","condition":"sound",)"
      R"("lastTerm":2,"lastIndex":41,"term":3,"leader":"0"}]})";
  constexpr std::string_view kOrder =
      R"({"version":1,"cluster":"c1","member":"a","lastTerm":2,"lastIndex":41,)"
      R"("givenMs":1700000000000,"mayLoseWrites":true,"witnesses":["b"],"step":"begun",)"
      R"("confirmedMs":1700000003000,"highestTerm":3,"newTerm":4,"newIndex":45,)"
      R"("revision":2000000000})";
  const Survivors survivors = parse_survivors(kSurvivors).value();
  EXPECT_EQ(survivors.own()->last, (LastEntry{Term(2), LogIndex(41)}));
  EXPECT_EQ(survivors_json(survivors), kSurvivors);
  const RecoveryOrder order = parse_recovery_order(kOrder).value();
  EXPECT_EQ(order.step, Step::kBegun);
  EXPECT_EQ(recovery_order_json(order), kOrder);
  for (const std::string_view other : {"", "{}", "null", R"({"version":2})"}) {
    EXPECT_FALSE(parse_survivors(other)) << other;
    EXPECT_FALSE(parse_recovery_order(other)) << other;
  }
}

TEST(RecoveryFiles, RecordThatASurvivorHasAWitness) {
  constexpr std::string_view kSurvivors =
      R"({"version":1,"cluster":"c1","member":"a","round":7,"lastContactMs":0,"applied":40,)"
      R"("revision":31,"members":[{"id":"b","name":"etcd-2","peerURLs":["https://etcd-2:2380"],)"
      R"("isLearner":false,"answer":"log","condition":"sound","lastTerm":2,"lastIndex":41,)"
      R"("term":3,"leader":"0","hasWitness":true}]})";
  const Survivors survivors = parse_survivors(kSurvivors).value();
  EXPECT_TRUE(survivors.members.at(0).has_witness);
  EXPECT_EQ(survivors_json(survivors), kSurvivors);
}

TEST(RecoveryFiles, RecordThatASurvivorWasRolledBack) {
  constexpr std::string_view kSurvivors =
      R"({"version":1,"cluster":"c1","member":"a","round":7,"lastContactMs":0,"applied":40,)"
      R"("revision":31,"members":[{"id":"b","name":"etcd-2","peerURLs":["https://etcd-2:2380"],)"
      R"("isLearner":false,"answer":"log","condition":"differs","lastTerm":2,"lastIndex":41,)"
      R"("term":3,"leader":"0","hasWitness":true,"isRolledBack":true}]})";
  const Survivors survivors = parse_survivors(kSurvivors).value();
  EXPECT_TRUE(survivors.members.at(0).is_rolled_back);
  EXPECT_EQ(survivors_json(survivors), kSurvivors);
}

TEST(RecoveryFiles, KeepTheFormatOfTheirOptionalFields) {
  constexpr std::string_view kSurvivors =
      R"({"version":1,"cluster":"c1","member":"a","round":7,"lastContactMs":0,"applied":40,)"
      R"("revision":31,"members":[{"id":"b","name":"etcd-2","peerURLs":["https://etcd-2:2380"],)"
      R"("isLearner":false,"answer":"other-cluster","condition":"sound","lastTerm":0,)"
      R"("lastIndex":0,"term":0,"leader":"0","cause":"a member of cluster c2"}]})";
  constexpr std::string_view kOrder =
      R"({"version":1,"cluster":"c1","member":"a","lastTerm":2,"lastIndex":41,)"
      R"("givenMs":1700000000000,"mayLoseWrites":true,"highestRevision":35,)"
      R"("archiveWriters":["26ee0188"],"archivedIndex":41,"step":"given",)"
      R"("keepsPeerUrls":true,"confirmedMs":0,)"
      R"("highestTerm":0,"newTerm":0,"newIndex":0,"revision":0})";
  EXPECT_EQ(survivors_json(parse_survivors(kSurvivors).value()), kSurvivors);
  EXPECT_EQ(recovery_order_json(parse_recovery_order(kOrder).value()), kOrder);
}

TEST(LoneStart, RefusesToStartWhileItCannotReadTheOrder) {
  Follower member;
  ASSERT_TRUE(member.files.write_order(member.confirmed_order()));
  member.disk.set_fault_rule([path = member.files.order_path()](const base::FileOperation& one) {
    return one.path == path ? std::optional(base::Fault{}) : std::nullopt;
  });
  const auto refused = member.start();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kIo);
  member.disk.set_fault_rule({});
  expect_recovered(member.start().value(), true);
}

}  // namespace lone_start_test
}  // namespace etcd::policy
