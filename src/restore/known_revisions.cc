#include "restore/known_revisions.h"

#include <algorithm>

#include "bolt/read_file.h"
#include "datadir/kept_files.h"
#include "mvcc/newest_revision.h"

namespace etcd::restore {

Revision highest_archived_revision(const std::vector<archive::Chain>& catalog) {
  Revision highest;
  for (const archive::Chain& chain : catalog) {
    for (const archive::LogFile& file : chain.logs) highest = std::max(highest, file.revision);
    for (const archive::Base& base : chain.bases) highest = std::max(highest, base.revision);
  }
  return highest;
}

Revision revision_of_file(base::FileSystem& files, const std::string& path) {
  if (files.file_size(path).value_or(0) == 0) return {};  // Opening a pipe would consume it.
  const auto db = bolt::read_file(files, path);
  return db ? mvcc::newest_revision(*db).value_or(Revision()) : Revision();
}

Revision highest_kept_revision(base::FileSystem& files, const datadir::Paths& paths) {
  Revision highest;
  for (const std::string& db : datadir::KeptFiles(files, paths).all_old_dbs())
    highest = std::max(highest, revision_of_file(files, db));
  return highest;
}

}  // namespace etcd::restore
