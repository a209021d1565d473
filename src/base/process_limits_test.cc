#include "base/process_limits.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "base/rng.h"

namespace etcd::base {
namespace {

TEST(UsableCores, FollowsOnlyAValidGomaxprocs) {
  ::unsetenv("GOMAXPROCS");
  const unsigned cores = usable_cores();
  ::setenv("GOMAXPROCS", "777", 1);
  EXPECT_EQ(usable_cores(), 777U);
  for (const char* invalid : {"", "0", "-3", "777x", " 777", "7.5", "0x777", "4294968073"}) {
    ::setenv("GOMAXPROCS", invalid, 1);
    EXPECT_EQ(usable_cores(), cores) << invalid;
  }
  ::unsetenv("GOMAXPROCS");
}

class CgroupLimitsTest : public ::testing::Test {
 protected:
  ~CgroupLimitsTest() override { std::filesystem::remove_all(root_); }

  void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  CgroupLimits limits() const { return read_cgroup_limits(root_); }

  const std::string root_ = ::testing::TempDir() + "cgroup-" + std::to_string(::getpid());
};

TEST_F(CgroupLimitsTest, FindsNoLimitWithoutFiles) {
  EXPECT_EQ(limits().memory_bytes, std::nullopt);
  EXPECT_EQ(limits().cores, std::nullopt);
}

TEST_F(CgroupLimitsTest, TakesTheLowestLimitOfAGroupAndItsParentsInV2) {
  write("/proc/self/cgroup", "0::/kubepods/pod1/etcd\n");
  write("/sys/fs/cgroup/kubepods/memory.max", "9000\n");
  write("/sys/fs/cgroup/kubepods/pod1/memory.max", "5000\n");
  write("/sys/fs/cgroup/kubepods/pod1/cpu.max", "150000 100000\n");
  write("/sys/fs/cgroup/kubepods/pod1/etcd/memory.max", "max\n");
  write("/sys/fs/cgroup/kubepods/pod1/etcd/cpu.max", "max 100000\n");
  write("/sys/fs/cgroup/kubepods/pod2/memory.max", "1000\n");
  EXPECT_EQ(limits().memory_bytes, 5000);
  EXPECT_EQ(limits().cores, 2U);
  write("/sys/fs/cgroup/kubepods/pod1/etcd/memory.high", "4000\n");
  EXPECT_EQ(limits().memory_bytes, 4000);
}

TEST_F(CgroupLimitsTest, ReadsEachControllersOwnGroupInV1) {
  write("/proc/self/cgroup", "5:cpuset:/c\n4:memory:/a\n3:cpu,cpuacct:/b\n0::/\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  write("/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "7000\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpu/b/cpu.cfs_quota_us", "10000\n");
  write("/sys/fs/cgroup/cpu/b/cpu.cfs_period_us", "100000\n");
  EXPECT_EQ(limits().memory_bytes, 7000);
  EXPECT_EQ(limits().cores, 1U);
}

// Without a cgroup namespace, Docker mounts the container's group as the root.
TEST_F(CgroupLimitsTest, ReadsTheRootIfTheGroupIsNotMounted) {
  write("/proc/self/cgroup", "4:memory:/docker/0123\n");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n");
  EXPECT_EQ(limits().memory_bytes, 7000);
}

TEST_F(CgroupLimitsTest, FindsTheLimitsAboveAndWithinAContainerInV1) {
  write("/proc/self/cgroup", "4:memory:/ecs/task/box/system.slice/etcd.service\n");
  write("/sys/fs/cgroup/memory/memory.stat", "cache 5\nhierarchical_memory_limit 9000\n");
  EXPECT_EQ(limits().memory_bytes, 9000);
  write("/sys/fs/cgroup/memory/system.slice/etcd.service/memory.limit_in_bytes", "7000\n");
  EXPECT_EQ(limits().memory_bytes, 7000);
}

TEST_F(CgroupLimitsTest, FindsOnlyPositiveLimitsInRandomText) {
  Rng rng(3);
  const auto text = [&] {
    constexpr std::string_view kLetters = "0019 -:/.,\nmax";
    std::string made;
    for (std::uint64_t left = rng.below(30); left > 0; --left)
      made += kLetters[rng.below(kLetters.size())];
    return made;
  };
  for (int round = 0; round < 300; ++round) {
    for (const char* path : {"/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/cpu.max"})
      write(path, text());
    write("/proc/self/cgroup", "0::" + text());
    EXPECT_GT(limits().memory_bytes.value_or(1), 0);
    EXPECT_GT(limits().cores.value_or(1), 0U);
  }
}

TEST(SocketBuffers, CountWhatIsNotReadYet) {
  std::array<int, 2> ends{};
  const std::int64_t before = socket_buffer_bytes();
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t length = sizeof address;
  ASSERT_EQ(::bind(listener, name, length), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  ASSERT_EQ(::getsockname(listener, name, &length), 0);
  ends[0] = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(::connect(ends[0], name, length), 0);
  ends[1] = ::accept(listener, nullptr, nullptr);
  const std::string bytes(10'000, 'x');
  ASSERT_EQ(::write(ends[0], bytes.data(), bytes.size()), 10'000);
  EXPECT_GE(socket_buffer_bytes() - before, 10'000);
  for (const int fd : {listener, ends[0], ends[1]}) ::close(fd);
  EXPECT_EQ(socket_buffer_bytes(), before);
}

}  // namespace
}  // namespace etcd::base
