// Removes old versions of keys from a db that is being restored.
//
// The log removes no records, so a db that takes in a day of changes would be many times as large
// as a member's. A restored cluster begins with a compaction, and never reads those versions.
#pragma once

#include "archive/rebuild.h"
#include "base/result.h"
#include "bolt/db.h"

namespace etcd::archive {

// Of the records below revision `below`, leaves the newest of each key that exists. The last record
// stays, too: it has the db's revision. Errors: kCorrupt; those of the db and of `progress`.
Status prune(bolt::Db& db, Revision below, const Progress& progress);

}  // namespace etcd::archive
