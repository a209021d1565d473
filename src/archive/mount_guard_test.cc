#include "archive/mount_guard.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace etcd::archive {
namespace {

class MountGuardTest : public ::testing::Test {
 protected:
  void read_table(const std::string& text) {
    const std::string path = ::testing::TempDir() + "mount-table-" + std::to_string(::getpid());
    std::ofstream(path) << text;
    guard_.expect_entries_of(path);
    std::filesystem::remove(path);
  }

  std::string mounted_ = "/";
  MountGuard guard_{"/mnt//my backup/etcd/", [this](const std::string&) { return mounted_; }};
};

TEST_F(MountGuardTest, ExpectsTheDeepestEntryOfTheTable) {
  read_table(
      "# nothing\n/dev/a /mnt ext4 defaults 0 0\nnas:/b /mnt/my\\040backup/ nfs nofail 0 0\n");
  mounted_ = "/mnt";
  EXPECT_FALSE(guard_.check());
  mounted_ = "/mnt/my backup";
  EXPECT_TRUE(guard_.check());
}

TEST_F(MountGuardTest, IgnoresOtherDirectoriesAndBindMounts) {
  read_table(
      "/dev/a /mnt/my ext4 defaults 0 0\n/dev/b none swap sw 0 0\n/srv /mnt none bind 0 0\n");
  guard_.expect_entries_of("/no/such/table");
  guard_.confirm("/mnt/my backup/etcd/below");
  EXPECT_TRUE(guard_.check());
}

TEST_F(MountGuardTest, DoesNotConfirmAMountThatItHasOnlySeen) {
  guard_.confirm("/mnt");
  EXPECT_FALSE(guard_.check());
  mounted_ = "/mnt/my backup/etcd";
  EXPECT_TRUE(guard_.check());
  EXPECT_EQ(guard_.confirmed(), "/mnt");
}

}  // namespace
}  // namespace etcd::archive
