// The highest revisions that an archive and old files know. A bump has to exceed them.
//
// Each function returns 0 if it finds nothing that it can read.
#pragma once

#include <string>
#include <vector>

#include "archive/catalog.h"
#include "base/file.h"
#include "base/ids.h"
#include "datadir/paths.h"

namespace etcd::restore {

Revision highest_archived_revision(const std::vector<archive::Chain>& catalog);
// `path` is a database or a snapshot.
Revision revision_of_file(base::FileSystem& files, const std::string& path);
// Reads the databases that a restore, a repair or a person has moved aside in the data directory.
Revision highest_kept_revision(base::FileSystem& files, const datadir::Paths& paths);

}  // namespace etcd::restore
