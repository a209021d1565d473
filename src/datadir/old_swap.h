// A restore of release 1.1.0 that was interrupted. Its marker is empty. It has built `member.tmp`
// and `<wal-dir>.restoring` completely, and renames them in this order.
#pragma once

#include <string_view>

#include "base/file.h"
#include "base/result.h"
#include "datadir/paths.h"

namespace etcd::datadir {

inline constexpr std::string_view kOldSwapLabel = "1.1.0";

// False, too, if the new db or the new WAL is nowhere.
bool has_old_swap(base::FileSystem& files, const Paths& paths);
// Returns true if both renames are done. Otherwise both directories are as they were built.
Result<bool> rewind_old_swap(base::FileSystem& files, const Paths& paths);

}  // namespace etcd::datadir
