#include "member/archive_mount.h"

#include "base/disk_of.h"
#include "base/whole_file.h"
#include "member/startup.h"
#include "policy/archive/formats.h"
#include "s3/target.h"

namespace etcd::member {

std::shared_ptr<archive::MountGuard> guard_archive_mount(const Config& config,
                                                         base::FileSystem& files) {
  if (s3::is_s3(config.archive.to)) return nullptr;
  auto guard = std::make_shared<archive::MountGuard>(config.archive.to, base::mount_point_of);
  guard->expect_entries_of("/etc/fstab");
  const policy::ArchiveNote note = policy::read_archive_note(
      base::read_whole_file(files, paths_of(config).archive_writers()).value_or(""));
  if (note.folder == guard->folder()) guard->confirm(note.mount_point);
  return guard;
}

}  // namespace etcd::member
