#include "datadir/kept_files.h"

#include <algorithm>

#include "base/data_files.h"
#include "base/disk_of.h"
#include "base/go_text.h"
#include "base/new_folders.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "datadir/contents.h"
#include "datadir/moves.h"
#include "datadir/replace_db.h"
#include "wal/wal.h"

namespace etcd::datadir {

namespace {

// Turns the zeros at the end of the file into a hole. Most of the last WAL segment is such zeros.
Status free_trailing_zeros(base::FileSystem& files, const std::string& path) {
  constexpr std::uint64_t kPieceBytes = 1 << 20;
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kReadWrite));
  TRY_ASSIGN(const std::uint64_t size, file->size());
  const std::string zeros(kPieceBytes, '\0');
  std::string piece = zeros;
  std::uint64_t end = size;
  for (; end >= kPieceBytes; end -= kPieceBytes) {
    TRY_ASSIGN(const std::size_t read, file->pread(end - kPieceBytes, piece.data(), kPieceBytes));
    if (read != kPieceBytes || piece != zeros) break;
  }
  if (end == size) return {};
  TRY(file->truncate(end));
  return file->truncate(size);
}

}  // namespace

std::string KeptFiles::set_for(const std::string& directory, std::int64_t set) const {
  const bool is_apart = (directory == paths_.wal && paths_.has_wal_dir) ||
                        !shares_disk(files_, directory, paths_.member);
  return base::join_path(
      base::join_path(is_apart ? directory : paths_.member, data_files::kKeptSets),
      std::to_string(set));
}

// The WAL goes last: as long as a part of it is there, the directory says which id it had.
Status KeptFiles::set_aside(Permit permit, std::int64_t set) {
  TRY(remove_damaged_dbs(set));
  const std::string kept = base::join_path(set_for(paths_.snap, set), data_files::kSnap);
  if (files_.exists(paths_.db) && files_.file_size(paths_.db).value_or(1) > 0) {
    TRY_ASSIGN(const auto empty, files_.open(paths_.new_db(), base::OpenMode::kCreateTruncate));
    TRY(empty->sync());
    TRY(replace_db(files_, permit, {.db = paths_.db, .new_db = paths_.new_db(), .kept = kept}));
  }
  TRY(set_aside_files(files_, paths_.snap, kept));
  const std::string kept_wal = base::join_path(set_for(paths_.wal, set), data_files::kWal);
  TRY(set_aside_files(files_, paths_.wal, kept_wal));
  for (const std::string& name : list_or_none(files_, kept_wal))
    (void)free_trailing_zeros(files_, base::join_path(kept_wal, name));
  return {};
}

Result<std::string> KeptFiles::keep_copy(const std::string& copy, std::int64_t set,
                                         const SetOwner& set_owner) {
  while (find(set)) ++set;
  const std::string directory = directory_for_db(set);
  for (const std::string& level : {base::parent_path(directory), directory}) {
    TRY(base::make_durable_folder(files_, level));
    if (set_owner) TRY(set_owner(level));
  }
  if (set_owner) TRY(set_owner(copy));
  TRY(files_.rename(copy, base::join_path(directory, data_files::kDb)));
  TRY(files_.sync_directory(directory));
  TRY(files_.sync_directory(paths_.snap));
  return directory;
}

// A new member needs a whole segment at once. If it catches up by entries, its WAL grows with its
// db until a lack of space makes it remove old segments.
Status KeptFiles::check_space_for_new_member(const FreeBytes& free_bytes) const {
  const auto size_of = [&](const std::string& path) { return files_.file_size(path).value_or(0); };
  const std::uint64_t db = size_of(paths_.db);
  const std::uint64_t segment = wal::Options().segment_bytes;
  const std::uint64_t prepared =
      std::min(segment, size_of(base::join_path(paths_.wal, data_files::kNextSegment)));
  const std::uint64_t for_wal = segment - prepared + std::min(db, segment);
  std::uint64_t for_db = db / 8 * 9;
  for (const Set& set : sets()) {
    if (set.is_damaged)
      for_db -= std::min(for_db, size_of(base::join_path(set.path, data_files::kDb)));
  }
  const auto check = [&](const std::string& directory, std::uint64_t needed) -> Status {
    if (free_bytes(directory) >= needed) return {};
    const std::string kept = base::join(kept_for_good(), ", ");
    return fail(Errc::kNoSpace,
                "a new member needs " + base::human_bytes(needed) + " of free space in " +
                    directory +
                    ", in addition to the kept files; enlarge the disk, or free some space" +
                    (kept.empty() ? "" : ", for example by moving away " + kept));
  };
  if (base::disk_of(paths_.wal) == base::disk_of(paths_.snap))
    return check(paths_.snap, for_db + for_wal);
  TRY(check(paths_.wal, for_wal));
  return check(paths_.snap, for_db);
}

std::vector<KeptFiles::Set> KeptFiles::sets() const {
  std::vector<Set> found;
  for (const std::string& directory : {paths_.snap, paths_.member, paths_.wal}) {
    const std::string parent = base::join_path(directory, data_files::kKeptSets);
    for (const std::string& name : list_or_none(files_, parent)) {
      const std::string path = base::join_path(parent, name);
      if (const auto time_s = base::whole_number<std::int64_t>(name))
        found.push_back(
            {*time_s, path, files_.exists(base::join_path(path, data_files::kDamageReport))});
    }
  }
  return found;
}

std::optional<std::string> KeptFiles::find(std::int64_t set) const {
  for (Set& one : sets()) {
    if (one.time_s == set) return std::move(one.path);
  }
  return std::nullopt;
}

Result<bool> KeptFiles::remove_damaged_dbs(std::int64_t before_s) {
  bool has_removed = false;
  for (const Set& set : sets()) {
    if (!set.is_damaged || set.time_s >= before_s) continue;
    if (const std::string db = base::join_path(set.path, data_files::kDb); files_.exists(db))
      TRY(files_.remove(db));
    TRY(files_.remove(base::join_path(set.path, data_files::kDamageReport)));
    TRY_ASSIGN(const std::vector<std::string> others, files_.list(set.path));
    if (others.empty()) TRY(files_.remove_all(set.path));
    has_removed = true;
  }
  return has_removed;
}

std::vector<std::string> KeptFiles::kept_for_good() const {
  std::vector<std::string> paths;
  for (const Set& set : sets()) {
    if (!set.is_damaged) paths.push_back(set.path);
  }
  for (const std::string& name : list_or_none(files_, paths_.data)) {
    if (name.starts_with(data_files::kReplacedPrefix + std::string(kRepairLabel)))
      paths.push_back(base::join_path(paths_.data, name));
  }
  return paths;
}

std::vector<std::string> KeptFiles::all_old_dbs() const {
  std::vector<std::string> directories;
  for (const Set& set : sets()) directories.push_back(set.path);
  for (const std::string& parent : {paths_.data, paths_.member, paths_.snap}) {
    for (const std::string& name : list_or_none(files_, parent))
      directories.push_back(base::join_path(parent, name));
  }
  std::vector<std::string> dbs;
  for (const std::string& directory : directories) {
    for (const std::string& db : {base::join_path(directory, data_files::kDb),
                                  db_of_member(directory), Paths(directory).db}) {
      if (db != paths_.db && files_.exists(db)) dbs.push_back(db);
    }
  }
  return dbs;
}

}  // namespace etcd::datadir
