// Checks a stopped member's db and WAL, or a snapshot, and changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/go_text.h"
#include "base/ids.h"
#include "base/result.h"
#include "utl/progress.h"

namespace etcd::utl {

// AffectedPart says what a damaged page should hold.
struct AffectedPart {
  PageId page;
  std::string bucket;  // It is empty for the list of buckets.
  // Only the bucket of the keys has revisions. Both ends are included; the last one is not known
  // for the last page.
  std::optional<Revision> first_revision = {};
  std::optional<Revision> last_revision = {};
};

struct FileCheck {
  std::string db_path;
  std::string wal_folder;  // It is empty for a snapshot.
  std::uint64_t pages = 0;
  std::uint64_t unsummed_pages = 0;
  std::vector<std::string> db_faults = {};
  std::vector<AffectedPart> affected = {};
  std::vector<std::string> wal_faults = {};

  bool is_sound() const { return db_faults.empty() && wal_faults.empty(); }
};

struct FilesToCheck {
  std::string place;            // It is a data folder, a db or a snapshot.
  std::string wal_folder = {};  // If it is empty, a data folder has the WAL in its usual place.
  base::Duration lock_timeout = {};
};

// Damage is part of the result. Needs as much memory as a start of the server.
// Errors: kLocked if a server uses the db, kNotExist, kUnsupported, kIo, those of `progress`.
Result<FileCheck> check_files(base::FileSystem& files, const FilesToCheck& wanted,
                              const Progress& progress);

}  // namespace etcd::utl
