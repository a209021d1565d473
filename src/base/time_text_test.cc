#include "base/time_text.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace etcd::base {
namespace {

constexpr std::int64_t kJanuary = 1'767'323'045'000'123'456;  // 2026-01-02T03:04:05.000123456Z
constexpr std::int64_t kJuly = kJanuary + std::int64_t{181} * 24 * 3600 * 1'000'000'000;

class HostTime : public ::testing::Test {
 protected:
  void TearDown() override { use(""); }
  static void use(const char* zone) {
    ::setenv("TZ", zone, 1);
    ::tzset();
  }
  static std::string in(const char* zone, std::int64_t wall_ns) {
    use(zone);
    return host_time(wall_ns);
  }
};

// Zones are written out, so that the test needs no files of them.
TEST_F(HostTime, FollowsTheZoneAndItsDaylightSaving) {
  EXPECT_EQ(in("UTC0", kJanuary), "2026-01-02T03:04:05.000123Z");
  EXPECT_EQ(in("IST-5:30", kJanuary), "2026-01-02T08:34:05.000123+0530");
  EXPECT_EQ(in("NST3:30NDT,M3.2.0,M11.1.0", kJanuary), "2026-01-01T23:34:05.000123-0330");
  EXPECT_EQ(in("CET-1CEST,M3.5.0,M10.5.0/3", kJanuary), "2026-01-02T04:04:05.000123+0100");
  EXPECT_EQ(in("CET-1CEST,M3.5.0,M10.5.0/3", kJuly), "2026-07-02T05:04:05.000123+0200");
  EXPECT_EQ(in("GMT0BST,M3.5.0/1,M10.5.0", kJuly), "2026-07-02T04:04:05.000123+0100");
}

TEST_F(HostTime, LeavesUtcAlone) {
  use("IST-5:30");
  EXPECT_EQ(utc_time(kJanuary), "2026-01-02T03:04:05.000123Z");
  EXPECT_EQ(utc_time(-1), "1969-12-31T23:59:59.999999Z");
}

}  // namespace
}  // namespace etcd::base
