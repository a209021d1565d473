// What the log does when files can't be had, and whose they are; the rest is in logging_test.cc.
#include "member/rotating_log.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <optional>

#include "base/testing/crash_fs.h"

namespace etcd::member {
namespace {

// As when the process is out of descriptors.
TEST(RotatingLog, WithoutANewFileTheOldOneGrowsOn) {
  base::CrashFs files;
  const auto log = RotatingLog::open("/log/etcd.log", {.max_bytes = 1}, files, base::system_clock());
  ASSERT_TRUE(log);
  (*log)->write("a");
  files.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call == base::FileCall::kCreate) return base::Fault{};
    return std::nullopt;
  });
  (*log)->write("b");
  ASSERT_TRUE(files.exists("/log/etcd.log"));
  EXPECT_EQ(files.contents("/log/etcd.log"), "ab");
  files.set_fault_rule(nullptr);
  (*log)->write("c");
  EXPECT_EQ(files.list("/log")->size(), 2u);
  EXPECT_EQ(files.contents("/log/etcd.log"), "c");
}

TEST(RotatingLog, AFileThatSomebodyHasRemovedIsFollowedByANewOne) {
  base::CrashFs files;
  const auto log = RotatingLog::open("/log/etcd.log", {.max_bytes = 1}, files, base::system_clock());
  ASSERT_TRUE(log);
  (*log)->write("a");
  ASSERT_TRUE(files.remove("/log/etcd.log"));
  (*log)->write("b");
  ASSERT_TRUE(files.exists("/log/etcd.log"));
  EXPECT_EQ(files.contents("/log/etcd.log"), "b");
}

TEST(RotatingLog, ANewFileHasTheModeAndTheOwnerOfTheOldOne) {
  const auto files = base::posix_file_system();
  const std::string folder = ::testing::TempDir() + "rotating_log_test." + std::to_string(::getpid());
  const std::string path = folder + "/etcd.log";
  const auto log = RotatingLog::open(path, {.max_bytes = 1}, *files, base::system_clock());
  ASSERT_TRUE(log);
  (*log)->write("a");
  const uid_t owner = ::geteuid() == 0 ? 7U : ::geteuid();  // only the privileged may give a file away
  ASSERT_EQ(::chown(path.c_str(), owner, ::getegid()), 0);
  ASSERT_EQ(::chmod(path.c_str(), 0640), 0);
  (*log)->write("b");
  struct stat info {};
  ASSERT_EQ(::stat(path.c_str(), &info), 0);
  EXPECT_EQ(info.st_size, 1);
  EXPECT_EQ(info.st_mode & 0777U, 0640U);
  EXPECT_EQ(info.st_uid, owner);
  EXPECT_TRUE(files->remove_all(folder));
}

}  // namespace
}  // namespace etcd::member
