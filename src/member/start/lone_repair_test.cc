// These tests repair a single member. The simulator has the repairs that need others.
#include <gtest/gtest.h>

#include "bolt/schema.h"
#include "datadir/kept_files.h"
#include "member/testing/scripted_host.h"
#include "policy/repair/consent.h"

namespace etcd::member {
namespace {

using node::Fault;
using node::testing::SingleNode;
using policy::RepairKind;
using policy::RepairNote;

class LoneRepair : public ::testing::Test {
 protected:
  static constexpr int kKeys = 40;

  void SetUp() override {
    put_keys(disk_, 0, kKeys / 2);
    outdated_ = disk_.contents(db_);
    put_keys(disk_, kKeys / 2, kKeys);
  }

  static void put_keys(base::CrashFs& disk, int first, int end) {
    const auto single = SingleNode::open(disk, {.snapshot_count = 5}).value();
    ASSERT_TRUE(single->wait_ready());
    for (int key = first; key < end; ++key) {
      ASSERT_TRUE(single->put_now("key" + std::to_string(key), "value"));
      single->pass(100'000'000);
    }
  }

  void set_db(const std::string& bytes) {
    ASSERT_TRUE(disk_.open(db_, base::OpenMode::kCreateTruncate).value()->pwrite(0, bytes));
    disk_.sync_all();
  }

  Status repair(base::CrashFs& disk) { return host_.start(disk); }

  static void expect_all_keys(base::CrashFs& disk, int keys = kKeys) {
    const auto single = SingleNode::open(disk, {});
    ASSERT_TRUE(single && (*single)->wait_ready());
    EXPECT_EQ((*single)->revision(), Revision(keys + 1));
    for (int key = 0; key < keys; ++key)
      EXPECT_EQ((*single)->get("key" + std::to_string(key)), "value");
  }

