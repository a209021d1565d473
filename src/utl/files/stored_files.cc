#include "utl/files/stored_files.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "base/data_files.h"
#include "wal/wal.h"

namespace etcd::utl {

namespace {

using FilePath = std::filesystem::path;

// Symbolic links stay, because the names on the path show the layout.
FilePath absolute_form(const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::absolute(path, ignored) / "").lexically_normal().parent_path();
}

Result<std::string> find_stored_db(base::FileSystem& files, const std::string& path) {
  if (!files.list(path)) {
    TRY(files.file_size(path));
    return path;
  }
  for (const std::string& db : {datadir::Paths(path).db, datadir::db_of_member(path),
                                base::join_path(path, data_files::kDb)}) {
    if (files.exists(db)) return db;
  }
  return fail(Errc::kNotExist, path + " has no database: neither db, snap/db nor member/snap/db");
}

// The places of a kept set's WAL if it is on another disk than the set's database.
std::vector<FilePath> kept_wal_places(const FilePath& set,
                                      const std::optional<datadir::Paths>& member) {
  const bool is_of_repair = set.parent_path().filename() == data_files::kKeptSets;
  if (!is_of_repair && !set.filename().string().starts_with(data_files::kReplacedPrefix)) return {};
  const FilePath name = is_of_repair ? data_files::kKeptSets / set.filename() : set.filename();
  FilePath data = is_of_repair ? set.parent_path().parent_path() : set.parent_path();
  for (const char* const inner : {data_files::kSnap, data_files::kMember}) {
    if (data.filename() == inner) data = data.parent_path();
  }
  const datadir::Paths around(data);
  const FilePath wal = absolute_form(member && member->has_wal_dir ? member->wal : around.wal);
  return {data / name / data_files::kWal, around.member / name / data_files::kWal,
          wal / name / data_files::kWal, wal / name, wal.string() + "." + name.string()};
}

std::vector<FilePath> wal_places(const FilePath& db, const std::optional<datadir::Paths>& member) {
  if (member && db == absolute_form(member->db)) return {member->wal};
  if (db.filename() != data_files::kDb) return {};
  const FilePath directory = db.parent_path();
  if (directory.filename() != data_files::kSnap) return kept_wal_places(directory, member);
  std::vector<FilePath> places = kept_wal_places(directory.parent_path(), member);
  places.insert(places.begin(), directory.parent_path() / data_files::kWal);
  return places;
}

// If a repair or a recovery replaces only the database, the member continues with its WAL.
bool is_kept_alone(const FilePath& db) {
  const FilePath set = db.parent_path();
  return set.filename() != data_files::kSnap &&
         set.parent_path().filename() == data_files::kKeptSets;
}

}  // namespace

Result<StoredFiles> find_stored_files(base::FileSystem& files, const std::string& path,
                                      const std::optional<datadir::Paths>& member) {
  TRY_ASSIGN(const std::string db, find_stored_db(files, path));
  const std::vector<FilePath> places = wal_places(absolute_form(db), member);
  for (const FilePath& place : places) {
    if (files.exists(place) && wal::exists(files, place))
      return StoredFiles{.db = db, .wal = place};
  }
  return StoredFiles{.db = db, .lacks_wal = !places.empty() && !is_kept_alone(absolute_form(db))};
}

}  // namespace etcd::utl
