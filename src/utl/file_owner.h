// The user and group that a restored member's files belong to.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::utl {

struct FileOwner {
  uid_t user = 0;
  gid_t group = 0;

  friend bool operator==(const FileOwner&, const FileOwner&) = default;
};

// Looks a name or a number up in the text of /etc/passwd.
std::optional<FileOwner> find_user(std::string_view passwd, const std::string& user);

// The owner of `path`, or of the nearest folder above it that exists.
Result<FileOwner> nearest_owner(const std::string& path);

// If root writes into an existing folder of another user, returns a function that gives a file to
// that user. Otherwise the function is empty.
std::function<Status(const std::string& path)> owner_keeper(const std::string& folder);

// Durably sets the owner of one file or folder. Fails on a symbolic link.
Status set_owner(const std::string& path, FileOwner owner);

}  // namespace etcd::utl
