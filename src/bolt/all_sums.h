// Gives sums to all pages of a db at once, for a tool that builds a db from a copy of another one.
#pragma once

#include "base/result.h"
#include "bolt/db.h"

namespace etcd::bolt {

// Reads all pages, and commits if some have no sum. Errors: those of a transaction.
Status add_all_sums(Db& db);

}  // namespace etcd::bolt
