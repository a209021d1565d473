#include "server/proxy/proxy_commands.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <memory>

#include "base/testing/kept_lines.h"

namespace etcd::server {
namespace {

// With the 1,024 descriptors that a process begins with, the gateway would serve 500 connections.
TEST(ProxyCommands, HaveAsManyDescriptorsAsTheSystemAllows) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  for (const char* name : {"gateway", "grpc-proxy"}) {
    const rlimit low{.rlim_cur = 64, .rlim_max = before.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
    EXPECT_NE(run_proxy_command({"etcd", name, "start", "--no-such-flag"},
                                std::make_shared<base::KeptLines>()),
              0);
    rlimit after{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &after), 0);
    EXPECT_EQ(after.rlim_cur, before.rlim_max) << name;
  }
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(ProxyCommands, AServersArgumentsAreLeftToIt) {
  EXPECT_FALSE(is_proxy_command({"etcd"}));
  EXPECT_FALSE(is_proxy_command({"etcd", "--name=gateway"}));
}

}  // namespace
}  // namespace etcd::server
