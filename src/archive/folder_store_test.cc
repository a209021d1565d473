#include "archive/folder_store.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/testing/crash_fs.h"

namespace etcd::archive {
namespace {

// Against the machine's own disk, whose errors have other texts than those of a disk in memory.
TEST(FolderStore, KeepsObjectsOnTheMachinesDisk) {
  const auto folder =
      std::filesystem::temp_directory_path() / ("archive_store_" + std::to_string(::getpid()));
  const auto files = base::posix_file_system();
  FolderStore store(*files, folder.string(), file_changed_ms);
  EXPECT_TRUE(store.list("").value().empty());
  ASSERT_TRUE(store.put("a/b/one.zst", "1"));
  ASSERT_TRUE(store.put("a/two", "22"));
  ASSERT_TRUE(store.put("c/three", ""));
  const auto objects = store.list("a/").value();
  ASSERT_EQ(objects.size(), 2u);
  EXPECT_EQ(objects[0].name, "a/b/one.zst");
  EXPECT_EQ(objects[1].size, 2u);
  EXPECT_GT(objects[1].time_ms, 1'700'000'000'000);
  EXPECT_EQ(store.get("a/two"), "22");
  EXPECT_EQ(store.get_range("a/two", {.offset = 1, .size = 5}), "2");
  EXPECT_EQ(store.get_range("a/two", {.offset = 7, .size = 5}), "");
  EXPECT_EQ(store.get("a/three").error().code, Errc::kNotExist);
  ASSERT_TRUE(store.remove("a/b/one.zst"));
  ASSERT_TRUE(store.remove("a/b/one.zst")) << "it is removed already";
  EXPECT_FALSE(std::filesystem::exists(folder / "a/b")) << "a folder goes with its last object";
  store.stop();
  EXPECT_EQ(store.get("a/two").error().code, Errc::kStopped);
  std::filesystem::remove_all(folder);
}

TEST(FolderStore, GivesSpaceBackOnAFullDisk) {
  base::CrashFs disk;
  FolderStore store(disk, "/archive", [](const std::string&) { return 0; });
  ASSERT_TRUE(store.put("a/one", "1"));
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kWrite) return std::nullopt;
    return base::Fault{.code = Errc::kNoSpace, .written = 0};
  });
  EXPECT_EQ(store.put("a/two", "2").error().code, Errc::kNoSpace);
  disk.set_fault_rule({});
  EXPECT_EQ(disk.list("/archive/a").value(), std::vector<std::string>{"one"});
}

TEST(FolderStore, MissesItsDisk) {
  base::CrashFs disk;
  std::string mount_point = "/backup";
  const auto mount =
      std::make_shared<MountGuard>("/backup/etcd", [&](const std::string&) { return mount_point; });
  FolderStore store(
      disk, "/backup/etcd", [](const std::string&) { return 0; }, mount);
  FolderStore unused(
      disk, "/backup/etcd", [](const std::string&) { return 0; }, mount);
  ASSERT_TRUE(store.put("a/one", "1"));
  mount_point = "/";
  EXPECT_TRUE(store.put("a/two", "2")
                  .error()
                  .detail.starts_with("the archive's disk is not mounted at /backup;"));
  EXPECT_FALSE(unused.put("a/two", "2"));
  EXPECT_FALSE(store.list("")) << "an archive without files would begin again";
  EXPECT_FALSE(store.get("a/one"));
  EXPECT_FALSE(store.remove("a/one"));
  mount_point = "/backup";
  EXPECT_TRUE(store.put("a/two", "2"));
}

// A storage that fails for a moment must not look like one that holds less.
TEST(FolderStore, ReportsWhatItCannotList) {
  base::CrashFs disk;
  FolderStore store(disk, "/archive", [](const std::string&) { return 0; });
  ASSERT_TRUE(store.put("a/one", "1"));
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kList || !operation.path.ends_with("/a/"))
      return std::nullopt;
    return base::Fault{.code = Errc::kIo, .written = 0};
  });
  EXPECT_EQ(store.list("").error().code, Errc::kIo);
}

TEST(FolderStore, ReportsAnObjectWhoseSizeItCannotRead) {
  base::CrashFs disk;
  FolderStore store(disk, "/archive", [](const std::string&) { return 0; });
  ASSERT_TRUE(store.put("a/one", "1"));
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call != base::FileCall::kSize) return std::nullopt;
    return base::Fault{.code = Errc::kIo, .written = 0};
  });
  EXPECT_FALSE(store.list(""));
}

TEST(FolderStore, MayBeTheRootOfADisk) {
  base::CrashFs disk;
  FolderStore store(disk, "/archive", [](const std::string&) { return 0; });
  ASSERT_TRUE(store.put("a/one", "1"));
  ASSERT_TRUE(disk.make_directory("/archive/lost+found"));
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.path.find("lost+found") == std::string_view::npos) return std::nullopt;
    return base::Fault{.code = Errc::kIo, .written = 0};
  });
  const auto objects = store.list("");
  ASSERT_TRUE(objects) << describe(objects.error());
  EXPECT_EQ(objects->size(), 1u);
}

}  // namespace
}  // namespace etcd::archive
