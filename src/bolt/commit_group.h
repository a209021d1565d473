// A commit group makes several commits atomic, for a tool whose changes do not fit into memory.
//
// The commits of a group write their pages, but no meta page, and they do not sync. begin_read()
// shows them at once. If the process dies or the Db is closed before the group is finished, the
// file opens with the version from before the group. The pages of that version are not reused
// until the group is finished.
//
// Owner: the writer of the Db, between transactions.
#pragma once

#include "base/result.h"
#include "bolt/db.h"

namespace etcd::bolt {

void begin_commit_group(Db& db);
// Makes the group's commits durable. After an error, Db::is_writable() is false.
Status finish_commit_group(Db& db);

}  // namespace etcd::bolt
