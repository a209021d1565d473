#include "restore/restore.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "apply/db_meta.h"
#include "archive/known_writers.h"
#include "archive/succession.h"
#include "base/data_files.h"
#include "base/go_text.h"
#include "base/new_folders.h"
#include "bolt/compacted_copy.h"
#include "bolt/read_file.h"
#include "cluster/identity.h"
#include "datadir/contents.h"
#include "restore/db_state.h"
#include "restore/founding.h"
#include "restore/snapshot_copy.h"
#include "wal/wal.h"

namespace etcd::restore {

namespace {

std::string without_slash(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

bool is_within(const std::string& folder, const std::string& path) {
  const auto absolute = [](const std::string& text) {
    return std::filesystem::absolute(without_slash(text));
  };
  const std::filesystem::path below = absolute(path).lexically_relative(absolute(folder));
  return !below.empty() && *below.begin() != "..";
}

// Ignores the unfinished folder that a restore leaves behind after a power loss, and the folder
// that is in the root of each ext4 disk.
bool is_ignored(const std::string& name) {
  return name == datadir::Staging::kBuilt || name == "lost+found";
}

class Restore {
 public:
  Restore(base::FileSystem& files, const cluster::Bootstrap& cluster, const RestoreOptions& options,
          base::Logger& log, const Progress& progress)
      : files_(files), cluster_(cluster), options_(options), log_(log), progress_(progress) {}

  Status run() {
    TRY(check_folders());
    for (const std::string& folder : {base::parent_path(paths_.wal), paths_.data}) {
      for (std::string& missing : base::missing_folders(files_, folder))
        made_folders_.push_back(std::move(missing));
    }
    if (const Status locked = lock(); !locked) {
      if (locked.error().code != Errc::kLocked) remove_made_folders();
      return locked;
    }
    log_.info("restoring snapshot", description());
    Status built = build();
    if (built) {
      log_.info("restored snapshot", description());
      return {};
    }
    if (const Status removed = staging_.discard(); !removed) {
      log_.warn("failed to remove what was restored",
                {{"path", staging_.built().member}, base::LogField(removed.error())});
    }
    remove_made_folders();
    if (built.error().code == Errc::kNoSpace)
      built.error().detail += "; " + describe_needed_space();
    return built;
  }

 private:
  Status check_folders() const;
  Status lock();
  Status check_disk() const;
  Status lock_old_files();
  Status build();
  Status copy_snapshot(const std::string& db) const {
    return copy_db(files_,
                   {.from = options_.snapshot, .to = db, .check_digest = options_.check_digest},
                   progress_);
  }
  Status mark_as_successor(const datadir::Paths& built, const cluster::Bootstrap& cluster) const;
  Status renew_sums(const std::string& db) const;
  Status install();
  void undo_install() const;
  Status set_owner(const std::string& path);
  void remove_made_folders() const;
  std::string describe_needed_space() const;
  base::Logger::Fields description() const;

  base::FileSystem& files_;
  const cluster::Bootstrap& cluster_;
  const RestoreOptions& options_;
  base::Logger& log_;
  const Progress& progress_;
  const Replacement* const replacement_ = options_.replacement;
  const datadir::Paths paths_{options_.data_folder, without_slash(options_.wal_folder)};
  datadir::Staging staging_{files_, paths_,
                            replacement_ != nullptr ? replacement_->label : "restore",
                            [this](const std::string& path) { return set_owner(path); }};
  std::unique_ptr<base::DirectoryLock> lock_;
  std::vector<std::unique_ptr<base::File>> file_locks_;
  std::vector<std::string> made_folders_;  // the deepest first
  bool may_set_owner_ = true;
};

Status Restore::check_folders() const {
  for (const std::string& path : {paths_.data, paths_.wal}) {
    std::error_code error;
    (void)std::filesystem::absolute(path, error);
    if (error) {
      return fail(Errc::kInvalid, "cannot find " + base::go_quote(path) +
                                      " from the working directory: " + error.message());
    }
  }
  const auto names = files_.list(paths_.data);
  const bool is_missing = !names && names.error().code == Errc::kNotExist;
  const bool is_empty = names && std::ranges::all_of(*names, is_ignored);
  if (!is_missing && !(names && replacement_ != nullptr) && !is_empty) {
    return fail(Errc::kInvalid,
                "data-dir " + base::go_quote(paths_.data) + " not empty or could not be read");
  }
  if (files_.exists(paths_.wal) && replacement_ == nullptr)
    return fail(Errc::kInvalid, "wal-dir " + base::go_quote(paths_.wal) + " exists");
  if (is_within(paths_.wal, paths_.member))
    return fail(Errc::kInvalid, "wal-dir " + base::go_quote(paths_.wal) + " contains the data-dir");
  return {};
}

Status in_use(const Error& error, const std::string& path) {
  if (error.code != Errc::kLocked) return fail(error);
  return fail(Errc::kLocked, path + " is in use: stop the server before you restore");
}

Status Restore::lock() {
  TRY(lock_old_files());
  if (replacement_ != nullptr && replacement_->lock != nullptr) return check_disk();
  auto locked = datadir::lock(files_, paths_);
  if (!locked) return in_use(locked.error(), paths_.data);
  lock_ = std::move(*locked);
  return {};
}

Status Restore::check_disk() const {
  if ((lock_ ? lock_.get() : replacement_->lock)->is_current()) return {};
  return fail(Errc::kLocked, "a disk was mounted at " + paths_.data + " during the restore");
}

// Go's etcd locks only its db and its newest WAL segment.
Status Restore::lock_old_files() {
  file_locks_.clear();
  std::vector<std::string> paths = {paths_.db};
  std::vector<std::string> segments = datadir::list_or_none(files_, paths_.wal);
  std::erase_if(segments, [](const std::string& name) {
    return !name.ends_with(data_files::kSegmentSuffix);
  });
  if (!segments.empty()) paths.push_back(base::join_path(paths_.wal, segments.back()));
  for (const std::string& path : paths) {
    auto file = files_.open(path, base::OpenMode::kReadWrite);
    if (!file && file.error().code == Errc::kNotExist) continue;
    if (!file) return fail(file.error());
    if (const Status locked = (*file)->try_lock(); !locked) return in_use(locked.error(), path);
    file_locks_.push_back(std::move(*file));
  }
  return {};
}

// A restore into a new directory may be meant for another server, and replaces nothing.
Status check_server_can_open(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(files, path));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  Status supported = apply::check_supported(meta);
  if (!supported) supported.error().detail.insert(0, "the server cannot start from this backup: ");
  return supported;
}

Status Restore::build() {
  TRY(staging_.begin());
  const datadir::Paths built = staging_.built();
  TRY(options_.make_db ? options_.make_db(built) : copy_snapshot(built.db));
  if (options_.on_mismatch) TRY(renew_sums(built.db));
  if (replacement_ != nullptr) TRY(check_server_can_open(files_, built.db));
  TRY_ASSIGN(const cluster::Bootstrap cluster,
             options_.choose_cluster ? options_.choose_cluster(built.db) : cluster_);
  if (replacement_ != nullptr) TRY(mark_as_successor(built, cluster));
  TRY(found_log(files_, built.snap, built.wal, cluster));
  const auto before_commit = [this]() -> Status {
    TRY(progress_(1, 1));
    return options_.before_change ? options_.before_change() : Status();
  };
  TRY(found_db(files_, built.db,
               {.cluster = cluster,
                .revision_bump = options_.revision_bump,
                .new_revision = options_.new_revision,
                .log = log_,
                .before_commit = before_commit}));
  return install();
}

// A restore on other hosts may be a drill, which must not take the place of the real cluster.
Status Restore::mark_as_successor(const datadir::Paths& built,
                                  const cluster::Bootstrap& cluster) const {
  TRY_ASSIGN(const DbState backup, read_db_state(files_, built.db));
  const auto is_same_host = [](const cluster::Member& a, const cluster::Member& b) {
    return std::ranges::find_first_of(a.peer_urls, b.peer_urls) != a.peer_urls.end();
  };
  const auto shared = std::ranges::find_first_of(backup.members, cluster.members, is_same_host);
  if (shared == backup.members.end() && !replacement_->is_proven_successor) return {};
  // A db has no cluster id. It follows from the ids of the members, unless those have changed.
  const std::uint32_t mark =
      replacement_->successor_mark != 0
          ? replacement_->successor_mark
          : archive::mark_of_cluster(cluster::cluster_id(backup.member_ids()));
  return datadir::write_atomically(files_, built.archive_writers(),
                                   archive::to_json(archive::WriterList{.successor_mark = mark}));
}

Status Restore::renew_sums(const std::string& db) const {
  const std::string copy = db + data_files::kRescueSuffix;
  TRY_ASSIGN(const bolt::ReadTx damaged, bolt::read_file(files_, db, options_.on_mismatch));
  TRY(bolt::copy_compacted(files_, copy, damaged));
  TRY(files_.rename(copy, db));
  return files_.sync_directory(base::parent_path(db));
}

// Go's etcd may have started in the directory meanwhile.
Status Restore::install() {
  TRY(check_disk());
  TRY(lock_old_files());
  if (replacement_ == nullptr && files_.exists(paths_.db))
    return fail(Errc::kInvalid, "a server has started in " + paths_.data + " during the restore");
  TRY(staging_.set_owners());
  for (const std::string& folder : made_folders_) {
    if (files_.exists(folder)) TRY(set_owner(folder));
  }
  const auto kept = staging_.install();
  if (!kept && replacement_ == nullptr) undo_install();
  if (!kept) return fail(kept.error());
  if (replacement_ != nullptr && replacement_->on_kept)
    std::ranges::for_each(*kept, replacement_->on_kept);
  return {};
}

// Neither directory has had data before, so the same command can be run again.
void Restore::undo_install() const {
  for (const std::string& path :
       {paths_.wal, paths_.member, paths_.restore_marker() + data_files::kUnfinishedSuffix,
        paths_.restore_marker()}) {
    if (files_.exists(path) && !files_.remove_all(path)) return;
  }
}

// Root may lack the right to give files away, in a container or on a share.
Status Restore::set_owner(const std::string& path) {
  if (replacement_ != nullptr)
    return replacement_->set_owner ? replacement_->set_owner(path) : Status();
  if (!options_.set_owner || !may_set_owner_) return {};
  const Status given = options_.set_owner(path);
  may_set_owner_ = given.has_value();
  if (!given)
    log_.warn("failed to keep the owner of the data directory", {base::LogField(given.error())});
  return {};
}

// A folder stays if anything is in it.
void Restore::remove_made_folders() const {
  for (const std::string& folder : made_folders_) {
    if (files_.exists(folder)) (void)files_.remove(folder);
  }
}

// The db grows by one step when the restore writes to it.
std::string Restore::describe_needed_space() const {
  const std::uint64_t extra = bolt::Options().growth_bytes + wal::Options().segment_bytes;
  const std::uint64_t db = options_.make_db ? 0 : files_.file_size(options_.snapshot).value_or(0);
  return "in addition to the old data, the restore needs " +
         (db > 0 ? "about " + base::human_bytes(db + extra) + " for the database and the WAL"
                 : "the size of the database plus " + base::human_bytes(extra));
}

base::Logger::Fields Restore::description() const {
  return {{"path", options_.snapshot},
          {"wal-dir", paths_.wal},
          {"data-dir", paths_.data},
          {"snap-dir", paths_.snap},
          {"initial-memory-map-size", options_.initial_map_bytes}};
}

}  // namespace

Status restore(base::FileSystem& files, const cluster::Bootstrap& cluster,
               const RestoreOptions& options, base::Logger& log, const Progress& progress) {
  return Restore(files, cluster, options, log, progress).run();
}

}  // namespace etcd::restore
