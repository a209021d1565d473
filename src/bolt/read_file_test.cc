#include "bolt/read_file.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/testing/crash_fs.h"
#include "bolt/db.h"

namespace etcd::bolt {
namespace {

class FileInUse : public ::testing::Test {
 protected:
  // The writer commits during the first `disturbed` reads, and these return `stale`.
  Status read(int disturbed, const Status& stale, const Status& settled) {
    reads_ = 0;
    return read_file_in_use(disk_, "/db", [&](const ReadTx& tx) {
      EXPECT_EQ(tx.txid(), db_->begin_read().txid());
      if (++reads_ > disturbed) return settled;
      commit();
      return stale;
    });
  }

  void commit() {
    WriteTx tx = db_->begin_write().value();
    ASSERT_TRUE(tx.create_bucket_if_missing("bucket").value()->put("key", "value"));
    ASSERT_TRUE(tx.commit());
  }

  base::CrashFs disk_;
  std::unique_ptr<Db> db_ = Db::open(disk_, "/db", {.map_bytes = 1 << 24}).value();
  int reads_ = 0;
};

TEST_F(FileInUse, IsReadOnceIfNothingIsCommitted) {
  EXPECT_TRUE(read(0, {}, {}));
  EXPECT_EQ(reads_, 1);
}

TEST_F(FileInUse, DropsAnErrorThatACommitMayHaveCaused) {
  EXPECT_TRUE(read(1, fail(Errc::kCorrupt, "a reused page"), {}));
  EXPECT_EQ(reads_, 2);
}

TEST_F(FileInUse, DropsASuccessThatACommitMayHaveCaused) {
  const Status result = read(1, {}, fail(Errc::kInvalid, "a contradiction"));
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Errc::kInvalid);
}

TEST_F(FileInUse, GivesUpIfTheWriterKeepsCommitting) {
  const Status result = read(100, {}, {});
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Errc::kLocked);
}

}  // namespace
}  // namespace etcd::bolt
