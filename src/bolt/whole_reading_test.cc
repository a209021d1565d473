#include "bolt/whole_reading.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "base/rng.h"

namespace etcd::bolt {
namespace {

constexpr std::uint32_t kPageSize = 4096;
constexpr std::uint64_t kPart = WholeReading::kPartBytes;
constexpr std::uint64_t kAhead = WholeReading::kPartsAhead * kPart;

struct WholeReadingTest : ::testing::Test {
  const std::string file = std::string(3 * kAhead + kPageSize, '\0');
  WholeReading reading{Pages(file.data(), kPageSize, PageId(file.size() / kPageSize))};
};

TEST_F(WholeReadingTest, StaysAheadOfACallerThatSkipsPages) {
  std::uint64_t asked = 0;
  for (std::uint64_t at = 0; at < file.size(); at += 5 * kPageSize) {
    asked += reading.reach(&file[at]);
    ASSERT_EQ(asked, std::min<std::uint64_t>(at - at % kPart + kAhead, file.size())) << at;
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
