#include "base/disk_of.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <initializer_list>

#include "base/file.h"

namespace etcd::base {

namespace {

constexpr std::uint32_t kZfsMagic = 0x2fc12fc1;
constexpr std::uint32_t kBcachefsMagic = 0xca451a4e;

struct statfs file_system_of(const std::string& path) {
  struct statfs found {};
  std::string existing = std::filesystem::absolute(path).string();
  while (::statfs(existing.c_str(), &found) != 0 && existing != "/")
    existing = parent_path(existing);
  return found;
}

bool is_one_of(const std::string& path, std::initializer_list<std::uint32_t> types) {
  return std::ranges::count(types, static_cast<std::uint32_t>(file_system_of(path).f_type)) > 0;
}

}  // namespace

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

bool copies_on_write(const std::string& path) {
  return is_one_of(path, {BTRFS_SUPER_MAGIC, kZfsMagic, kBcachefsMagic});
}

bool is_in_memory(const std::string& path) {
  return is_one_of(path, {TMPFS_MAGIC, RAMFS_MAGIC});
}

bool overwrites_in_place(const std::string& path) {
  return !copies_on_write(path) && !is_in_memory(path) && !is_one_of(path, {F2FS_SUPER_MAGIC});
}

bool is_local(const std::string& path) {
  return !overwrites_in_place(path) ||
         is_one_of(path, {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC});
}

bool is_read_only(const std::string& path) {
  return (file_system_of(path).f_flags & ST_RDONLY) != 0;
}

}  // namespace etcd::base
