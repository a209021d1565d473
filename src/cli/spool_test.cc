#include "cli/spool.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

namespace etcd::cli {
namespace {

TEST(Spool, ReturnsTheLastValueOfEachPlaceFromMemoryAndFromItsFile) {
  std::mt19937 random(7);  // NOLINT(bugprone-random-generator-seed): the test is repeatable.
  Spool spool;
  std::vector<std::pair<Spool::Place, std::string>> stored(300);
  for (int round = 0; round < 900; ++round) {
    auto& [place, value] = stored[random() % stored.size()];
    value.assign(round % 50 == 0 ? 0 : random() % 200'000, static_cast<char>(round));
    ASSERT_TRUE(spool.store(value, place));
  }
  for (const auto& [place, value] : stored) EXPECT_TRUE(spool.read(place) == value);
}

}  // namespace
}  // namespace etcd::cli
