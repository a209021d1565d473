#include "member/unsynced_files.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"

namespace etcd::member {
namespace {

TEST(UnsyncedFiles, MakesNothingDurableBeforeTheTreeIsSynced) {
  base::CrashFs disk;
  UnsyncedFiles files(disk);
  ASSERT_TRUE(files.make_directories("/member/wal"));
  const auto file = files.open("/member/wal/0", base::OpenMode::kCreate).value();
  ASSERT_TRUE(file->pwrite(0, "entry"));
  const std::uint64_t operations = disk.operations();
  EXPECT_TRUE(file->sync_data() && file->sync() && files.sync_directory("/member/wal"));
  EXPECT_EQ(disk.operations(), operations);
  EXPECT_FALSE(disk.after_crash(base::lose_all())->exists("/member/wal/0"));
  ASSERT_TRUE(files.sync_tree("/member"));
  EXPECT_EQ(disk.after_crash(base::lose_all())->contents("/member/wal/0"), "entry");
}

}  // namespace
}  // namespace etcd::member
