// Applies the writes of a delta to the buckets beside `key`: users, leases, members and alarms.
#pragma once

#include "archive/log_format.h"
#include "base/ids.h"
#include "base/result.h"
#include "bolt/write_tx.h"

namespace etcd::archive {

// Applies all of them.
Status apply_writes(bolt::WriteTx& tx, const Delta& delta);

// The revisions in (after, last].
struct AppliedRevisions {
  Revision after;
  Revision last;
};

// Applies the writes that came before the revision after `applied.last`. `tx` has the delta's
// changes of the revisions `applied` already. A delta that catches up does not say when its writes
// happened. If it changes users or leases, this takes the users of its end and the leases of both
// ends, and returns false.
Result<bool> apply_writes_up_to(bolt::WriteTx& tx, const Delta& delta,
                                const AppliedRevisions& applied);

}  // namespace etcd::archive
