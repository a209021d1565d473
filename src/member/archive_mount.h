// What a member knows about the mount of its archive's directory, also across its restarts.
#pragma once

#include <memory>

#include "archive/mount_guard.h"
#include "base/file.h"
#include "member/settings.h"

namespace etcd::member {

// The guard expects the mounts of /etc/fstab, and the one that member/archive.json has for the same
// directory. Returns null if the archive is a bucket. Does not touch the directory.
std::shared_ptr<archive::MountGuard> guard_archive_mount(const Config& config,
                                                         base::FileSystem& files);

}  // namespace etcd::member
