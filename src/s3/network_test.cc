// Moves the test program into a network namespace that has only loopback, so that no bug can make a
// test reach a cloud or a metadata service. The storage of storage_test.cc is outside it, so the
// program stays where it is if S3_TEST_TARGET is set.
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <fstream>

#include "rpc/channel.h"
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

// Without privileges, a network namespace needs a user namespace.
bool unshare_network() {
  if (::unshare(CLONE_NEWNET) == 0) return true;
  const uid_t user = ::geteuid();
  const gid_t group = ::getegid();
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) return false;
  std::ofstream("/proc/self/setgroups") << "deny";
  std::ofstream("/proc/self/uid_map") << user << ' ' << user << " 1";
  std::ofstream("/proc/self/gid_map") << group << ' ' << group << " 1";
  return true;
}

class OwnNetwork : public ::testing::Environment {
 public:
  void SetUp() override {
    if (is_entered || std::getenv("S3_TEST_TARGET") != nullptr || !unshare_network()) return;
    const rpc::Descriptor socket(::socket(AF_INET, SOCK_DGRAM, 0));
    ifreq loopback{};
    std::memcpy(loopback.ifr_name, "lo", 3);
    loopback.ifr_flags = IFF_UP;
    ASSERT_EQ(::ioctl(socket.get(), SIOCSIFFLAGS, &loopback), 0);
    is_entered = true;
  }

  bool is_entered = false;
};

const auto* const kOwnNetwork =
    static_cast<OwnNetwork*>(::testing::AddGlobalTestEnvironment(new OwnNetwork));

}  // namespace

bool has_own_network() {
  return kOwnNetwork->is_entered;
}

}  // namespace etcd::s3::testing
