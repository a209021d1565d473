// The hash that `hashkv` prints. It equals the server's HashKV for the same revision.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "bolt/read_tx.h"
#include "mvcc/hash.h"
#include "utl/progress.h"

namespace etcd::utl {

// `revision` 0 is the newest one. Does not change the file. Needs as much memory as a server's key
// index. Errors: kCompacted, kFutureRevision, kCorrupt.
Result<mvcc::HashKv> history_hash(const bolt::ReadTx& db, Revision revision,
                                  const Progress& progress);

}  // namespace etcd::utl
