// What a member knows about the mount of its archive's directory, also across its restarts.
#pragma once

#include <memory>
#include <string_view>

#include "archive/mount_guard.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/json_writer.h"
#include "member/settings.h"

namespace etcd::member {

// The guard expects the mounts of /etc/fstab, and the one that member/archive.json has for the same
// directory. Returns null if the archive is a bucket. Does not touch the directory.
std::shared_ptr<archive::MountGuard> guard_archive_mount(const Config& config,
                                                         base::FileSystem& files);
// Confirms the present mount if it has files of the cluster. Returns false if the expected mount is
// missing. It may hang.
bool look_at_mount(archive::MountGuard& guard, ClusterId cluster);

// These write and read the field "mount" of member/archive.json. An invalid field counts as
// missing.
void write_mount(const archive::MountGuard& guard, base::JsonWriter& json);
void read_mount(std::string_view json, archive::MountGuard& guard);

}  // namespace etcd::member
