// The only function that replaces or removes a member's database. tools/check_removals keeps other
// code from doing so.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "datadir/gate.h"

namespace etcd::datadir {

struct DbChange {
  std::string db;           // The path of the member's database, which may be missing.
  std::string new_db = {};  // A durable file. With kDiscard, an empty path only removes `db`.
  std::string kept = {};    // The directory for the old database, unless the verdict is kDiscard.
  std::string damage = {};  // The text of `damage.txt`, for kKeepBriefly.
};

// Blocks, and may be repeated after a crash. A kept database overwrites no file. The change is
// durable, except with kDiscard: those callers sync the directory themselves, since they survive a
// failed rename but not a failed sync. Errors: those of `files`.
Status replace_db(base::FileSystem& files, Permit permit, const DbChange& change);

}  // namespace etcd::datadir
