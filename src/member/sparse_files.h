// Keeps the guard against a full disk in force on files that others have written.
#pragma once

#include "base/file.h"
#include "base/log.h"
#include "datadir/paths.h"

namespace etcd::member {

// The member takes the length of its database and of its last WAL segment for space that it owns.
// But a copy of the data directory may have holes for their zeros, and Go's etcd grows its database
// by a hole. This allocates those holes, or warns.
void allocate_sparse_files(base::FileSystem& files, const datadir::Paths& paths,
                           base::Logger& logger);

}  // namespace etcd::member
