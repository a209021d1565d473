#include "datadir/staging.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "base/data_files.h"
#include "base/new_folders.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "datadir/old_swap.h"
#include "datadir/replace_db.h"
#include "wal/wal.h"

namespace etcd::datadir {

namespace {

constexpr std::string_view kAside = data_files::kReplacedPrefix;
constexpr std::string_view kKeeping = "keeping";
constexpr std::string_view kInstalling = "installing";

struct Marker {
  std::string label;
  bool is_installing = false;
};

// The marker has the label and the phase, one in each line.
std::optional<Marker> read_marker(base::FileSystem& files, const Paths& paths) {
  constexpr std::uint64_t kMaxBytes = 128;
  if (!files.exists(paths.restore_marker())) return std::nullopt;
  const auto text = base::read_whole_file(files, paths.restore_marker(), kMaxBytes);
  if (!text || text->find_first_of(std::string_view("/\0", 2)) != std::string::npos)
    return std::nullopt;
  const auto lines = base::split(*text, '\n');
  if (lines.size() != 3 || (lines[1] != kKeeping && lines[1] != kInstalling)) return std::nullopt;
  return Marker{std::string(lines[0]), lines[1] == kInstalling};
}

std::filesystem::path normal_form(const std::string& directory) {
  std::error_code error;
  return (std::filesystem::absolute(directory, error) / "").lexically_normal();
}

}  // namespace

Staging::Staging(base::FileSystem& files, const Paths& paths, std::string label, SetOwner set_owner)
    : files_(files),
      paths_(paths),
      label_(std::move(label)),
      set_owner_(std::move(set_owner)),
      areas_{{{paths.member}, {paths.snap}, {paths.wal}}} {
  for (std::string& wal = areas_[2].place; wal.size() > 1 && wal.ends_with('/');) wal.pop_back();
}

// `is_apart` says whether a directory is on another disk than its parent.
template <typename IsApart>
void Staging::lay_out(IsApart is_apart) {
  const std::string aside = std::string(kAside) + label_;
  const auto place = [&](Area& area, std::string built, std::string kept, bool is_part) {
    const bool is_inside = is_apart(area.place);
    area.built = is_inside ? base::join_path(area.place, kBuilt) : std::move(built);
    area.aside = is_inside ? base::join_path(area.place, aside) : std::move(kept);
    area.is_part_of_member = is_part && !is_inside;
  };
  auto& [member, snap, wal] = areas_;
  place(member, base::join_path(paths_.data, kBuilt), base::join_path(paths_.data, aside), false);
  place(snap, base::join_path(member.built, data_files::kSnap),
        base::join_path(member.aside, data_files::kSnap), true);
  if (normal_form(wal.place) == normal_form(Paths(paths_.data).wal))
    return place(wal, base::join_path(member.built, data_files::kWal),
                 base::join_path(member.aside, data_files::kWal), true);
  place(wal, wal.place + data_files::kRestoredWalSuffix, wal.place + "." + aside, false);
}

void Staging::find_layout() {
  lay_out([&](const std::string& place) { return files_.exists(base::join_path(place, kBuilt)); });
}

Status Staging::begin() {
  if (can_resume(files_, paths_)) TRY(resume(files_, paths_, set_owner_));
  find_layout();
  TRY(remove_built());
  const std::string label = label_;
  const auto is_taken = [&](const Area& area) { return files_.exists(area.aside); };
  for (int attempt = 2;; label_ = label + "-" + std::to_string(attempt++)) {
    lay_out([&](const std::string& place) {
      return files_.exists(place) && !shares_disk(files_, place, base::parent_path(place));
    });
    if (std::ranges::none_of(areas_, is_taken)) break;
  }
  TRY(remove_built());
  TRY(base::make_durable_folder(files_, areas_[0].built));
  TRY(base::make_durable_folder(files_, areas_[1].built));
  return base::make_durable_folder(files_, base::parent_path(areas_[2].built));
}

Paths Staging::paths_in(std::string Area::*directory) const {
  Paths paths(paths_.data, areas_[2].*directory);
  paths.member = areas_[0].*directory;
  paths.snap = areas_[1].*directory;
  paths.db = base::join_path(paths.snap, data_files::kDb);
  return paths;
}

Result<std::vector<Kept>> Staging::install() {
  if (!files_.exists(paths_.member) && areas_[2].is_part_of_member) {
    TRY(files_.rename(areas_[0].built, paths_.member));
    TRY(files_.sync_directory(paths_.data));
    TRY(unmark());
    return std::vector<Kept>();
  }
  const Status marked = mark(Phase::kKeeping);
  auto kept = marked ? exchange(Phase::kKeeping) : fail(marked.error());
  if (!kept && can_resume(files_, paths_))
    kept.error().detail += "; the old data is kept, and the next start or restore continues";
  return kept;
}

Status Staging::discard() {
  return areas_[0].built.empty() || can_resume(files_, paths_) ? Status() : remove_built();
}

std::vector<Paths> Staging::kept_members(base::FileSystem& files, const Paths& paths) {
  std::set<std::string, std::greater<>> names;
  for (const std::string& directory : {paths.data, paths.member, paths.snap}) {
    for (const std::string& name : list_or_none(files, directory)) {
      if (name.starts_with(std::string(kAside) + "2")) names.insert(name);
    }
  }
  std::vector<Paths> members;
  for (const std::string& name : names) {
    Staging staging(files, paths, name.substr(kAside.size()));
    staging.lay_out([&](const auto& place) { return files.exists(base::join_path(place, name)); });
    members.push_back(staging.paths_in(&Area::aside));
  }
  return members;
}

std::optional<std::string> Staging::marked_label(base::FileSystem& files, const Paths& paths) {
  if (const auto marker = read_marker(files, paths)) return marker->label;
  return has_old_swap(files, paths) ? std::optional(std::string(kOldSwapLabel)) : std::nullopt;
}

Result<std::vector<Kept>> Staging::resume(base::FileSystem& files, const Paths& paths,
                                          const SetOwner& set_owner) {
  if (has_old_swap(files, paths)) {
    TRY_ASSIGN(const bool is_done, rewind_old_swap(files, paths));
    const Staging old(files, paths, std::string(kOldSwapLabel), set_owner);
    TRY(is_done ? old.unmark() : old.mark(Phase::kKeeping));
    if (is_done) return std::vector<Kept>();
  }
  const auto marker = read_marker(files, paths);
  if (!marker) return fail(Errc::kIo, "cannot read " + paths.restore_marker());
  Staging staging(files, paths, marker->label, set_owner);
  staging.find_layout();
  const Paths built = staging.built();
  const auto has_member = [&](const Paths& at) { return files.exists(at.db); };
  const bool has_db = has_member(built) || (marker->is_installing && has_member(paths));
  const bool has_wal =
      wal::exists(files, built.wal) || (marker->is_installing && wal::exists(files, paths.wal));
  if (!has_db || !has_wal) {
    return fail(Errc::kNotExist,
                (has_db ? built.wal : built.snap) + " is missing; is its disk mounted?");
  }
  // The marker of a killed process may not be durable yet.
  TRY(files.sync_directory(paths.data));
  return staging.exchange(marker->is_installing ? Phase::kInstalling : Phase::kKeeping);
}

// Directories come after their content, so that the new owner cannot change them meanwhile.
Status Staging::set_owners() const {
  if (!set_owner_) return {};
  std::vector<std::string> paths;
  for (const Area& area : areas_) {
    if (!area.is_part_of_member) paths.push_back(area.built);
  }
  for (std::size_t i = 0; i < paths.size(); ++i) {
    for (const std::string& name : list_or_none(files_, paths[i]))
      paths.push_back(base::join_path(paths[i], name));
  }
  for (const std::string& path : std::views::reverse(paths)) TRY(set_owner_(path));
  return {};
}

// An existing directory may be a symbolic link, which keeps its owner.
Status Staging::make_directory(const std::string& path) const {
  const bool is_new = !files_.exists(path);
  TRY(base::make_durable_folder(files_, path));
  TRY(files_.sync_directory(base::parent_path(path)));
  const Status given = set_owner_ ? set_owner_(path) : Status();
  return is_new ? given : Status();
}

Status Staging::mark(Phase phase) const {
  const std::string_view word = phase == Phase::kKeeping ? kKeeping : kInstalling;
  return write_atomically(files_, paths_.restore_marker(), label_ + "\n" + std::string(word) + "\n",
                          {.set_owner = set_owner_});
}

Result<std::vector<Kept>> Staging::exchange(Phase phase) {
  if (phase == Phase::kKeeping) {
    TRY(keep_old_files());
    TRY(mark(Phase::kInstalling));
  }
  TRY(put_new_files_in_place());
  TRY(remove_built());
  TRY(unmark());
  std::vector<Kept> kept;
  for (const Area& area : areas_) {
    if (!area.is_part_of_member && files_.exists(area.aside))
      kept.push_back({area.place, area.aside});
  }
  return kept;
}

Status Staging::keep_old_files() const {
  for (const Area& area : areas_) {
    const bool has_db = area.place == paths_.snap && files_.exists(paths_.db);
    if (has_db || !own_files(files_, area.place).empty()) {
      if (area.is_part_of_member) TRY(make_directory(areas_[0].aside));
      TRY(make_directory(area.aside));
    }
    TRY(set_aside_files(files_, area.place, area.aside));
  }
  return {};
}

// The WAL comes last, since it makes the member exist.
Status Staging::put_new_files_in_place() const {
  TRY_ASSIGN(const Permit permit, judge_replacement(Cause::kRestore, Containment::kUnknown));
  for (const Area& area : areas_) {
    TRY(make_directory(area.place));
    if (!files_.exists(area.built)) continue;
    TRY_ASSIGN(const std::vector<std::string> names, files_.list(area.built));
    for (const std::string& name : names) {
      const std::string built = base::join_path(area.built, name);
      if (std::ranges::count(areas_, built, &Area::built) > 0) continue;
      const std::string place = base::join_path(area.place, name);
      TRY(place == paths_.db
              ? replace_db(files_, permit, {.db = place, .new_db = built, .kept = area.aside})
              : put_in_place(files_, built, place, area.aside));
    }
  }
  return {};
}

Status Staging::remove_built() const {
  for (const Area& area : areas_) {
    if (!files_.exists(area.built)) continue;
    TRY(files_.remove_all(area.built));
    TRY(files_.sync_directory(base::parent_path(area.built)));
  }
  return {};
}

Status Staging::unmark() const {
  if (!files_.exists(paths_.restore_marker())) return {};
  TRY(files_.remove(paths_.restore_marker()));
  return files_.sync_directory(paths_.data);
}

}  // namespace etcd::datadir
