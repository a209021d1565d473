#include "utl/archive_restore.h"

#include <algorithm>
#include <utility>

#include "apply/snapshot.h"
#include "cluster/member.h"
#include "utl/data_folder.h"
#include "utl/snapshot_copy.h"

namespace etcd::utl {

namespace {

constexpr std::int64_t kBillion = 1'000'000'000;

// A full billion, and one at least above all revisions that clients can have seen: their watches
// end, and caches are filled again.
Revision revision_above(const std::vector<archive::Chain>& catalog) {
  std::int64_t newest = 0;
  for (const archive::Chain& chain : catalog) {
    for (const archive::LogFile& file : chain.logs) newest = std::max(newest, file.revision.value);
    for (const archive::Base& base : chain.bases) newest = std::max(newest, base.revision.value);
  }
  return Revision((newest / kBillion + 2) * kBillion);
}

// Other machines may list the archive later, when its cluster has written more. So a goal that is
// the end of the chain gets the present end; an earlier one is the same for all of them.
archive::Goal exact_goal(const archive::Source& source) {
  const archive::Reach end = archive::reach_of(*source.chain, *source.base);
  if (source.goal.revision < end.revision) return source.goal;
  return {std::min(source.goal.index, end.index), std::min(source.goal.revision, end.revision)};
}

std::string token_of(const archive::Source& source, Revision new_revision) {
  const archive::Goal goal = exact_goal(source);
  return archive::chain_folder(*source.chain) + std::to_string(goal.index.value) + "/" +
         std::to_string(goal.revision.value) + "/" + std::to_string(new_revision.value);
}

class ArchiveRestore {
 public:
  ArchiveRestore(archive::Store& store, base::FileSystem& files,
                 const ArchiveRestoreOptions& options, base::Logger& log, const Progress& progress)
      : store_(store), files_(files), options_(options), log_(log), progress_(progress) {}

  Result<ArchiveRestored> run() {
    TRY_ASSIGN(source_,
               archive::find_target(store_, options_.catalog, options_.target, options_.cluster));
    done_.from = source_.chain->cluster;
    done_.new_revision = revision_above(options_.catalog);
    for (const cluster::InitialMember& member : options_.members) {
      if (!options_.name.empty() && member.name != options_.name) continue;
      const Status restored = restore_member(member.name);
      if (!restored) {
        remove_restored();
        return fail(restored.error());
      }
    }
    return std::move(done_);
  }

 private:
  Status restore_member(const std::string& name) {
    TRY_ASSIGN(const cluster::Bootstrap cluster,
               cluster::bootstrap(options_.members, token_of(source_, done_.new_revision), name));
    const std::string folder =
        options_.name.empty() ? base::join_path(options_.data_folder, name) : options_.data_folder;
    TRY(restore(files_, cluster,
                {.make_db = [&](const std::string& path) { return make_db(path); },
                 .data_folder = folder,
                 .wal_folder = options_.wal_folder,
                 .new_revision = done_.new_revision,
                 .replacement = options_.replacement},
                log_, progress_));
    done_.data_folders.push_back(folder);
    return {};
  }

  // All members begin with the same db.
  Status make_db(const std::string& path) {
    if (!done_.data_folders.empty()) {
      const std::string first = apply::db_path(snap_folder_of(done_.data_folders.front()));
      return copy_db(files_, {.from = first, .to = path, .check_digest = false}, progress_);
    }
    if (options_.follower != nullptr) {
      const archive::Source newest{source_.chain, source_.base, exact_goal(source_)};
      TRY_ASSIGN(done_.state, options_.follower->catch_up(newest, progress_));
      return options_.follower->move_to(path);
    }
    TRY_ASSIGN(done_.state, archive::rebuild({.store = store_,
                                              .files = files_,
                                              .chain = *source_.chain,
                                              .base = *source_.base,
                                              .goal = exact_goal(source_)},
                                             path, progress_));
    if (done_.state.has_other_digest) {
      log_.warn(
          "the archive's copy of the db has another digest than its base.json says; all pages in "
          "use are sound",
          {{"folder", source_.base->folder}});
    }
    return {};
  }

  void remove_restored() {
    for (const std::string& folder : done_.data_folders) (void)files_.remove_all(folder);
  }

  archive::Store& store_;
  base::FileSystem& files_;
  const ArchiveRestoreOptions& options_;
  base::Logger& log_;
  const Progress& progress_;
  archive::Source source_;
  ArchiveRestored done_;
};

}  // namespace

Result<ArchiveRestored> restore_archive(archive::Store& store, base::FileSystem& files,
                                        const ArchiveRestoreOptions& options, base::Logger& log,
                                        const Progress& progress) {
  return ArchiveRestore(store, files, options, log, progress).run();
}

}  // namespace etcd::utl
