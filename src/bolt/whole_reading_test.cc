#include "bolt/whole_reading.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "base/rng.h"

namespace etcd::bolt {
namespace {

constexpr std::uint32_t kPageBytes = 4096;
constexpr std::uint64_t kPart = WholeReading::kPartBytes;
constexpr std::uint64_t kAhead = WholeReading::kPartsAhead * kPart;

struct WholeReadingTest : ::testing::Test {
  const std::string file = std::string(3 * kAhead + kPageBytes, '\0');
  const Pages pages{file.data(), kPageBytes, PageId(file.size() / kPageBytes)};
  WholeReading reading{pages};
};

TEST_F(WholeReadingTest, StaysAheadOfACallerThatSkipsPages) {
  std::uint64_t asked = 0;
  for (std::uint64_t at = 0; at < file.size(); at += 5 * kPageBytes) {
    asked += reading.reach(&file[at]);
    ASSERT_EQ(asked, std::min<std::uint64_t>(at - at % kPart + kAhead, file.size())) << at;
  }
}

TEST_F(WholeReadingTest, StaysAheadOfACallerThatGoesBackward) {
  WholeReading backward(pages, WholeReading::Way::kBackward);
  std::uint64_t asked = 0;
  for (std::uint64_t at = file.size() - kPageBytes; at > 0; at -= kPageBytes) {
    asked += backward.reach(&file[at]);
    const std::uint64_t part_end = at - at % kPart + kPart;
    ASSERT_EQ(file.size() - asked, part_end - std::min(part_end, kAhead)) << at;
  }
}

TEST_F(WholeReadingTest, AsksForEachPartOnceInAnyOrder) {
  base::Rng rng(1);
  std::uint64_t asked = 0;
  for (int i = 0; i < 2000; ++i) asked += reading.reach(&file[rng.below(file.size())]);
  EXPECT_EQ(asked, file.size());
}

}  // namespace
}  // namespace etcd::bolt
