#include "utl/files/file_check.h"

#include <gtest/gtest.h>

#include "base/testing/flipped_bit.h"
#include "bolt/read_file.h"
#include "bolt/testing/foreign_writer.h"
#include "mvcc/testing/store_rig.h"
#include "restore/restore.h"
#include "utl/files/defragment.h"
#include "utl/files/history_hash.h"
#include "utl/restore/replaced_member.h"
#include "utl/snapshot_status.h"
#include "utl/testing/sample.h"
#include "wal/segment.h"

namespace etcd::utl {
namespace {

struct DamagedFiles : ::testing::Test {
  // The marked value is at revision 52. The snapshot is as Go's etcd writes it.
  DamagedFiles() {
    mvcc::testing::StoreRig rig;
    for (int i = 0; i < 100; ++i)
      rig.put(std::to_string(i), i == 50 ? marked : std::string(900, 'v'));
    rig.flush();
    bolt::WriteTx tx = rig.db().begin_write().value();
    EXPECT_TRUE(tx.create_bucket_if_missing("meta") && tx.commit());
    std::string bytes = rig.disk().contents("/db");
    bolt::drop_sums(bytes);
    testing::write_file(disk, "/go.db", bytes);
    EXPECT_TRUE(restore_from("/go.db", "/m"));
    disk.sync_all();
  }
  Status restore_from(const std::string& file, const std::string& folder,
                      const bolt::OnMismatch& on_mismatch = {}) {
    const auto cluster = cluster::bootstrap({{"a", {"http://a:1"}}}, "token", "a");
    const restore::RestoreOptions options{
        .snapshot = file, .check_digest = false, .on_mismatch = on_mismatch, .data_folder = folder};
    return restore::restore(disk, *cluster, options, base::null_logger(), testing::kGoOn);
  }
  Status defragment_with(const bolt::OnMismatch& on_mismatch) {
    return defragment(disk, "/m", {}, base::null_logger(), testing::kGoOn, on_mismatch);
  }
  FileCheck check(const std::string& place) {
    return check_files(disk, {.place = place}, testing::kGoOn).value();
  }

  const std::string db = "/m/member/snap/db";
  const std::string marked = "the value that gets damaged";
  base::CrashFs disk;
};

TEST_F(DamagedFiles, RestoreGivesSumsToAllPages) {
  const FileCheck foreign = check("/go.db");
  EXPECT_TRUE(foreign.is_sound());
  EXPECT_EQ(foreign.unsummed_pages, foreign.pages - 2);
  const FileCheck restored = check("/m");
  EXPECT_TRUE(restored.is_sound());
  EXPECT_EQ(restored.unsummed_pages, 0U);
}

TEST_F(DamagedFiles, CheckNamesTheAffectedRevisions) {
  base::flip_bit_in(disk, db, marked);
  const FileCheck found = check("/m");
  EXPECT_FALSE(found.is_sound());
  EXPECT_TRUE(found.wal_faults.empty());
  ASSERT_EQ(found.affected.size(), 1U);
  const std::int64_t first = found.affected[0].first_revision.value().value;
  const std::int64_t last = found.affected[0].last_revision.value().value;
  EXPECT_TRUE(first <= 52 && 52 <= last && last - first < 6) << first << " " << last;
}

TEST_F(DamagedFiles, CheckFindsADamagedWalAndMetaPage) {
  const std::string segment = "/m/member/wal/" + wal::SegmentName().text();
  base::flip_bit_in(disk, segment, "http://a:1");
  disk.corrupt(db, 40, "x");
  const FileCheck found = check("/m");
  EXPECT_EQ(found.wal_faults.size(), 1U);
  EXPECT_EQ(found.db_faults.size(), 1U);
}

TEST_F(DamagedFiles, CheckFindsMissingAndTruncatedFiles) {
  EXPECT_EQ(check_files(disk, {.place = "/none"}, testing::kGoOn).error().code, Errc::kNotExist);
  ASSERT_TRUE(disk.open(db, base::OpenMode::kReadWrite).value()->truncate(20'480));
  EXPECT_FALSE(check("/m").is_sound());
  ASSERT_TRUE(disk.remove(db) && disk.remove_all("/m/member/wal"));
  const FileCheck found = check("/m");
  EXPECT_EQ(found.db_faults.size(), 1U);
  EXPECT_EQ(found.wal_faults.size(), 1U);
}

TEST_F(DamagedFiles, CheckFindsAWalThatEndsBeforeTheDb) {
  {
    const auto opened = bolt::Db::open(disk, db, {.map_bytes = 64 << 20}).value();
    bolt::WriteTx tx = opened->begin_write().value();
    bolt::Bucket* const meta = tx.create_bucket_if_missing(bolt::schema::kMeta).value();
    ASSERT_TRUE(meta->put(bolt::schema::kConsistentIndex, std::string(8, 1)) && tx.commit());
  }
  EXPECT_EQ(check("/m").wal_faults.size(), 1U);
}

TEST_F(DamagedFiles, ToolsRefuseADbThatEndsBeforeTheWal) {
  testing::write_file(disk, db, disk.contents("/go.db"));
  EXPECT_EQ(check("/m").db_faults,
            std::vector<std::string>{"it ends at index 0, but the WAL continues from index 1"});
  EXPECT_EQ(read_replaced_member(disk, datadir::Paths("/m")).value().wal_failure.value().detail,
            "the database ends before the WAL begins");
}

TEST_F(DamagedFiles, ToolsRefuseADamagedDb) {
  base::flip_bit_in(disk, db, marked);
  EXPECT_EQ(restore_from(db, "/new").error().code, Errc::kCorrupt);
  EXPECT_EQ(defragment_with({}).error().code, Errc::kCorrupt);
  const bolt::ReadTx tx = bolt::read_file(disk, db).value();
  EXPECT_EQ(snapshot_status(tx, testing::kGoOn).error().code, Errc::kCorrupt);
  EXPECT_EQ(history_hash(tx, Revision(0), testing::kGoOn).error().code, Errc::kCorrupt);
}

TEST_F(DamagedFiles, ToolsRescueALastCopy) {
  base::flip_bit_in(disk, db, marked);
  const auto ignore = [](const Error&) {};
  ASSERT_TRUE(restore_from(db, "/new", ignore));
  EXPECT_TRUE(check("/new").is_sound());
  ASSERT_TRUE(defragment_with(ignore));
  EXPECT_TRUE(check("/m").is_sound());
}

}  // namespace
}  // namespace etcd::utl
