// What a cluster begins with when all its members are empty: nothing, or a backup.
//
// Owner: RealHost. Both functions block on the storage.
#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "member/settings.h"
#include "member/start/facts.h"

namespace etcd::member {

// See StartHost::inspect_archive(). It needs --archive-to.
Result<ArchiveFacts> inspect_archive(const Config& config, base::FileSystem& files,
                                     ClusterId founded, base::Logger& log);

// Carries out --restore-from, as a cluster of one. The caller has locked the data directory.
Status restore_first_data(const Config& config, base::FileSystem& files,
                          const base::DirectoryLock& lock, base::Clock& clock, base::Logger& log);

}  // namespace etcd::member
