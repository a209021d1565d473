// MountGuard: keeps an archive's directory from being used while its disk is not mounted.
//
// The mount point is then a directory on another disk. Files that are written there would be hidden
// once the archive's disk is back, and a listing would show an empty archive.
//
// Owner: all stores of one directory, from any thread.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "base/result.h"

namespace etcd::archive {

class MountGuard {
 public:
  using MountPointOf = std::function<std::string(const std::string& path)>;

  // Does not touch the directory.
  MountGuard(const std::string& folder, MountPointOf mount_point_of);

  // Notes that the directory's disk belongs at `point`, unless that is not on the directory's path.
  void expect(const std::string& point);
  // The same for each entry of a file in the format of /etc/fstab. The file may be missing.
  void expect_entries_of(const std::string& table);
  // The same for a mount on which the archive's files have been seen.
  void confirm(const std::string& point);

  // Looks at the directory, which may hang, and expects its present mount from then on. Returns the
  // mount point. Errors: kIo.
  Result<std::string> check();

  // The directory's absolute path.
  const std::string& folder() const { return folder_; }
  // The deepest confirmed mount point; "/" if there is none. Only this one should outlast the
  // process: another disk may have covered the archive by mistake.
  std::string confirmed() const;

 private:
  void deepen(std::string& known, const std::string& point);

  const std::string folder_;
  const MountPointOf mount_point_of_;
  mutable std::mutex mutex_;  // It guards the members below.
  std::string expected_ = "/";
  std::string confirmed_ = "/";
};

}  // namespace etcd::archive
