// Finds the disk that a folder lies on.
#pragma once

#include <sys/types.h>

#include <string>

namespace etcd::base {

// If there is nothing at `path`, the disk of the nearest folder above it that exists: `path` would
// be created there.
dev_t disk_of(const std::string& path);

// The topmost folder above `path`, or itself, that lies on the same disk.
std::string mount_point_of(const std::string& path);

// False if the file system of `path` puts each write into a new block (btrfs, ZFS, bcachefs, F2FS)
// or has no device (tmpfs, ramfs). `path` need not exist, as for disk_of().
bool overwrites_in_place(const std::string& path);

}  // namespace etcd::base
