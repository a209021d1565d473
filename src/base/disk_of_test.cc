#include "base/disk_of.h"

#include <gtest/gtest.h>

namespace etcd::base {
namespace {

TEST(DiskOf, FindsWhereADiskBegins) {
  EXPECT_EQ(mount_point_of("/"), "/");
  EXPECT_EQ(mount_point_of("/proc/self/fd"), "/proc");
  EXPECT_EQ(mount_point_of("/proc/no/such/folder"), "/proc") << "where it would be made";
  EXPECT_EQ(disk_of("/proc/self"), disk_of("/proc"));
  EXPECT_NE(disk_of("/proc"), disk_of("/"));
}

TEST(DiskOf, KnowsThatTmpfsHasNoBlocksToOverwrite) {
  EXPECT_FALSE(overwrites_in_place("/dev/shm"));
  EXPECT_FALSE(overwrites_in_place("/dev/shm/no/such/folder"));
  EXPECT_TRUE(overwrites_in_place("/proc")) << "an unknown file system may overwrite";
}

}  // namespace
}  // namespace etcd::base
