#include "api/metrics/series_names.h"

#include <gtest/gtest.h>

namespace etcd::api {
namespace {

using namespace std::chrono_literals;

class SeriesNamesTest : public ::testing::Test {
 protected:
  using Names = std::vector<std::string>;

  Names removed_;
  SeriesNames names_{[this](const std::string& name) { removed_.push_back(name); }};
};

TEST_F(SeriesNamesTest, ReplacesTheNameThatHasBeenIdleLongest) {
  names_.admit({"a", "b", "c"}, 3, 0s);
  names_.note_active("c", 1s);
  names_.note_active("a", 2s);
  names_.note_active("unknown", 3s);
  names_.admit({"d", "e"}, 3, 1min);
  EXPECT_EQ(removed_, (Names{"b", "c"}));
  EXPECT_EQ(names_.all(), (std::set<std::string>{"a", "d", "e"}));
}

TEST_F(SeriesNamesTest, KeepsIdleNamesWhileAPlaceIsFree) {
  names_.admit({"a"}, 2, 0s);
  names_.admit({"b"}, 2, 24h);
  EXPECT_TRUE(removed_.empty());
}

TEST_F(SeriesNamesTest, KeepsANameThatWasBusyRecently) {
  names_.admit({"a"}, 1, 0s);
  names_.admit({"b", "a"}, 1, 60s);
  names_.admit({"b"}, 1, 69s);
  EXPECT_EQ(names_.all(), std::set<std::string>{"a"});
}

TEST_F(SeriesNamesTest, ReplacesABarelyActiveNameIfNoNameIsIdle) {
  names_.admit({"b"}, 2, 0s);
  names_.admit({"a"}, 2, 1s);
  for (const char* name : {"a", "b"}) names_.note_active(name, 1min);
  names_.admit({"c"}, 2, 1min);
  EXPECT_EQ(removed_, Names{"b"});
}

TEST_F(SeriesNamesTest, LimitsTheRateOfReplacements) {
  int serial = 0;
  const auto offer_new_names = [&](std::chrono::seconds now) {
    Names busy(20);
    for (std::string& name : busy) name = std::to_string(++serial);
    names_.admit(busy, 20, now);
  };
  offer_new_names(0s);
  offer_new_names(24h);
  EXPECT_EQ(removed_.size(), 6u);
  for (auto later = 1s; later <= 10min; ++later) offer_new_names(24h + later);
  EXPECT_EQ(removed_.size(), 66u);
  EXPECT_EQ(names_.all().size(), 20u);
}

}  // namespace
}  // namespace etcd::api
