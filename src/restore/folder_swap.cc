#include "restore/folder_swap.h"

#include <ranges>
#include <utility>

#include "base/url.h"
#include "base/whole_file.h"
#include "restore/marker.h"

namespace etcd::restore {

namespace {

class Swapping {
 public:
  Swapping(base::FileSystem& files, const std::string& data_folder)
      : files_(files),
        data_folder_(data_folder),
        marker_(base::join_path(data_folder, kRestoreMarker)) {}

  Status run(const std::vector<FolderSwap>& swaps, AfterCrash after_crash) {
    const bool was_marked = files_.exists(marker_);
    Status done = mark(swaps, after_crash);
    if (done) done = rename_all(swaps);
    if (done) {
      done = unmark();
    } else if (undo() && !was_marked && unmark()) {
      return done;
    }
    if (!done) done.error().detail += "; the old data is kept, but run the restore again";
    return done;
  }

  Result<std::vector<FolderSwap>> resume() {
    std::vector<FolderSwap> swaps;
    if (!files_.exists(marker_)) return swaps;
    TRY_ASSIGN(const std::string text, base::read_whole_file(files_, marker_));
    const auto paths = base::split(text, '\0');
    std::vector<FolderSwap> left;
    for (std::size_t i = 0; i + 2 < paths.size(); i += 3) {
      const FolderSwap& swap = swaps.emplace_back(std::string(paths[i]), std::string(paths[i + 1]),
                                                  std::string(paths[i + 2]));
      if (files_.exists(swap.built)) {
        left.push_back(swap);
      } else if (!files_.exists(swap.place)) {
        return fail(Errc::kNotExist, swap.built + " is missing; is its disk mounted?");
      }
    }
    if (swaps.empty()) return swaps;
    // The last rename of a killed process may not be durable yet.
    for (const FolderSwap& swap : swaps) TRY(files_.sync_directory(base::parent_path(swap.place)));
    TRY(rename_all(left));
    TRY(unmark());
    return swaps;
  }

 private:
  Status mark(const std::vector<FolderSwap>& swaps, AfterCrash after_crash) {
    if (after_crash == AfterCrash::kResumable) {
      std::string text;
      for (const FolderSwap& swap : swaps)
        text += swap.place + '\0' + swap.built + '\0' + swap.aside + '\0';
      const std::string unfinished = marker_ + ".tmp";
      TRY_ASSIGN(const auto file, files_.open(unfinished, base::OpenMode::kCreateTruncate));
      TRY(file->pwrite(0, text));
      TRY(file->sync());
      TRY(files_.rename(unfinished, marker_));
    } else {
      TRY(files_.open(marker_, base::OpenMode::kCreate));
    }
    return files_.sync_directory(data_folder_);
  }

  Status rename_all(const std::vector<FolderSwap>& swaps) {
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
                    const std::vector<FolderSwap>& swaps, AfterCrash after_crash) {
  return Swapping(files, data_folder).run(swaps, after_crash);
}

Result<std::vector<FolderSwap>> resume_swaps(base::FileSystem& files,
                                             const std::string& data_folder) {
  return Swapping(files, data_folder).resume();
}

}  // namespace etcd::restore
