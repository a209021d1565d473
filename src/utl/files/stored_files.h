// Finds the database and the WAL that a path stands for. The path is a snapshot, a database file,
// a data directory, or a set that a repair (datadir/kept_files.h) or a restore (datadir/staging.h)
// has kept. A set is spread over several directories if the member has several disks.
#pragma once

#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "datadir/paths.h"

namespace etcd::utl {

struct StoredFiles {
  std::string db;
  std::string wal = {};    // Empty if no WAL was found.
  bool lacks_wal = false;  // No WAL was found, although this layout has a WAL.
};

// `member` has the directories of this host's member, if they are known. Errors: kNotExist, kIo.
Result<StoredFiles> find_stored_files(base::FileSystem& files, const std::string& path,
                                      const std::optional<datadir::Paths>& member = {});

}  // namespace etcd::utl
