#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/testing/no_threads.h"
#include "client/shared_client.h"

namespace etcd::client {
namespace {

int lowest_free_descriptor() {
  const int descriptor = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  ::close(descriptor);
  return descriptor;
}

TEST(OpenSharedClient, FailsWithoutFreeDescriptorsAndLeaksNone) {
  ASSERT_TRUE(SharedClient::open({}));
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const int lowest = lowest_free_descriptor();
  for (int spare = 0; spare < 4; ++spare) {
    const rlimit low{.rlim_cur = static_cast<rlim_t>(lowest + spare), .rlim_max = before.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
    const auto client = SharedClient::open({});
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    ASSERT_FALSE(client) << spare;
    EXPECT_EQ(client.error().message, "etcdpp: cannot start the client: Too many open files");
    EXPECT_EQ(lowest_free_descriptor(), lowest);
  }
}

TEST(OpenSharedClient, FailsIfNoThreadCanBeStarted) {
  const base::NoThreads no_threads;
  const auto client = SharedClient::open({});
  ASSERT_FALSE(client);
  EXPECT_EQ(client.error().code, Code::kResourceExhausted);
}

}  // namespace
}  // namespace etcd::client
