#include "node/disk_space/spare_space.h"

#include <gtest/gtest.h>

#include "node/disk_space/space_rule.h"

namespace etcd::node {
namespace {

TEST(SpareSpace, DeniesWellBeforeTheAlarmOnVolumesOfAnySize) {
  for (std::int64_t size = 128 << 20; size <= std::int64_t{1} << 40; size *= 2) {
    SCOPED_TRACE(size);
    const SpaceWish wish{.bytes = 1 << 20, .db_bytes = static_cast<std::uint64_t>(size / 4)};
    VolumeSpace volume{.free_bytes = size / 2, .size_bytes = size};
    ASSERT_TRUE(can_spare(volume, wish));
    EXPECT_FALSE(can_spare(volume, {.bytes = UINT64_MAX}));
    while (can_spare(volume, wish)) volume.free_bytes -= 1 << 20;
    volume.free_bytes -= 16 << 20;  // A copy grows by less between two questions.
    EXPECT_FALSE(judge_space({.data = volume, .db_in_use_bytes = size / 4}, {}).is_full);
  }
}

}  // namespace
}  // namespace etcd::node
