#include "node/disk_space/reserve.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"

namespace etcd::node {
namespace {

TEST(Reserve, ReleasesLittleMoreThanAWriteNeeds) {
  base::CrashFs disk;
  Reserve(disk, "/reserve").grow_to(8 << 20);
  Reserve reserve(disk, "/reserve");
  const auto write = [&]() -> Status {
    if (*disk.file_size("/reserve") > (7 << 20)) return fail(Errc::kNoSpace);
    return {};
  };
  EXPECT_TRUE(reserve.retry(write(), write));
  EXPECT_GT(reserve.bytes(), 6 << 20);
}

TEST(Reserve, RetriesOnlyForSpaceAndOnlyUntilItIsEmpty) {
  base::CrashFs disk;
  Reserve reserve(disk, "/reserve");
  reserve.grow_to(1 << 20);
  const auto write = []() -> Status { return fail(Errc::kNoSpace); };
  EXPECT_EQ(reserve.retry(fail(Errc::kIo), write).error().code, Errc::kIo);
  EXPECT_EQ(reserve.bytes(), 1 << 20);
  EXPECT_TRUE(lacks_space(reserve.retry(write(), write)));
  EXPECT_EQ(disk.file_size("/reserve"), 0U);
}

}  // namespace
}  // namespace etcd::node
