#include "datadir/stored_state.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <ranges>

#include "apply/bootstrap.h"
#include "apply/testing/encode.h"
#include "base/testing/crash_fs.h"
#include "bolt/read_file.h"
#include "datadir/paths.h"
#include "raft/codec.h"
#include "wal/snap_file.h"
#include "wal/testing/go_log.h"
#include "wal/wal.h"

namespace etcd::datadir {
namespace {

using Until = StoredState::Until;

cluster::Member numbered_member(std::uint64_t id) {
  return {.id = MemberId(id), .peer_urls = {"http://m" + std::to_string(id)}};
}

raft::Entry put_entry(std::uint64_t index, std::uint64_t term = 2) {
  const std::string key = "key" + std::to_string(index);
  apply::PutRequest put;
  put.key = key;
  std::string data =
      apply::encode_internal(index, apply::RequestKind::kPut, apply::testing::encode(put));
  return {.term = Term(term), .index = LogIndex(index), .data = base::SharedBytes(std::move(data))};
}

raft::Entry change_entry(std::uint64_t index, raft::ConfChangeType type, std::uint64_t id) {
  std::string data;
  raft::encode({.type = type,
                .node_id = MemberId(id),
                .context = base::SharedBytes(cluster::member_json(numbered_member(id)))},
               data);
  return {.term = Term(2),
          .index = LogIndex(index),
          .type = raft::EntryType::kConfChange,
          .data = base::SharedBytes(std::move(data))};
}

// The entries 1 and 2 add these members, and the entries 3 to 8 put a key each.
std::vector<raft::Entry> history_of(std::uint64_t first_id, std::uint64_t second_id) {
  auto entries = apply::bootstrap_entries({numbered_member(first_id), numbered_member(second_id)});
  for (std::uint64_t index = 3; index <= 8; ++index) entries.push_back(put_entry(index));
  return entries;
}

// The directory of member 1. As it is, the database has the entries up to 4, and so revision 3. The
// WAL has those up to 8, and knows that those up to 6 are committed.
struct MemberDirectory {
  void write_db() {
    CHECK(disk.make_directories(paths.snap).has_value());
    const auto db = bolt::Db::open(disk, paths.db, db_options).value();
    const auto machine = apply::StateMachine::open(db->begin_read(), {}).value();
    for (const raft::Entry& entry : in_db | std::views::take(applied))
      CHECK(machine->apply(entry, {}).has_value());
    machine->set_storage_version(storage);
    apply::Flush flush = machine->take_flush();
    if (is_restored) std::tie(flush.index, flush.term) = std::pair(LogIndex(2), Term(1));
    if (!has_term) flush.term = Term(0);
    bolt::WriteTx tx = db->begin_write().value();
    CHECK(flush.write_to(tx) && tx.commit());
  }

  void write_wal() {
    const raft::HardState state{.term = Term(9), .vote = {}, .commit = LogIndex(commit)};
    if (is_of_go) {
      const wal::Snapshot begin = snapshot.value_or(wal::Snapshot());
      std::erase_if(in_wal, [&](const raft::Entry& entry) { return entry.index <= begin.index; });
      return wal::GoLog{ids, begin, in_wal, state}.replace(disk, paths.wal);
    }
    const auto log = wal::Wal::create(disk, paths.wal, ids, {.segment_bytes = 65536},
                                      {state, raft::Entries(in_wal)})
                         .value();
    if (snapshot) CHECK(log->save_snapshot(*snapshot).has_value());
    CHECK(log->sync().has_value());
  }

  void write() {
    write_db();
    write_wal();
    damage();
  }

  StoredState open() { return StoredState::open(bolt::read_file(disk, paths.db).value()).value(); }

  void end_wal_at(std::uint64_t last) {
    in_wal.resize(last);
    commit = std::min(commit, last);
  }
  void replace_wal_from(std::uint64_t first) {
    for (raft::Entry& entry : in_wal | std::views::drop(first - 1)) entry.term = Term(3);
  }
  void take_snapshot(std::uint64_t index, std::uint64_t db_index = 0) {
    snapshot = {.index = LogIndex(index),
                .term = in_wal.at(index - 1).term,
                .db_index = LogIndex(db_index)};
    snapshot->conf_state.voters = {MemberId(1), MemberId(2)};
  }
  void damage_entry(const std::string& text) {
    const std::string path = base::join_path(paths.wal, wal::SegmentName{}.text());
    disk.corrupt(path, disk.contents(path).find(text), "K");
  }

  base::CrashFs disk;
  const Paths paths{"/d"};
  const bolt::Options db_options{.map_bytes = 64 << 20, .growth_bytes = 64 << 10};

