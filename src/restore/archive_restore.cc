#include "restore/archive_restore.h"

#include <algorithm>
#include <utility>

#include "archive/succession.h"
#include "base/clock.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"
#include "restore/known_revisions.h"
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
    if (options_.replacement != nullptr) {
      TRY_ASSIGN(const auto all, archive::find_histories(store_, options_.catalog));
      replacement_ = *options_.replacement;
      const archive::Source& source = options_.source;
      replacement_.successor_mark = archive::mark_for_successor(
          source.history, all, base::system_clock().wall_ns() / 1'000'000);
      // Nothing is lost by choosing a cluster that begins with the very end of the last history.
      replacement_.is_proven_successor =
          archive::lineage_of(*source.history, all) == options_.replacement->successor_mark ||
          (source.goal.index == archive::end_of(*source.history).index &&
           archive::last_successor(source.history, all) == source.history);
    }
    std::vector<std::string> names = {options_.name};
    if (options_.name.empty()) {
      names.clear();
      for (const cluster::InitialMember& member : options_.members) names.push_back(member.name);
    }
    for (const std::string& name : names) {
      const auto restored = archive::read_with_fallback(store_, options_.catalog, done_.source,
                                                        [&](const auto& source) {
                                                          done_.source = source;
                                                          return restore_member(name);
                                                        });
      if (!restored) {
        remove_restored();
        return fail(take_back_copy(restored.error()));
      }
    }
    if (const Status removed = follower_ != nullptr ? follower_->remove_lent() : Status(); !removed)
      log_.warn("failed to remove the standing copy", {base::LogField(removed.error())});
    if (done_.source.shortfall.empty()) done_.source.shortfall = done_.state.shortfall;
    return std::move(done_);
  }

 private:
  Status restore_member(const std::string& name) {
    const std::string folder =
        options_.name.empty() ? base::join_path(options_.data_folder, name) : options_.data_folder;
    const bool is_new = !files_.exists(folder);
    const auto choose_cluster = [&](const std::string&) -> Result<cluster::Bootstrap> {
      TRY_ASSIGN(done_.cluster,
                 cluster::bootstrap(members_, token_of(done_.source, done_.new_revision), name));
      done_.cluster.cluster_id = options_.cluster_id.value_or(done_.cluster.cluster_id);
      return done_.cluster;
    };
    TRY(restore(
        files_, {},
        {.make_db = [&](const datadir::Paths& built) { return make_db(built.db); },
         .choose_cluster = choose_cluster,
         .before_change = [&] { return follower_ != nullptr ? follower_->lend() : Status(); },
         .data_folder = folder,
         .wal_folder = options_.wal_folder,
         .new_revision = done_.new_revision,
         .replacement = options_.replacement != nullptr ? &replacement_ : nullptr,
         .set_owner = options_.set_owner},
        log_, progress_));
    done_.data_folders.push_back(folder);
    made_folders_.push_back(is_new ? folder : datadir::Paths(folder).member);
    return {};
  }

  Status choose_members(const std::string& db) {
    if (!options_.choose_members) return {};
    TRY_ASSIGN(members_, options_.choose_members(db));
    return {};
  }

  // All members begin with the same db.
  Status make_db(const std::string& path) {
    if (!done_.data_folders.empty()) {
      const std::string first = datadir::Paths(done_.data_folders.front()).db;
      return copy_db(files_, {.from = first, .to = path, .check_digest = false}, progress_);
    }
    const archive::Source& source = done_.source;
    if (follower_ != nullptr) return link_copy(path);
    TRY_ASSIGN(done_.state, archive::rebuild({.store = store_,
                                              .files = files_,
                                              .chain = *source.history,
                                              .base = *source.base,
                                              .goal = source.goal,
                                              .accepts_less = source.target.accepts_less,
                                              .pruning = archive::Pruning::kAll},
                                             path, progress_));
    if (done_.state.has_other_digest) {
      log_.warn(
          "the archive's copy of the db has another digest than its base.json says; all pages in "
          "use are sound",
          {{"folder", source.base->folder}});
    }
    return choose_members(path);
  }

  // The standing copy keeps a name in its own folder, so no cleanup of `path` can lose its data.
  Status link_copy(const std::string& path) {
    TRY_ASSIGN(done_.state,
               follower_->catch_up(done_.source, progress_, archive::Follower::Use::kRestore));
    const std::string& copy = follower_->db_path();
    TRY(choose_members(copy));
    if (files_.link(copy, path)) return {};
    return copy_db(files_, {.from = copy, .to = path, .check_digest = false}, progress_);
  }

  Error take_back_copy(Error error) {
    const Status taken = follower_ != nullptr ? follower_->take_back(done_.state) : Status();
    if (!taken) error.detail += "\n" + taken.error().detail;
    return error;
  }

  // A directory that was there before stays: it may be a link, or a disk with a lost+found.
  void remove_restored() {
    for (const std::string& folder : made_folders_) (void)files_.remove_all(folder);
  }

  archive::Store& store_;
  base::FileSystem& files_;
  const ArchiveRestoreOptions& options_;
  base::Logger& log_;
  const Progress& progress_;
  archive::Follower* const follower_ = options_.follower;
  Replacement replacement_;
  std::vector<std::string> made_folders_;
  MemberList members_ = options_.members;
  ArchiveRestored done_{.source = options_.source, .new_revision = options_.new_revision};
};

}  // namespace

Revision revision_above(const std::vector<archive::Chain>& catalog) {
  return mvcc::revision_far_above(highest_archived_revision(catalog));
}

Result<ArchiveRestored> restore_archive(archive::Store& store, base::FileSystem& files,
                                        const ArchiveRestoreOptions& options, base::Logger& log,
                                        const Progress& progress) {
  return ArchiveRestore(store, files, options, log, progress).run();
}

}  // namespace etcd::restore
