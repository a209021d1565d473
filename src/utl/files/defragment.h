// Defragment: rewrites the db of a stopped member without its free pages.
#pragma once

#include <string>

#include "base/file.h"
#include "base/go_text.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/page_sums.h"
#include "utl/progress.h"

namespace etcd::utl {

// Writes a new file and replaces the old one atomically, so the disk needs space for both. After a
// failure only the old file is left. If a server has locked the db, waits for at most
// `lock_timeout` (0: no limit) and then fails with kLocked. With `on_mismatch`, damaged pages are
// copied as they are, and get new sums.
Status defragment(base::FileSystem& files, const std::string& data_folder,
                  base::Duration lock_timeout, base::Logger& log, const Progress& progress,
                  const bolt::OnMismatch& on_mismatch = {});

}  // namespace etcd::utl
