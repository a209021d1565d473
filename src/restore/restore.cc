#include "restore/restore.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>

#include "apply/snapshot.h"
#include "base/go_text.h"
#include "base/new_folders.h"
#include "bolt/compacted_copy.h"
#include "bolt/read_file.h"
#include "restore/founding.h"
#include "restore/marker.h"
#include "restore/snapshot_copy.h"

namespace etcd::restore {

namespace {

constexpr const char* kUnfinished = "member.tmp";

std::string without_slash(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

// `path` relative to `folder`, "." for the folder itself; nothing if it is not within the folder.
std::optional<std::string> path_below(const std::string& folder, const std::string& path) {
  const auto absolute = [](const std::string& text) {
    return std::filesystem::absolute(without_slash(text));
  };
  const std::filesystem::path below = absolute(path).lexically_relative(absolute(folder));
  if (below.empty() || *below.begin() == "..") return std::nullopt;
  return below.string();
}

class Restore {
 public:
  Restore(base::FileSystem& files, const cluster::Bootstrap& cluster, const RestoreOptions& options,
          base::Logger& log, const Progress& progress)
      : files_(files), cluster_(cluster), options_(options), log_(log), progress_(progress) {}

  Status run() {
    TRY(check_folders());
    if (replacement_ != nullptr) TRY(lock_old_member());
    // This restore is about to overwrite the folders that an earlier marker lists.
    if (has_resumable_marker()) {
      TRY_ASSIGN(const auto marker, files_.open(marker_, base::OpenMode::kCreateTruncate));
      TRY(marker->sync());
    }
    log_.info("restoring snapshot", description());
    for (const std::string& folder : {base::parent_path(wal_), options_.data_folder}) {
      for (std::string& missing : base::missing_folders(files_, folder))
        made_folders_.push_back(std::move(missing));
    }
    const Status built = build();
    if (!built && !has_resumable_marker()) remove_what_was_made();
    if (built) log_.info("restored snapshot", description());
    return built;
  }

 private:
  bool has_resumable_marker() const {
    return files_.exists(marker_) && files_.file_size(marker_).value_or(1) > 0;
  }
  Status check_folders() const;
  Status build();
  Status copy_snapshot(const std::string& db) const {
    return copy_db(files_,
                   {.from = options_.snapshot, .to = db, .check_digest = options_.check_digest},
                   progress_);
  }
  Status renew_sums(const std::string& db) const;
  Status put_in_place();
  Status lock_old_member();
  Status set_owners(const std::function<Status(const std::string&)>& set_owner) const;
  std::vector<FolderSwap> swaps() const;
  Status replace_old_member();
  void remove_what_was_made() const;
  void remove(const std::string& path) const;
  base::Logger::Fields description() const;

  base::FileSystem& files_;
  const cluster::Bootstrap& cluster_;
  const RestoreOptions& options_;
  base::Logger& log_;
  const Progress& progress_;
  const Replacement* const replacement_ = options_.replacement;
  const std::string member_ = base::join_path(options_.data_folder, "member");
  const std::string marker_ = base::join_path(options_.data_folder, kRestoreMarker);
  const std::string unfinished_ = base::join_path(options_.data_folder, kUnfinished);
  const std::string wal_ = options_.wal_folder.empty() ? base::join_path(member_, "wal")
                                                       : without_slash(options_.wal_folder);
  // If the log belongs into the member's folder, it is built together with the rest of the folder.
  const std::optional<std::string> wal_in_member_ = path_below(member_, wal_);
  const std::string built_wal_ = wal_in_member_
                                     ? base::join_path(unfinished_, *wal_in_member_)
                                     : wal_ + (replacement_ != nullptr ? ".restoring" : "");
  std::vector<std::unique_ptr<base::File>> locks_;  // on the old member's files
  std::vector<std::string> made_folders_;           // the deepest first
};

// Ignores the unfinished folder that a restore leaves behind after a power loss, and the folder
// that is in the root of each ext4 disk.
bool is_ignored(const std::string& name) {
  return name == kUnfinished || name == "lost+found";
}

Status Restore::check_folders() const {
  const std::string& folder = options_.data_folder;
  const auto names = files_.list(folder);
  const bool is_missing = !names && names.error().code == Errc::kNotExist;
  const bool is_empty = names && std::ranges::all_of(*names, is_ignored);
  if (!is_missing && !(names && replacement_ != nullptr) && !is_empty) {
    return fail(Errc::kInvalid,
                "data-dir " + base::go_quote(folder) + " not empty or could not be read");
  }
  if (files_.exists(wal_) && replacement_ == nullptr)
    return fail(Errc::kInvalid, "wal-dir " + base::go_quote(wal_) + " exists");
  if (path_below(wal_, member_))
    return fail(Errc::kInvalid, "wal-dir " + base::go_quote(wal_) + " contains the data-dir");
  return {};
}

Status Restore::build() {
  const std::string snap = base::join_path(unfinished_, "snap");
  TRY(files_.remove_all(unfinished_));
  if (replacement_ != nullptr) TRY(files_.remove_all(built_wal_));
  TRY(base::make_durable_folder(files_, snap));
  const std::string db = apply::db_path(snap);
  TRY(options_.make_db ? options_.make_db(db) : copy_snapshot(db));
  if (options_.on_mismatch) TRY(renew_sums(db));
  if (replacement_ != nullptr && replacement_->check_db) TRY(replacement_->check_db(db));
  TRY(found_db(files_, db,
               {.cluster = cluster_,
                .revision_bump = options_.revision_bump,
                .new_revision = options_.new_revision,
                .log = log_}));
  TRY(base::make_durable_folder(files_, base::parent_path(built_wal_)));
  TRY(found_log(files_, snap, built_wal_, cluster_));
  TRY(progress_(1, 1));
  return replacement_ != nullptr ? replace_old_member() : put_in_place();
}

Status Restore::renew_sums(const std::string& db) const {
  const std::string copy = db + ".tmp.rescue";
  TRY_ASSIGN(const bolt::ReadTx damaged, bolt::read_file(files_, db, options_.on_mismatch));
  TRY(bolt::copy_compacted(files_, copy, damaged));
  TRY(files_.rename(copy, db));
  return files_.sync_directory(base::parent_path(db));
}

Status Restore::put_in_place() {
  // Root may lack the right to give files away, in a container or on a share.
  if (const Status given = options_.set_owner ? set_owners(options_.set_owner) : Status(); !given)
    log_.warn("failed to keep the owner of the data directory", {base::LogField(given.error())});
  TRY(files_.rename(unfinished_, member_));
  return files_.sync_directory(options_.data_folder);
}

// A server locks its db and its newest WAL segment.
Status Restore::lock_old_member() {
  locks_.clear();
  std::vector<std::string> paths = {apply::db_path(base::join_path(member_, "snap"))};
  std::vector<std::string> segments = files_.list(wal_).value_or(std::vector<std::string>());
  std::erase_if(segments, [](const std::string& name) { return !name.ends_with(".wal"); });
  if (!segments.empty()) paths.push_back(base::join_path(wal_, segments.back()));
  for (const std::string& path : paths) {
    auto file = files_.open(path, base::OpenMode::kReadWrite);
    if (!file && file.error().code == Errc::kNotExist) continue;
    if (!file) return fail(file.error());
    const Status locked = (*file)->try_lock();
    if (!locked && locked.error().code == Errc::kLocked)
      return fail(Errc::kLocked, path + " is in use: stop the server before you restore");
    TRY(locked);
    locks_.push_back(std::move(*file));
  }
  return {};
}

// Folders come after their content, so that the new owner cannot change them meanwhile.
Status Restore::set_owners(const std::function<Status(const std::string&)>& set_owner) const {
  std::vector<std::string> paths = {unfinished_};
  if (!wal_in_member_) paths.push_back(built_wal_);
  for (std::size_t i = 0; i < paths.size(); ++i) {
    for (const std::string& name : files_.list(paths[i]).value_or(std::vector<std::string>()))
      paths.push_back(base::join_path(paths[i], name));
  }
  std::ranges::reverse(paths);
  std::ranges::copy_if(made_folders_, std::back_inserter(paths),
                       [&](const std::string& folder) { return files_.exists(folder); });
  for (const std::string& path : paths) TRY(set_owner(path));
  return {};
}

std::vector<FolderSwap> Restore::swaps() const {
  for (int attempt = 1;; ++attempt) {
    const std::string aside =
        "before-" + replacement_->label + (attempt > 1 ? "-" + std::to_string(attempt) : "");
    std::vector<FolderSwap> all = {
        {member_, unfinished_, base::join_path(options_.data_folder, aside)}};
    if (!wal_in_member_) all.push_back({wal_, built_wal_, wal_ + "." + aside});
    const auto is_taken = [&](const FolderSwap& swap) { return files_.exists(swap.aside); };
    if (std::ranges::none_of(all, is_taken)) return all;
  }
}

Status Restore::replace_old_member() {
  if (replacement_->set_owner) TRY(set_owners(replacement_->set_owner));
  TRY(lock_old_member());  // a server may have started in an empty folder meanwhile
  const std::vector<FolderSwap> all = swaps();
  TRY(swap_folders(
      files_, options_.data_folder, all,
      replacement_->is_resumable ? AfterCrash::kResumable : AfterCrash::kRestoreAgain));
  for (const FolderSwap& swap : all) {
    if (replacement_->on_kept && files_.exists(swap.aside)) replacement_->on_kept(swap);
  }
  return {};
}

void Restore::remove_what_was_made() const {
  for (const std::string& path : {unfinished_, built_wal_, built_wal_ + ".tmp"}) remove(path);
  if (replacement_ == nullptr) remove(member_);
  for (const std::string& folder : made_folders_) {
    if (files_.exists(folder))
      (void)files_.remove(folder);  // stays if another process has put something there
  }
}

void Restore::remove(const std::string& path) const {
  const Status removed = files_.remove_all(path);
  if (!removed)
    log_.warn("failed to remove what was restored",
              {{"path", path}, base::LogField(removed.error())});
}

base::Logger::Fields Restore::description() const {
  return {{"path", options_.snapshot},
          {"wal-dir", wal_},
          {"data-dir", options_.data_folder},
          {"snap-dir", base::join_path(member_, "snap")},
          {"initial-memory-map-size", options_.initial_map_bytes}};
}

}  // namespace

Status restore(base::FileSystem& files, const cluster::Bootstrap& cluster,
               const RestoreOptions& options, base::Logger& log, const Progress& progress) {
  return Restore(files, cluster, options, log, progress).run();
}

}  // namespace etcd::restore