  base::CrashFs disk_;
  testing::ScriptedHost host_;
  node::testing::ManualClock& clock_ = host_.clock;
  node::StartOptions& start_ = host_.intent.node.start;
  policy::RepairOptions& options_ = host_.intent.repair;
  const datadir::Paths paths_ = start_.paths();
  const std::string db_ = paths_.db;
  std::string outdated_;
};

TEST_F(LoneRepair, RebuildsTheDbFromTheLogDespiteAPowerLossAtAnyStep) {
  std::uint64_t first = 0;  // Each kind of damage takes every third step.
  for (const std::string& damaged : {outdated_, std::string(), std::string(20'000, 'x')}) {
    set_db(damaged);
    bool is_repaired = false;
    for (std::uint64_t operations = ++first; !is_repaired; operations += 3) {
      const auto disk = disk_.after_crash(base::keep_all());
      disk->lose_power_at(disk->operations() + operations);
      is_repaired = repair(*disk).has_value();
      base::Rng rng(operations);
      disk->crash(base::survive_at_random(rng));
      ASSERT_TRUE(disk->exists(db_)) << operations;
      ASSERT_TRUE(repair(*disk)) << operations;
      expect_all_keys(*disk);
    }
  }
}

TEST_F(LoneRepair, RemovesADamagedDbAfterAWeekButNeverAnOutdatedOne) {
  datadir::KeptFiles folder(disk_, paths_);
  const std::int64_t first_s = policy::unix_seconds(clock_);
  set_db(outdated_);
  ASSERT_TRUE(repair(disk_));
  clock_.now_ns += 5'000'000'000;
  const std::int64_t second_s = policy::unix_seconds(clock_);
  set_db(std::string(20'000, 'x'));
  ASSERT_TRUE(repair(disk_));
  EXPECT_FALSE(folder.remove_damaged_dbs(second_s).value());
  EXPECT_TRUE(folder.remove_damaged_dbs(second_s + 1).value());
  EXPECT_FALSE(folder.find(second_s));
  EXPECT_EQ(disk_.contents(folder.find(first_s).value() + "/db"), outdated_);
  EXPECT_EQ(folder.kept_for_good(), std::vector{folder.find(first_s).value()});
}

TEST_F(LoneRepair, LetsADamagedDbExpireOnlyIfThePreparedDbIsProven) {
  const std::string sound = disk_.contents(db_);
  set_db(std::string(20'000, 'x'));
  for (const bool is_proven : {false, true}) {
    const auto disk = disk_.after_crash(base::keep_all());
    ASSERT_TRUE(datadir::write_atomically(*disk, paths_.new_db(), sound));
    RepairNote note;
    note.take_ids(datadir::inspect(*disk, paths_, start_.db).ids);
    note.begin(RepairKind::kNewDb, {}, policy::unix_seconds(clock_));
    note.pending->source = "http://peer";
    note.pending->is_proven = is_proven;
    ASSERT_TRUE(write_note(*disk, start_.data_folder, note) && repair(*disk));
    datadir::KeptFiles kept(*disk, paths_);
    EXPECT_EQ(kept.remove_damaged_dbs().value(), is_proven);
    EXPECT_EQ(kept.all_old_dbs().empty(), is_proven);
  }
}

TEST_F(LoneRepair, MovesOnlyItsOwnFilesAside) {
  datadir::KeptFiles folder(disk_, paths_);
  const std::vector<std::string> foreign = {"0000000000000001.txt", "backup.db", "notes.wal"};
  for (const std::string& name : foreign) {
    for (const std::string& where : {paths_.snap, paths_.wal})
      ASSERT_TRUE(disk_.open(base::join_path(where, name), base::OpenMode::kCreateNew));
  }
  ASSERT_TRUE(folder.set_aside(*Repair().permit_for_new_id(), 1));
  EXPECT_EQ(disk_.contents(db_), "");
  ASSERT_TRUE(disk_.remove(db_));
  EXPECT_EQ(disk_.list(paths_.snap).value(), foreign);
  EXPECT_EQ(disk_.list(paths_.wal).value(), foreign);
  EXPECT_FALSE(folder.remove_damaged_dbs().value());
}

// The other member has the same ids, and its entries have the same indexes and terms.
TEST_F(LoneRepair, DoesNotReplayTheLogOntoTheDbOfAnotherHistory) {
  base::CrashFs other;
  put_keys(other, kKeys, kKeys + kKeys / 2);
  const std::string foreign = other.contents(db_);
  set_db(foreign);
  options_.is_lossy = true;
  host_.restore = [](auto&, auto&) { return Status(); };
  const Status repaired = repair(disk_);
  ASSERT_FALSE(repaired);
  EXPECT_NE(repaired.error().detail.find("have different histories"), std::string::npos);
  EXPECT_EQ(disk_.contents(db_), foreign);
}

// Only the digest in the WAL's snapshot shows that the db is the member's own.
TEST_F(LoneRepair, ContinuesItsOutdatedDbThoughTheLogBeginsLater) {
  const std::string wal = "/one.etcd/member/wal";
  const auto begin_segment = [&] {
    const wal::Snapshot newest = wal::newest_snapshot(disk_, wal).value();
    ASSERT_TRUE(wal::Wal::open(disk_, wal, newest, start_.wal).value().wal->begin_segment());
  };
  begin_segment();
  put_keys(disk_, kKeys, kKeys + 20);
  const std::string outdated = disk_.contents(db_);
  put_keys(disk_, kKeys + 20, kKeys + 40);
  ASSERT_TRUE(disk_.remove(base::join_path(wal, wal::SegmentName{}.text())));
  set_db(outdated);
  ASSERT_TRUE(repair(disk_));
  expect_all_keys(disk_, kKeys + 40);
}

TEST_F(LoneRepair, RepairsNothingWhileItIsFenced) {
  RepairNote note;
  note.take_ids(datadir::inspect(disk_, paths_, start_.db).ids);
  note.begin(RepairKind::kNewDb,
             {Fault::Kind::kDifferentState, node::Finder::kDigest, "it differs"}, 1);
  ASSERT_TRUE(write_note(disk_, start_.data_folder, note));
  (void)repair(disk_);
  EXPECT_EQ(host_.standbys, 0);
  ASSERT_TRUE(write_note(disk_, start_.data_folder, note));
  set_db(outdated_);
  const Status repaired = repair(disk_);
  ASSERT_FALSE(repaired);
  EXPECT_NE(repaired.error().detail.find("etcdutl rejoin"), std::string::npos);
}

TEST_F(LoneRepair, NeitherObeysNorDropsAConsentWithoutOtherMembers) {
  ASSERT_TRUE(policy::give_consent(disk_, start_.data_folder, 1));
  EXPECT_FALSE(repair(disk_));
  EXPECT_FALSE(repair(disk_));
  ASSERT_TRUE(policy::cancel_consent(disk_, paths_));
  ASSERT_TRUE(repair(disk_));
  expect_all_keys(disk_);
}

// Such a log is whole, but the keys came with the backup.
TEST_F(LoneRepair, DoesNotReplayTheLogOfARestoredMember) {
  const std::string wal = "/one.etcd/member/wal";
  const wal::Opened old_log = wal::Wal::open(disk_, wal, {}, start_.wal).value();
  ASSERT_TRUE(disk_.remove_all(wal));
  const raft::Entries first(std::vector{old_log.entries.front()});
  {
    const auto log = wal::Wal::create(disk_, wal, old_log.metadata, start_.wal,
                                      {{Term(1), MemberId(0), LogIndex(1)}, first});
    ASSERT_TRUE(log.value()->save_snapshot({.index = LogIndex(1), .term = Term(1)}));
  }
  set_db("");
  const Status repaired = repair(disk_);
  ASSERT_FALSE(repaired);
  EXPECT_NE(repaired.error().detail.find("does not have all changes"), std::string::npos);
  EXPECT_FALSE(disk_.exists(paths_.repair_note()));
}

// `etcdutl snapshot restore` was not given the member's --wal-dir.
TEST_F(LoneRepair, DoesNotReplayAnOldLogOntoARestoredDb) {
  {
    const auto db = bolt::Db::open(disk_, db_, start_.db).value();
    bolt::WriteTx tx = db->begin_write().value();
    bolt::Bucket* const meta = tx.create_bucket_if_missing(bolt::schema::kMeta).value();
    const std::string one("\0\0\0\0\0\0\0\1", 8);
    ASSERT_TRUE(meta->put("consistent_index", one) && meta->put("term", one) && tx.commit());
  }
  const Status started = repair(disk_);
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("from before the restore"), std::string::npos);
  EXPECT_EQ(host_.standbys, 0);
}

TEST_F(LoneRepair, IgnoresAnOldNoteOfDamage) {
  const wal::Metadata ids = datadir::inspect(disk_, paths_, start_.db).ids;
  RepairNote note;
  note.member = ids.member;
  note.begin(RepairKind::kNewDb, {}, policy::unix_seconds(clock_));
  for (int hour = 0; hour < 2; ++hour, clock_.now_ns += 3'600'000'000'000) {
    ASSERT_TRUE(write_note(disk_, start_.data_folder, note));
    ASSERT_TRUE(repair(disk_));
    EXPECT_EQ(host_.standbys, 1);
  }
}

TEST_F(LoneRepair, LeavesTheDbOfAnotherProcessAlone) {
  const auto single = SingleNode::open(disk_, {}).value();
  start_.wal_folder = "/other-wal";
  options_.join = {"http://other"};
  EXPECT_EQ(repair(disk_).error().code, Errc::kTimeout);  // It waits for the lock.
  EXPECT_EQ(host_.standbys, 0);
}

TEST_F(LoneRepair, ChangesNothingIfRepairsAreOffOrTheLogIsLost) {
  set_db(outdated_);
  options_.is_enabled = false;
  EXPECT_FALSE(repair(disk_));
  options_ = {.join = {"http://127.0.0.1:2380"}, .peer_urls = {"http://127.0.0.1:2380"}};
  ASSERT_TRUE(disk_.remove_all("/one.etcd/member/wal"));
  EXPECT_FALSE(repair(disk_));
  EXPECT_EQ(disk_.contents(db_), outdated_);
  EXPECT_EQ(disk_.list("/one.etcd/member").value(), std::vector<std::string>{"snap"});
}

}  // namespace
}  // namespace etcd::member
