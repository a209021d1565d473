#include "utl/file_owner.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "base/file.h"
#include "base/go_text.h"
#include "base/url.h"
#include "base/whole_number.h"

namespace etcd::utl {

std::optional<FileOwner> find_user(std::string_view passwd, const std::string& user) {
  for (const std::string_view line : base::split(passwd, '\n')) {
    const auto fields = base::split(line, ':');
    if (fields.size() < 4 || (fields[0] != user && fields[2] != user)) continue;
    const auto uid = base::whole_number<uid_t>(fields[2]);
    const auto gid = base::whole_number<gid_t>(fields[3]);
    if (uid && gid) return FileOwner{*uid, *gid};
  }
  return std::nullopt;
}

Result<FileOwner> nearest_owner(const std::string& path) {
  for (std::string at = path;; at = base::parent_path(at)) {
    struct stat info {};
    if (::stat(at.c_str(), &info) == 0) return FileOwner{info.st_uid, info.st_gid};
    const int error = errno;
    if (error != ENOENT || base::parent_path(at) == at)
      return fail(Errc::kIo, "stat " + at + ": " + base::error_text(error));
  }
}

std::function<Status(const std::string& path)> owner_keeper(const std::string& folder) {
  struct stat info {};
  if (::geteuid() != 0 || ::stat(folder.c_str(), &info) != 0 || info.st_uid == 0) return {};
  const FileOwner owner{info.st_uid, info.st_gid};
  return [owner](const std::string& path) { return set_owner(path, owner); };
}

Status set_owner(const std::string& path, FileOwner owner) {
  const int file = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  const bool is_set =
      file >= 0 && ::fchown(file, owner.user, owner.group) == 0 && ::fsync(file) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (is_set) return {};
  return fail(Errc::kIo, "chown " + path + ": " + base::error_text(error));
}

}  // namespace etcd::utl
