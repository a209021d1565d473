// Exchanges a member's folders for restored ones, and keeps the old ones under other names.
//
// It only renames. A marker (restore/marker.h) is durable before the first rename and is
// removed after the last. So after any failure or power loss the folders are all old, all new, or
// marked.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"

namespace etcd::restore {

// Three paths in one parent folder.
struct FolderSwap {
  std::string place;  // may be missing
  std::string built;  // complete and durable
  std::string aside;  // must not exist
};

// With kResumable, the marker lists the swaps, so that resume_swaps() can finish them.
enum class AfterCrash : std::uint8_t { kRestoreAgain, kResumable };

// If a rename fails, the earlier ones are undone as far as the disk allows. A marker of an earlier
// attempt is removed only on success. Errors: those of `files`.
Status swap_folders(base::FileSystem& files, const std::string& data_folder,
                    const std::vector<FolderSwap>& swaps, AfterCrash after_crash);

// Finishes the swaps that the marker lists, and returns them. It changes nothing and returns none
// if there is no such marker. Errors: those of `files`.
Result<std::vector<FolderSwap>> resume_swaps(base::FileSystem& files,
                                             const std::string& data_folder);

}  // namespace etcd::restore
