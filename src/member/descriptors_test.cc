#include "member/descriptors.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstdlib>
#include <limits>

#include "base/refused_calls.h"
#include "base/testing/kept_lines.h"

namespace etcd::member {
namespace {

TEST(Descriptors, TheLimitIsRaisedToWhatTheSystemAllows) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{.rlim_cur = 64, .rlim_max = before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(raise_descriptor_limit(), before.rlim_max);
  rlimit after{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &after), 0);
  EXPECT_EQ(after.rlim_cur, before.rlim_max);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

// In a process of its own, since what it refuses stays refused.
TEST(Descriptors, FindsTheLimitWhereTheNewerCallIsRefused) {
  const std::uint64_t limit = raise_descriptor_limit();
  EXPECT_GT(limit, kReservedDescriptors);
  EXPECT_EXIT(base::answer_call(SYS_prlimit64, EPERM);
              std::_Exit(raise_descriptor_limit() == limit ? 0 : 1), testing::ExitedWithCode(0), "");
}

TEST(Descriptors, WhoConnectsLeavesSomeForTheServerAndForThoseOnOtherPorts) {
  for (const std::uint64_t limit : {1'024U, 4'096U, 20'000U, 1'048'576U}) {
    const ConnectionLimits most = connections_under(limit);
    EXPECT_EQ(most.clients + most.members + most.monitors, limit - kReservedDescriptors);
    EXPECT_GT(most.clients, limit / 2);
    EXPECT_GT(most.members, 100U);
    EXPECT_GT(most.monitors, 100U);
  }
  const ConnectionLimits least = connections_under(151);
  EXPECT_EQ(least.clients, 1U);
  EXPECT_EQ(least.members, 1U);  // 0 would be any number
  EXPECT_EQ(least.monitors, 1U);
  EXPECT_EQ(connections_under(150).clients, 0U);
  EXPECT_GT(connections_under(std::numeric_limits<std::uint64_t>::max()).clients, 1'000'000'000U);
}

TEST(Descriptors, WarnsOnceFourFifthsAreUsed) {
  base::KeptLog log;
  warn_of_many_descriptors(799, 1'000, log.logger);
  EXPECT_EQ(log.text(), "");
  warn_of_many_descriptors(800, 1'000, log.logger);
  EXPECT_TRUE(log.has(R"("msg":"80% of file descriptors are used","used":800,"limit":1000)"));
}

}  // namespace
}  // namespace etcd::member
