// The archive of --archive-to as the source from which the only member of a cluster repairs itself.
//
// Owner: the start of the server, or the worker of a damaged member. The functions block on the
// storage.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "member/settings.h"

namespace etcd::member {

// Errors: kNotExist without --archive-to; those of s3/open_archive.h.
Result<std::unique_ptr<archive::Store>> open_source_archive(const Config& config,
                                                            base::FileSystem& files,
                                                            base::Logger& log);

// Lists the archive twice, some seconds apart. Errors: kNotExist if it is empty; kInvalid if it has
// grown in between; those of the storage.
Result<std::vector<archive::Chain>> list_quiet_archive(archive::Store& store, Duration interval);

// Writes a db that the member's WAL continues to the new file `path`, checked and durable, and
// returns its applied index:
//   the WAL's newest snapshot <= index <= the WAL's last entry, and the entry at index is committed
// The db is of this cluster and of this very history, so replaying the WAL gives the same results
// as the first time. It reads the WAL while it holds `wal_mutex`, and changes no file of the
// member. Errors: kNotExist if the archive has no such db; kCorrupt if the WAL is damaged, or ends
// before the archive; those of the storage and of `files`. After an error there is no file at
// `path`.
Result<LogIndex> write_db_from_archive(const Config& config, base::FileSystem& files,
                                       const std::string& path, std::mutex& wal_mutex,
                                       base::Logger& log);

// For --repair=lossy: replaces the member by the only member of a new cluster with the newest state
// of the archive, as `etcdutl archive restore` does, and keeps the old folders under other names.
// Errors: kNotExist if the archive is empty; kInvalid unless the archive has one current history,
// of a cluster with one member, and has stopped growing; kInvalid if the member's db is sound and
// newer; those of the storage and of `files`. The old member is never lost.
Status restore_member_from_archive(const Config& config, base::FileSystem& files,
                                   const base::DirectoryLock& lock, base::Logger& log);

}  // namespace etcd::member
