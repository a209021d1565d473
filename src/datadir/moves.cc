#include "datadir/moves.h"

#include <algorithm>
#include <array>

#include "apply/snapshot.h"
#include "base/data_files.h"
#include "base/file_number.h"
#include "base/new_folders.h"
#include "base/url.h"
#include "datadir/paths.h"

namespace etcd::datadir {

namespace {

// Segments, snapshots and received dbs begin with a number of 16 hex digits.
bool is_own_name(std::string_view name) {
  constexpr std::size_t kDigits = 16;
  using namespace data_files;
  constexpr std::array<std::string_view, 9> kNames = {
      kRepairNote,    kSurvivors,  kRecoveryOrder,       kArchiveWriters,     kWitnessNote,
      kReplicaMarker, kRecoveryDb, kNextSegmentsOfGo[0], kNextSegmentsOfGo[1]};
  const std::string segment = kSegmentSuffix;
  const std::string snapshot = kSnapshotSuffix;
  const std::array<std::string, 6> endings = {
      segment,  segment + kBrokenSuffix,  kReceivedDbSuffix,
      snapshot, snapshot + kBrokenSuffix, snapshot + kUnfinishedSuffix};
  if (std::ranges::count(kNames, name) > 0 || apply::index_file_id(name)) return true;
  const std::string_view numbers = name.substr(0, name.find('.'));
  const auto is_number = [](std::string_view text) {
    return text.size() == kDigits && base::parse_file_number(text);
  };
  return std::ranges::count(endings, name.substr(numbers.size())) > 0 &&
         std::ranges::all_of(base::split(numbers, '-'), is_number);
}

Status remove_if_present(base::FileSystem& files, const std::string& path) {
  return files.exists(path) ? files.remove(path) : Status();
}

// Errors: kExists if `to` is another file.
Status link_or_move(base::FileSystem& files, const std::string& from, const std::string& to) {
  Status linked = files.link(from, to);
  if (linked || linked.error().code != Errc::kUnsupported) return linked;
  return files.exists(to) ? Status(fail(Errc::kExists, to + " exists")) : files.rename(from, to);
}

Status keep(base::FileSystem& files, const std::string& path, const std::string& kept) {
  TRY(base::make_durable_folder(files, kept));
  const std::string name = base::join_path(kept, path.substr(path.rfind('/') + 1));
  Status linked = link_or_move(files, path, name);
  for (int number = 2; !linked && linked.error().code == Errc::kExists; ++number)
    linked = link_or_move(files, path, name + "." + std::to_string(number));
  return linked;
}

}  // namespace

// An old temporary file may be another user's, or a symbolic link.
Status write_atomically(base::FileSystem& files, const std::string& path, std::string_view bytes,
                        const WriteOptions& options) {
  const std::string temporary = path + std::string(options.temporary_suffix);
  TRY(remove_if_present(files, temporary));
  TRY_ASSIGN(const auto file, files.open(temporary, base::OpenMode::kCreateNew));
  TRY(file->pwrite(0, bytes));
  if (options.is_durable) TRY(file->sync());
  if (options.set_owner) TRY(options.set_owner(temporary));
  TRY(files.rename(temporary, path));
  return options.is_durable ? files.sync_directory(base::parent_path(path)) : Status();
}

std::vector<std::string> list_or_none(base::FileSystem& files, const std::string& directory) {
  if (!files.exists(directory)) return {};
  return files.list(directory).value_or(std::vector<std::string>());
}

// Device numbers would not show a bind mount. Linux compares the mounts before it looks for the
// file, so the answer is right on a full disk, too.
bool shares_disk(base::FileSystem& files, const std::string& directory, const std::string& other) {
  const std::string here = base::join_path(directory, data_files::kProbe);
  const std::string there = base::join_path(other, data_files::kProbe);
  (void)files.open(here, base::OpenMode::kCreateNew);
  const Status moved = files.rename(here, there);
  (void)remove_if_present(files, moved ? there : here);
  return moved || moved.error().code == Errc::kNotExist;
}

std::vector<std::string> own_files(base::FileSystem& files, const std::string& directory) {
  std::vector<std::string> names = list_or_none(files, directory);
  std::erase_if(names, [](const std::string& name) { return !is_own_name(name); });
  return names;
}

Status set_aside_files(base::FileSystem& files, const std::string& directory,
                       const std::string& kept) {
  if (!files.exists(directory)) return {};
  TRY_ASSIGN(std::vector<std::string> names, files.list(directory));
  std::erase_if(names, [](const std::string& name) { return !is_own_name(name); });
  for (const std::string& name : names) TRY(keep(files, base::join_path(directory, name), kept));
  if (!names.empty()) TRY(files.sync_directory(kept));
  for (const std::string& name : names)
    TRY(remove_if_present(files, base::join_path(directory, name)));
  return files.sync_directory(directory);
}

Status put_in_place(base::FileSystem& files, const std::string& built, const std::string& place,
                    const std::string& kept) {
  const bool is_beside = base::parent_path(built) == base::parent_path(place);
  const Status linked = is_beside && !files.exists(place) ? files.rename(built, place)
                                                          : link_or_move(files, built, place);
  if (!linked && linked.error().code != Errc::kExists) return linked;
  if (!linked) {
    TRY(keep(files, place, kept));
    TRY(files.sync_directory(kept));
    const std::string beside = place + data_files::kNewFileSuffix;
    TRY(remove_if_present(files, beside));
    // Without hard links, a crash would leave the file only at `beside`, where no retry looks.
    const bool needs_link = !is_beside && files.exists(place);
    if (needs_link) TRY(link_or_move(files, built, beside));
    TRY(files.rename(needs_link ? beside : built, place));
  }
  return files.sync_directory(base::parent_path(place));
}

}  // namespace etcd::datadir
