#include "member/archive_mount.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"

namespace etcd::member {
namespace {

TEST(ArchiveMount, ReadsASavedMountOnlyForTheSameDirectory) {
  const auto confirmed = [](const std::string& archive, std::string_view note) {
    base::CrashFs disk;
    EXPECT_TRUE(disk.make_directories("/data/member"));
    const auto file = disk.open("/data/member/archive.json", base::OpenMode::kCreateTruncate);
    EXPECT_TRUE(file.value()->pwrite(0, note));
    Config config;
    config.member.data_dir = "/data";
    config.archive.to = archive;
    return guard_archive_mount(config, disk)->confirmed();
  };
  const std::string note =
      R"({"version":1,"writers":[],"mount":{"archive":"/mnt/etcd","point":"/mnt"}})";
  EXPECT_EQ(confirmed("/mnt/etcd/", note), "/mnt");
  EXPECT_EQ(confirmed("/mnt/other", note), "/");
  EXPECT_EQ(confirmed("/mnt/etcd", R"({"mount":7})"), "/");
}

}  // namespace
}  // namespace etcd::member
