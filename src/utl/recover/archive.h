// The acknowledged writes that an archive has, and the survivor of `etcdutl recover` lacks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "base/result.h"
#include "policy/quorum/recovery_files.h"
#include "utl/recover/plan.h"
#include "utl/settings.h"
#include "wal/log_contents.h"

namespace etcd::utl {

struct ArchivedSurvivor {
  const policy::Survivors& survivors;  // Its paths name the archive.
  const wal::LogContents& log;
  std::string data_folder;
  const World& world;
  bool has_key_flag = false;  // --key-file was given. If it is empty, no key may be used.
};

// If the archive reaches further than the log, prints the keys in between.
// Errors: those of opening and reading the archive.
Result<std::optional<LaterWrites>> look_for_later_writes(const ArchivedSurvivor& member);

// Returns the highest revision of any cluster in the archive. Errors: as above.
Result<Revision> read_highest_revision(const ArchivedSurvivor& member);

// Returns the writers whose chains the survivor knows to be its cluster's own, up to its last
// applied entry. It does not read the archive.
std::vector<archive::WriterId> trusted_writers(const ArchivedSurvivor& member);

// Writes the archive's db at `later.index` to `path`, checked and durable, and compares it with the
// survivor's keys. The caller removes the file. Errors: as above.
Result<datadir::Containment> fetch_archived_db(const ArchivedSurvivor& member,
                                               const LaterWrites& later, const std::string& path);

}  // namespace etcd::utl
