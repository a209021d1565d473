// The steps from which every replacement of a member's files is made. Each is durable when it
// returns, and may be repeated after a crash.
//
// They move files, never directories, since a directory may be a mount point or a symbolic link. A
// file gets its new name by a hard link before it loses the old one, if the file system has links.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/data_files.h"
#include "base/file.h"
#include "base/result.h"

namespace etcd::datadir {

// Gives a new file or directory to the server's user. It may be empty.
using SetOwner = std::function<Status(const std::string& path)>;

struct WriteOptions {
  SetOwner set_owner = {};
  std::string_view temporary_suffix =
      data_files::kUnfinishedSuffix;  // Two processes that write a file need one each.
  bool is_durable = true;
};

// Readers see the old bytes or the new ones.
Status write_atomically(base::FileSystem& files, const std::string& path, std::string_view bytes,
                        const WriteOptions& options = {});

std::vector<std::string> list_or_none(base::FileSystem& files, const std::string& directory);

// Whether files can be moved from `directory` to `other`. Both must exist.
bool shares_disk(base::FileSystem& files, const std::string& directory, const std::string& other);

// The names of a member's own files in one of its directories, without the db. Files of other
// programs are never moved.
std::vector<std::string> own_files(base::FileSystem& files, const std::string& directory);

// Moves own_files() to the directory `kept`, which is made if need be. No file is overwritten: if
// its name is taken, it gets a number.
Status set_aside_files(base::FileSystem& files, const std::string& directory,
                       const std::string& kept);

// Gives the file `built` the name `place`, which is never absent in between. An earlier file of
// that name goes to the directory `kept`. If `built` is in another directory, it may keep its
// name, too. For a member's database, call replace_db().
Status put_in_place(base::FileSystem& files, const std::string& built, const std::string& place,
                    const std::string& kept);

}  // namespace etcd::datadir
