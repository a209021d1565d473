// What a cluster begins with when --join has found all its members empty: nothing, or a backup.
//
// Owner: RealHost. Both functions block on the storage.
#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "member/settings.h"

namespace etcd::member {

// For --require-empty-archive.
Status check_archive_is_empty(const Config& config, base::FileSystem& files, base::Logger& log);

// Carries out --restore-from, as a cluster of one. The caller has locked the data directory.
Status restore_first_data(const Config& config, base::FileSystem& files,
                          const base::DirectoryLock& lock, base::Clock& clock, base::Logger& log);

}  // namespace etcd::member
