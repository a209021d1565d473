#include "base/disk_of.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <filesystem>

#include "base/file.h"

namespace etcd::base {

dev_t disk_of(const std::string& path) {
  struct stat found {};
  std::string existing = std::filesystem::absolute(path).string();
  while (::stat(existing.c_str(), &found) != 0 && existing != "/") existing = parent_path(existing);
  return found.st_dev;
}

std::string mount_point_of(const std::string& path) {
  std::string point = std::filesystem::absolute(path).string();
  const dev_t disk = disk_of(point);
  while (point != "/" && disk_of(parent_path(point)) == disk) point = parent_path(point);
  return point;
}

bool overwrites_in_place(const std::string& path) {
  constexpr std::uint32_t kZfs = 0x2fc12fc1;
  constexpr std::uint32_t kBcachefs = 0xca451a4e;
  constexpr std::array<std::uint32_t, 6> kOthers = {BTRFS_SUPER_MAGIC, kZfs,        kBcachefs,
                                                    F2FS_SUPER_MAGIC,  TMPFS_MAGIC, RAMFS_MAGIC};
  struct statfs found {};
  std::string existing = std::filesystem::absolute(path).string();
  while (::statfs(existing.c_str(), &found) != 0 && existing != "/")
    existing = parent_path(existing);
  return std::ranges::count(kOthers, static_cast<std::uint32_t>(found.f_type)) == 0;
}

}  // namespace etcd::base
