#include "restore/folder_swap.h"

#include <ranges>
#include <utility>

#include "restore/marker.h"

namespace etcd::restore {

namespace {

class Swapping {
 public:
  Swapping(base::FileSystem& files, const std::string& data_folder)
      : files_(files),
        data_folder_(data_folder),
        marker_(base::join_path(data_folder, kRestoreMarker)) {}

  Status run(const std::vector<FolderSwap>& swaps) {
    const bool was_marked = files_.exists(marker_);
    Status done = mark_and_rename(swaps);
    if (done) {
      done = unmark();
    } else if (undo() && !was_marked && unmark()) {
      return done;
    }
    if (!done) done.error().detail += "; the old data is kept, but run the restore again";
    return done;
  }

 private:
  Status mark_and_rename(const std::vector<FolderSwap>& swaps) {
    TRY(files_.open(marker_, base::OpenMode::kCreate));
    TRY(files_.sync_directory(data_folder_));
    for (const FolderSwap& swap : swaps) {
      if (files_.exists(swap.place)) TRY(rename(swap.place, swap.aside));
      TRY(rename(swap.built, swap.place));
    }
    return {};
  }

  Status rename(const std::string& from, const std::string& to) {
    TRY(files_.rename(from, to));
    renamed_.emplace_back(from, to);
    return files_.sync_directory(base::parent_path(to));
  }

  Status undo() {
    for (const auto& [from, to] : std::views::reverse(renamed_)) {
      TRY(files_.rename(to, from));
      TRY(files_.sync_directory(base::parent_path(from)));
    }
    return {};
  }

  Status unmark() {
    if (files_.exists(marker_)) TRY(files_.remove(marker_));
    return files_.sync_directory(data_folder_);
  }

  base::FileSystem& files_;
  const std::string& data_folder_;
  const std::string marker_;
  std::vector<std::pair<std::string, std::string>> renamed_;
};

}  // namespace

Status swap_folders(base::FileSystem& files, const std::string& data_folder,
                    const std::vector<FolderSwap>& swaps) {
  return Swapping(files, data_folder).run(swaps);
}

}  // namespace etcd::restore
