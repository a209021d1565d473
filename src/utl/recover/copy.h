// The copy that `etcdutl recover` keeps of a survivor's data.
//
// A member applies the entries of a leader with another history until it notices the difference.
// Its own values may then be left only in old revisions, which the recovery compacts.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "datadir/paths.h"
#include "utl/progress.h"
#include "wal/log_contents.h"

namespace etcd::utl {

// Writes a database to `path` that has all revisions of the member's database, and the later writes
// in `log`. Syncs the file, but not its name. The server may run. After an error, the caller
// removes the file. Errors: those of bolt::read_file_in_use(), of `files` and of `progress`.
Status copy_survivor_data(base::FileSystem& files, const datadir::Paths& member,
                          const wal::LogContents& log, const std::string& path,
                          const Progress& progress);

}  // namespace etcd::utl
