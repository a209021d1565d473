#include "policy/repair/new_db.h"

#include <gtest/gtest.h>

#include "apply/digest.h"
#include "node/containment.h"
#include "policy/repair/log_replay.h"
#include "policy/testing/scripted_member.h"
#include "raft/codec.h"

namespace etcd::policy {
namespace {

class NewDbTest : public ::testing::Test, protected testing::ScriptedMember {
 protected:
  NewDbTest() { save_snapshot(0); }

  // Writes a database that has the member's entries, but its last entry in `term`.
  void write_db(const std::string& path, LogIndex last, Term term) {
    std::vector<raft::Entry> applied = entries;
    applied.resize(last.value);
    applied.back().term = term;
    ASSERT_TRUE(datadir::write_atomically(disk, path, db_after(applied)));
  }

  // Commits a put with a key of this size.
  void append_put(std::size_t key_bytes) {
    const LogIndex index = entries.back().index.next();
    const std::vector<raft::Entry> put = {put_at(index, std::string(key_bytes, 'k'))};
    const raft::HardState state{.term = Term(2), .vote = MemberId(0), .commit = index};
    ASSERT_TRUE(MemberLog::read(disk, start).value().opened.wal->save(state, raft::Entries(put)));
    entries.push_back(put.front());
  }

  void snapshot_last_entry() {
    MemberLog log = MemberLog::read(disk, start).value();
    log.snapshot.index = entries.back().index;
    ASSERT_TRUE(log.opened.wal->save_snapshot(log.snapshot));
  }

  std::mutex wal_mutex_;
};

TEST_F(NewDbTest, CatchesUpWithTheSnapshotOnlyInTheSameHistory) {
  write_db(paths.new_db(), LogIndex(4), Term(2));
  EXPECT_EQ(catch_up_new_db(site(), wal_mutex_).value(), LogIndex(6));
  write_db(paths.new_db(), LogIndex(4), Term(3));
  EXPECT_FALSE(catch_up_new_db(site(), wal_mutex_));
  EXPECT_FALSE(disk.exists(paths.new_db()));
}

TEST_F(NewDbTest, DoesNotContinueADamagedDb) {
  entries[3] = put_at(LogIndex(4), "sound");
  write_db("/db", LogIndex(4), Term(2));
  disk.corrupt("/db", disk.contents("/db").find("sound"), "wrong");
  const std::string before = disk.contents("/db");
  EXPECT_FALSE(roll_forward(disk, "/db", wal::read_contents(disk, paths.wal, 6).value(), start));
  EXPECT_TRUE(disk.contents("/db") == before);
}

TEST_F(NewDbTest, DoesNotMistakeAForcedRemovalForTheEntryOfTheDb) {
  write_db("/db", LogIndex(4), Term(2));
  wal::LogContents log = wal::read_contents(disk, paths.wal, 6).value();
  std::string removal;
  raft::encode({.type = raft::ConfChangeType::kRemoveNode,
                .node_id = peers["http://b"].member,
                .context = {}},
               removal);
  log.entries.at(3).type = raft::EntryType::kConfChange;
  log.entries.at(3).data = base::SharedBytes(removal);
  EXPECT_FALSE(roll_forward(disk, "/db", log, start));
  entries = log.entries;
  write_db("/db", LogIndex(4), Term(2));
  EXPECT_EQ(roll_forward(disk, "/db", log, start).value(), LogIndex(6));
}

TEST_F(NewDbTest, ReplaysTheLogOnlyOntoAnOutdatedDbOfItsHistory) {
  const auto replays = [&](LogIndex last, Term term) {
    write_db("/old", last, term);
    EXPECT_TRUE(datadir::write_atomically(disk, "/new", "left by an earlier attempt"));
    const auto replayed = replay_log(disk, start, {paths.wal, "/old", "/new", wal_mutex_});
    EXPECT_EQ(disk.exists("/new"), replayed.has_value());
    return replayed.has_value();
  };
  EXPECT_TRUE(replays(LogIndex(4), Term(2)));
  EXPECT_FALSE(replays(LogIndex(4), Term(3)));
  EXPECT_FALSE(replays(LogIndex(7), Term(2)));
}

TEST_F(NewDbTest, DoesNotBlameTheNewDbForAWalThatCannotBeOpened) {
  write_db(paths.new_db(), LogIndex(7), Term(2));
  fail_calls(base::FileCall::kOpen, paths.wal);
  const auto index = catch_up_new_db(site(), wal_mutex_);
  ASSERT_FALSE(index);
  EXPECT_EQ(index.error().code, Errc::kIo);
  EXPECT_FALSE(disk.exists(paths.new_db()));
}

TEST_F(NewDbTest, ReplaysALogThatNeedsSeveralFlushes) {
  for (std::size_t put = 0; put < 3; ++put) append_put((5U << 20) + put);
  snapshot_last_entry();
  const auto replayed = replay_log(disk, start, {paths.wal, "", "/new", wal_mutex_});
  ASSERT_TRUE(replayed) << describe(replayed.error());
  write_db("/expected", entries.back().index, Term(2));
  for (const char* path : {"/new", "/expected"}) {
    const node::SoundDb db = node::SoundDb::open(disk, path, start.db).value();
    EXPECT_EQ(db.machine->applied(), LogIndex(10)) << path;
    EXPECT_EQ(apply::digest_of(*db.machine), replayed->digest) << path;
  }
}

class PurgedWalTest : public NewDbTest {
 protected:
  PurgedWalTest() {
    append_put(100'000);  // This fills the first segment.
    append_put(1);
  }

  void expect_no_replay(const std::string& old_db, const std::string& reason) {
    ASSERT_TRUE(disk.remove(base::join_path(paths.wal, wal::SegmentName{}.text())));
    const auto replayed = replay_log(disk, start, {paths.wal, old_db, "/new", wal_mutex_});
    ASSERT_FALSE(replayed);
    EXPECT_EQ(replayed.error().code, Errc::kNotExist);
    EXPECT_EQ(replayed.error().detail, reason);
    EXPECT_FALSE(disk.exists("/new"));
  }
};

TEST_F(PurgedWalTest, RefusesAReplayWithoutASnapshot) {
  expect_no_replay("", "the WAL does not have all changes after index 0");
}

TEST_F(PurgedWalTest, RefusesADbThatIsOlderThanEachSnapshot) {
  snapshot_last_entry();
  write_db("/old", LogIndex(4), Term(2));
  expect_no_replay("/old", "the WAL does not have all changes after index 4");
}

}  // namespace
}  // namespace etcd::policy
