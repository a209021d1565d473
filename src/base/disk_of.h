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

// These describe the file system of `path`, which need not exist, as for disk_of().

// True if a write needs free space even where it replaces other bytes: btrfs, ZFS and bcachefs.
bool copies_on_write(const std::string& path);
// True for tmpfs and ramfs.
bool is_in_memory(const std::string& path);
// False for those five, and for F2FS, which also puts each write into a new block.
bool overwrites_in_place(const std::string& path);
// True for the usual local file systems, where a write that fails says nothing about earlier ones.
// NFS fails a write because an earlier one was lost, and the next sync then succeeds.
bool is_local(const std::string& path);
// True if it is mounted read-only for this process.
bool is_read_only(const std::string& path);

}  // namespace etcd::base
