#include "policy/repair/new_db.h"

#include <gtest/gtest.h>

#include "policy/repair/log_replay.h"
#include "policy/repair/roll_forward.h"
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

}  // namespace
}  // namespace etcd::policy
