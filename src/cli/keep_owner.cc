#include "cli/keep_owner.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "base/file.h"
#include "base/go_text.h"

namespace etcd::cli {

namespace {

bool is_in_shared_folder(const std::string& path) {
  struct stat folder {};
  return ::stat(base::parent_path(path).c_str(), &folder) != 0 || (folder.st_mode & S_ISVTX) != 0;
}

// Returns false and sets errno if it fails.
bool copy_attributes(const struct stat& from, int to, bool with_mode) {
  struct stat present {};
  if (::fstat(to, &present) != 0) return false;
  const bool changes_owner = present.st_uid != from.st_uid || present.st_gid != from.st_gid;
  const bool changes_mode = with_mode && present.st_mode != from.st_mode;
  if (changes_mode && ::fchmod(to, from.st_mode & ACCESSPERMS) != 0) return false;
  if (changes_owner && ::fchown(to, from.st_uid, from.st_gid) != 0) return false;
  return !(changes_owner || changes_mode) || ::fsync(to) == 0;
}

}  // namespace

Status keep_owner(const ReplacedFile& file) {
  struct stat old {};
  if (::lstat(file.old_path.c_str(), &old) != 0 || !S_ISREG(old.st_mode)) return {};
  if (is_in_shared_folder(file.old_path)) return {};
  const int fd = ::open(file.new_path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  const bool keeps_mode = !file.is_secret || (old.st_mode & S_IRWXO) == 0;
  const bool is_kept = fd >= 0 && copy_attributes(old, fd, keeps_mode);
  const int error = errno;
  if (fd >= 0) ::close(fd);
  if (is_kept) return {};
  return fail(Errc::kIo, "chown " + file.new_path + ": " + base::error_text(error));
}

}  // namespace etcd::cli
