#include "member/archive_mount.h"

#include <gtest/gtest.h>

namespace etcd::member {
namespace {

TEST(ArchiveMount, ReadsASavedMountOnlyForTheSameDirectory) {
  const std::string file =
      R"({"version":1,"writers":[],"mount":{"archive":"/mnt/etcd","point":"/mnt"}})";
  const auto on_root = [](const std::string&) { return "/"; };
  archive::MountGuard same("/mnt/etcd/", on_root);
  archive::MountGuard other("/mnt/other", on_root);
  read_mount(file, same);
  read_mount(file, other);
  read_mount(R"({"mount":7})", other);
  EXPECT_FALSE(same.check());
  EXPECT_TRUE(other.check());
  base::JsonWriter json;
  write_mount(same, json.begin_object());
  EXPECT_EQ(json.end_object().take(), R"({"mount":{"archive":"/mnt/etcd","point":"/mnt"}})");
}

}  // namespace
}  // namespace etcd::member
