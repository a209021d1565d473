// Restores the members of a new cluster from an archive.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/follower.h"
#include "archive/store.h"
#include "archive/target.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "cluster/bootstrap.h"
#include "restore/db_state.h"
#include "restore/progress.h"
#include "restore/restore.h"

namespace etcd::restore {

// Returns a revision far above all that the archive has.
Revision revision_above(const std::vector<archive::Chain>& catalog);

struct ArchiveRestoreOptions {
  std::vector<archive::Chain> catalog = {};
  archive::Source source = {};  // archive::find_target() has found it in the catalog.
  Revision new_revision = revision_above(catalog);  // The members begin with it.
  MemberList members = {};
  std::string name = {};         // Only this member is restored; without a name, all are.
  std::string data_folder = {};  // Without a name, it gets a folder for each member.
  // It has the db already, but for what came last; then `name` is set.
  archive::Follower* follower = nullptr;
  // As in RestoreOptions; only with `name`.
  std::string wal_folder = {};
  const Replacement* replacement = nullptr;
  std::function<Status(const std::string& path)> set_owner = {};  // See RestoreOptions.
  // If it is set, it sees the db with its old members, and replaces `members`; only with `name`.
  std::function<Result<MemberList>(const std::string& db)> choose_members = {};
  std::optional<ClusterId> cluster_id = {};  // It replaces the id that follows from the members.
};

struct ArchiveRestored {
  archive::Source source = {};
  archive::Rebuilt state = {};
  Revision new_revision = {};
  cluster::Bootstrap cluster = {};
  std::vector<std::string> data_folders = {};
};

// Every machine that restores the same state gets a member of the same cluster; of another state
// it is another cluster, whose members refuse each other. Errors: those of archive/rebuild.h and
// restore/restore.h; then nothing is left behind, and the follower's folder keeps its data.
Result<ArchiveRestored> restore_archive(archive::Store& store, base::FileSystem& files,
                                        const ArchiveRestoreOptions& options, base::Logger& log,
                                        const Progress& progress);

}  // namespace etcd::restore
