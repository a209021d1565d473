#include "restore/archive_restore.h"

#include <algorithm>
#include <utility>

#include "archive/folder_store.h"
#include "archive/known_writers.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"
#include "restore/snapshot_copy.h"

namespace etcd::restore {

namespace {

// Hosts that restore different states must get different clusters. Later files in the archive do
// not change the token of a state.
std::string token_of(const archive::Source& source, Revision new_revision) {
  const archive::Goal& goal = source.goal;
  return cluster::to_hex(archive::chain_of_goal(source)) + "/" + std::to_string(goal.index.value) +
         (goal.is_in_outage ? "+/" : "/") + std::to_string(goal.revision.value) + "/" +
         std::to_string(new_revision.value);
}

class ArchiveRestore {
 public:
  ArchiveRestore(archive::Store& store, base::FileSystem& files,
                 const ArchiveRestoreOptions& options, base::Logger& log, const Progress& progress)
      : store_(store), files_(files), options_(options), log_(log), progress_(progress) {}

  Result<ArchiveRestored> run() {
    TRY_ASSIGN(done_.source, archive::find_target(store_, options_.catalog, options_.target));
    end_ = {.chain = done_.source.history->id,
            .index = archive::end_of(*done_.source.history).index};
    successor_mark_ = archive::successor_mark(*done_.source.history);
    done_.new_revision = revision_above(options_.catalog);
    for (const cluster::InitialMember& member : options_.members) {
      if (!options_.name.empty() && member.name != options_.name) continue;
      const auto restored = archive::read_with_fallback(store_, options_.catalog, done_.source,
                                                        [&](const auto& source) {
                                                          done_.source = source;
                                                          return restore_member(member.name);
                                                        });
      if (!restored) {
        remove_restored();
        return fail(restored.error());
      }
    }
    if (done_.source.shortfall.empty()) done_.source.shortfall = done_.state.shortfall;
    return std::move(done_);
  }

 private:
  Status restore_member(const std::string& name) {
    TRY_ASSIGN(
        const cluster::Bootstrap cluster,
        cluster::bootstrap(options_.members, token_of(done_.source, done_.new_revision), name));
    const std::string folder =
        options_.name.empty() ? base::join_path(options_.data_folder, name) : options_.data_folder;
    TRY(restore(files_, cluster,
                {.make_db = [&](const datadir::Paths& built) { return make_member_files(built); },
                 .data_folder = folder,
                 .wal_folder = options_.wal_folder,
                 .new_revision = done_.new_revision,
                 .replacement = options_.replacement,
                 .set_owner = options_.set_owner},
                log_, progress_));
    done_.data_folders.push_back(folder);
    return {};
  }

  Status make_member_files(const datadir::Paths& built) {
    TRY(make_db(built.db));
    return mark_as_successor(built);
  }

  // All members begin with the same db.
  Status make_db(const std::string& path) {
    if (!done_.data_folders.empty()) {
      const std::string first = datadir::Paths(done_.data_folders.front()).db;
      return copy_db(files_, {.from = first, .to = path, .check_digest = false}, progress_);
    }
    const archive::Source& source = done_.source;
    if (options_.follower != nullptr) {
      TRY_ASSIGN(done_.state,
                 options_.follower->catch_up(source, progress_, archive::Follower::Use::kRestore));
      return options_.follower->move_to(path);
    }
    TRY_ASSIGN(done_.state, archive::rebuild({.store = store_,
                                              .files = files_,
                                              .chain = *source.history,
                                              .base = *source.base,
                                              .goal = source.goal,
                                              .accepts_less = source.target.accepts_less,
                                              .drops_history = true},
                                             path, progress_));
    if (done_.state.has_other_digest) {
      log_.warn(
          "the archive's copy of the db has another digest than its base.json says; all pages in "
          "use are sound",
          {{"folder", source.base->folder}});
    }
    return {};
  }

  // Only a restore that replaces a member does this: any other may be a drill.
  Status mark_as_successor(const datadir::Paths& built) const {
    if (options_.replacement == nullptr) return {};
    if (done_.source.history->id != end_.chain || done_.source.goal.index != end_.index) return {};
    archive::FolderStore member(files_, built.member, archive::file_changed_ms);
    return member.put(std::string(datadir::kArchiveWriters),
                      archive::to_json(archive::WriterList{.successor_mark = successor_mark_}));
  }

  void remove_restored() {
    for (const std::string& folder : done_.data_folders) (void)files_.remove_all(folder);
  }

  archive::Store& store_;
  base::FileSystem& files_;
  const ArchiveRestoreOptions& options_;
  base::Logger& log_;
  const Progress& progress_;
  archive::Origin end_;  // The history ends here.
  std::uint32_t successor_mark_ = 0;
  ArchiveRestored done_;
};

}  // namespace

Revision revision_above(const std::vector<archive::Chain>& catalog) {
  std::int64_t newest = 0;
  for (const archive::Chain& chain : catalog) {
    for (const archive::LogFile& file : chain.logs) newest = std::max(newest, file.revision.value);
    for (const archive::Base& base : chain.bases) newest = std::max(newest, base.revision.value);
  }
  return mvcc::revision_far_above(Revision(newest));
}

Result<ArchiveRestored> restore_archive(archive::Store& store, base::FileSystem& files,
                                        const ArchiveRestoreOptions& options, base::Logger& log,
                                        const Progress& progress) {
  return ArchiveRestore(store, files, options, log, progress).run();
}

}  // namespace etcd::restore
