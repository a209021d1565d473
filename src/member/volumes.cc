#include "member/volumes.h"

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <utility>

#include "base/disk_of.h"

namespace etcd::member {

namespace {

// A mebibyte of zeros serves a thousand small syncs, and delays one of them about as much as a
// commit of the db does.
constexpr std::uint64_t kZeroFillBytes = 1 << 20;

}  // namespace

Volumes::Volumes(datadir::Paths paths, const base::FileSystem& files, base::Clock& clock)
    : paths_(std::move(paths)), data_(paths_.snap, files, clock) {
  if (base::disk_of(paths_.wal) != base::disk_of(paths_.snap))
    wal_.emplace(paths_.wal, files, clock);
}

void Volumes::configure(node::NodeOptions& options) {
  options.start.wal.zero_fill_bytes = base::overwrites_in_place(paths_.wal) ? kZeroFillBytes : 0;
  options.start.wal.retries_writes = base::is_local(paths_.wal);
  options.volumes = {.data = [this] { return measure_with_reserve(); },
                     .data_copies_on_write = base::copies_on_write(paths_.snap),
                     .on_wal_shortened = [this] { (wal_ ? *wal_ : data_).note_freed_space(); }};
  if (wal_) options.volumes.wal = [this] { return wal_->measure(); };
}

// The reserve's length says nothing where fallocate() is missing, or reserves nothing as on ZFS.
std::optional<base::VolumeSpace> Volumes::measure_with_reserve() {
  std::optional<base::VolumeSpace> space = data_.measure();
  const std::string path = paths_.reserve();
  if (struct stat reserve{}; space && ::stat(path.c_str(), &reserve) == 0)
    space->free_bytes += reserve.st_blocks * S_BLKSIZE;
  return space;
}

Status explain_read_only(Status status, const datadir::Paths& paths) {
  if (status || (!base::is_read_only(paths.snap) && !base::is_read_only(paths.wal))) return status;
  status.error().detail +=
      "; if a systemd unit makes the directory read-only, create it and name "
      "it in ReadWritePaths=";
  return status;
}

}  // namespace etcd::member
