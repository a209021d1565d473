#include "archive/timeline.h"

#include <gtest/gtest.h>

namespace etcd::archive {
namespace {

TEST(Timeline, ClaimsNoExactTimeForChangesThatItHasForgotten) {
  Timeline timeline;
  const std::int64_t last = 4000;
  for (std::int64_t second = 2; second <= last; ++second)
    timeline.observe(second * 1000, Revision(second));
  const std::vector<Moment> moments = timeline.between(
      {LogIndex(1), Revision(1), 1000}, {LogIndex(4000), Revision(last), last * 1000});
  EXPECT_EQ(moments.at(0), (Moment{401'000, Revision(401), 1000}));
  EXPECT_FALSE(moments.at(0).has_exact_time());
  EXPECT_TRUE(moments.at(1).has_exact_time());
}

}  // namespace
}  // namespace etcd::archive