  std::vector<raft::Entry> in_db = history_of(1, 2);
  std::size_t applied = 4;
  cluster::Version storage{.major = 3, .minor = 7, .patch = 0};
  bool has_term = true;
  bool is_restored = false;

  wal::Metadata ids{MemberId(1), ClusterId(1)};
  std::vector<raft::Entry> in_wal = history_of(1, 2);
  std::uint64_t commit = 6;
  std::optional<wal::Snapshot> snapshot;
  bool is_of_go = false;

  std::function<void()> damage = [] {};
};

struct DirectoryCase {
  const char* name;
  void (*change)(MemberDirectory& d);
  const char* outcome;  // The revisions of the database, kCommitted and kEnd; or the refusal.
};

constexpr const char* kLacksEntry = "the WAL lacks the last entry that the database has applied";
constexpr const char* kEndsBefore = "the database ends before the WAL begins";
constexpr const char* kIsStranger = "the database does not know the WAL's member 3";
constexpr const char* kIsBeforeRestore = "the WAL is from before the restore of the database";

// clang-format off
constexpr std::array kDirectoryCases = std::to_array<DirectoryCase>({
    {"sound", [](auto&) {}, "3 5 7"},
    {"empty database", [](auto& d) { d.applied = 0; }, "1 5 7"},
    {"database after the commit index", [](auto& d) { d.applied = 7; }, "6 6 7"},
    {"database at the snapshot", [](auto& d) { d.take_snapshot(4); }, "3 5 7"},
    {"database before the snapshot", [](auto& d) { d.take_snapshot(6); }, "3 5 7"},
    {"etcd 3.4", [](auto& d) { d.has_term = false; d.is_of_go = true; }, "3 5 7"},

    {"missing WAL", [](auto& d) { d.damage = [&d] { (void)d.disk.remove_all(d.paths.wal); }; },
     "wal: file not found"},
    {"damaged entry", [](auto& d) { d.damage = [&d] { d.damage_entry("key5"); }; }, "damaged"},
    {"gap", [](auto& d) { d.is_of_go = true; d.take_snapshot(6); }, kEndsBefore},
    {"gap in etcd 3.4", [](auto& d) { d.has_term = false; d.is_of_go = true; d.take_snapshot(6); },
     kEndsBefore},

    {"WAL without its end", [](auto& d) { d.end_wal_at(3); }, kLacksEntry},
    {"Go's WAL after a power loss", [](auto& d) { d.end_wal_at(3); d.is_of_go = true; }, "3 3 3"},
    {"received database", [](auto& d) { d.end_wal_at(3); d.take_snapshot(3, 4); }, "3 3 3"},
    {"database beyond the received one",
     [](auto& d) { d.applied = 5; d.end_wal_at(3); d.take_snapshot(3, 4); }, kLacksEntry},
    {"void entries beside a received database",
     [](auto& d) { d.commit = 3; d.replace_wal_from(4); d.take_snapshot(3, 4); }, "3 3 3"},

    {"other term", [](auto& d) { d.replace_wal_from(4); }, kLacksEntry},
    {"other term, uncommitted", [](auto& d) { d.commit = 3; d.replace_wal_from(4); }, kLacksEntry},
    {"other term in Go's WAL", [](auto& d) { d.is_of_go = true; d.replace_wal_from(4); },
     kLacksEntry},
    {"other term at the snapshot", [](auto& d) { d.replace_wal_from(4); d.take_snapshot(4); },
     kLacksEntry},

    {"other cluster", [](auto& d) { d.ids.member = MemberId(3); d.in_wal = history_of(3, 4); },
     kIsStranger},
    {"other cluster beside etcd 3.4",
     [](auto& d) { d.has_term = false; d.ids.member = MemberId(3); d.in_wal = history_of(3, 4); },
     kIsStranger},
    {"other cluster in the snapshot",
     [](auto& d) {
       d.ids.member = MemberId(3);
       d.in_wal = history_of(3, 4);
       d.take_snapshot(3);
       d.snapshot->conf_state.voters = {MemberId(3), MemberId(4)};
     },
     kIsStranger},
    {"other cluster's short WAL",
     [](auto& d) {
       d.is_of_go = true;
       d.ids.member = MemberId(3);
       d.in_wal = history_of(3, 4);
       d.end_wal_at(3);
     },
     kIsStranger},
    {"member that joins later", [](auto& d) { d.ids.member = MemberId(3); }, "3 5 7"},

    {"--force-new-cluster",
     [](auto& d) { d.in_wal[3] = change_entry(4, raft::ConfChangeType::kRemoveNode, 2); },
     "--force-new-cluster"},
    {"applied removal",
     [](auto& d) {
       d.in_db[3] = d.in_wal[3] = change_entry(4, raft::ConfChangeType::kRemoveNode, 2);
     },
     "2 4 6"},

    {"restored", [](auto& d) { d.is_restored = true; d.take_snapshot(2); }, "3 7 9"},
    {"WAL from before the restore", [](auto& d) { d.is_restored = true; }, kIsBeforeRestore},
    {"WAL from before the restore, with a snapshot",
     [](auto& d) { d.is_restored = true; d.take_snapshot(6); }, kIsBeforeRestore},
    {"empty database after a restore", [](auto& d) { d.applied = 0; d.take_snapshot(2); },
     kEndsBefore},
});
// clang-format on

// Returns what DirectoryCase::outcome describes. A refused WAL must add nothing.
std::string outcome_of(StoredState& state, const Status& taken) {
  const Revision stored = state.machine().store().revision();
  std::string revisions = std::to_string(stored.value);
  for (const Until until : {Until::kCommitted, Until::kEnd}) {
    EXPECT_TRUE(state.replay(until));
    revisions += " " + std::to_string(state.machine().store().revision().value);
  }
  if (taken) return revisions;
  EXPECT_EQ(state.machine().store().revision(), stored);
  return describe(taken.error());
}

// The verdict does not depend on how far back a caller has read the WAL.
TEST(StoredState, JudgesEachDirectoryAsItsRowSays) {
  for (const DirectoryCase& one : kDirectoryCases) {
    SCOPED_TRACE(one.name);
    MemberDirectory d;
    one.change(d);
    d.write();
    const std::string outcome = [&] {
      StoredState state = d.open();
      return outcome_of(state, state.read_wal(d.disk, d.paths.wal, d.paths.snap));
    }();
    EXPECT_TRUE(outcome.contains(one.outcome)) << outcome;
    const auto whole = wal::read_contents(d.disk, d.paths.wal, 100);
    if (!whole) continue;
    StoredState state = d.open();
    EXPECT_EQ(outcome_of(state, state.take_wal(*whole)), outcome);
  }
}

TEST(StoredState, WritesOnlyTheEntriesThatItWasAskedFor) {
  MemberDirectory d;
  d.take_snapshot(5);
  d.write();
  for (const auto& [until, index] : {std::pair(Until::kSnapshot, 5), std::pair(Until::kEnd, 8)}) {
    {
      const auto db = bolt::Db::open(d.disk, d.paths.db, d.db_options).value();
      StoredState state = StoredState::open(db->begin_read()).value();
      ASSERT_TRUE(state.read_wal(d.disk, d.paths.wal, d.paths.snap));
      ASSERT_TRUE(state.replay(until, db.get()));
    }
    EXPECT_EQ(d.open().machine().store().revision(), Revision(index - 1));
  }
}

TEST(StoredState, LimitsLearnersOnlyAsAServerSays) {
  MemberDirectory d;
  d.in_wal[4] = change_entry(5, raft::ConfChangeType::kAddLearnerNode, 3);
  d.in_wal[5] = change_entry(6, raft::ConfChangeType::kAddLearnerNode, 4);
  d.write();
  const auto learners = [&](StoredState state) {
    EXPECT_TRUE(state.read_wal(d.disk, d.paths.wal, d.paths.snap) && state.replay(Until::kEnd));
    return state.machine().cluster().membership().learners().size();
  };
  EXPECT_EQ(learners(d.open()), 2U);
  const bolt::ReadTx db = bolt::read_file(d.disk, d.paths.db).value();
  EXPECT_EQ(learners(StoredState::open(db, {.max_learners = 1}).value()), 1U);
}

TEST(StoredState, TakesTheMembersOfEtcd35FromItsV2Store) {
  const auto members = [](std::int64_t minor, const std::vector<cluster::Member>& in_store) {
    MemberDirectory d;
    d.storage.minor = minor;
    d.take_snapshot(3);
    d.write();
    cluster::View view;
    view.members = in_store;
    EXPECT_TRUE(wal::write_snap_file(
        d.disk, d.paths.snap,
        {base::SharedBytes(cluster::v2_store_json(view)), {{}, LogIndex(3), Term(2)}}));
    StoredState state = d.open();
    EXPECT_EQ(outcome_of(state, state.read_wal(d.disk, d.paths.wal, d.paths.snap)), "3 5 7");
    return state.machine().cluster_view()->members.size();
  };
  EXPECT_EQ(members(5, {numbered_member(1)}), 1U);
  EXPECT_EQ(members(5, {}), 2U);
  EXPECT_EQ(members(7, {numbered_member(1)}), 2U);
}

}  // namespace
}  // namespace etcd::datadir
