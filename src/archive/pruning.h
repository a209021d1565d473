// Removes old versions of keys from a database that is built from an archive.
//
// The log removes no records, so a database that takes in a day of changes would be many times as
// large as a member's.
#pragma once

#include <cstddef>

#include "archive/rebuild.h"
#include "base/result.h"
#include "bolt/db.h"

namespace etcd::archive {

// A transaction holds its changes in memory, about three times over.
inline constexpr std::size_t kMaxTransactionBytes = std::size_t{1} << 20;

struct PruneOptions {
  Revision below = {};       // It must not exceed the database's revision.
  Revision done_below = {};  // An earlier call has finished with this `below`.
  // A pass over the database tracks so many keys. It tracks more if they fit into a KeySet with a
  // slot for so many of the database's bytes.
  std::size_t keys_per_pass = 98'304;
  std::size_t bytes_per_slot = 128;
};

// Of the records below revision `below`, leaves the newest of each key that exists. It first
// records `below` as the compact revision, and then erases the oldest records first. So after a
// crash, the database refuses reads of the missing history, and no deleted key returns.
// Errors: kCorrupt; those of the database and of `progress`.
Status prune(bolt::Db& db, const PruneOptions& options, const Progress& progress);

// Returns how many keys exist at the newest revision, with the memory that prune() takes.
// Errors: kCorrupt; those of `progress`.
Result<std::size_t> count_live_keys(const bolt::ReadTx& db, const Progress& progress);

}  // namespace etcd::archive
