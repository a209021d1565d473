// Whether the cluster's history contains a member's state. Ids, terms and indexes cannot show that:
// a restore, a rollback, a start on empty disks and --force-new-cluster each begin a second history
// under the same ones. Only the data can.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "apply/state_machine.h"
#include "bolt/db.h"
#include "datadir/gate.h"
#include "mvcc/read_view.h"
#include "node/node.h"
#include "node/peers/ask_peer.h"

namespace etcd::node {

using datadir::Containment;

// Returns kRefuted if no sequence of writes and compactions leads from `earlier` to `later`, and
// kProven if `later` has the newest record of each key of `earlier`. The result is kUnknown if a
// compaction above the revision of `earlier` may have removed such a record. It reads only the two
// indexes.
Containment compare_histories(const mvcc::ReadView& earlier, const mvcc::ReadView& later);

// Asks the member at `url`, which has passed a read barrier, for its HashKV at the revision of
// `own`. Hashes are comparable only at equal compact revisions. It works with Go's members.
void ask_containment(const AskPeer& ask, const std::string& url, const HashKvResult& own,
                     std::function<void(Containment)> done);

// A stopped member's db that has passed all its checks, and the state in it.
struct SoundDb {
  std::unique_ptr<bolt::Db> db;
  std::unique_ptr<apply::StateMachine> machine;

  // Reads the whole file. Errors: kNotExist, kCorrupt, kLocked and those of the disk.
  static Result<SoundDb> open(base::FileSystem& files, const std::string& path,
                              const bolt::Options& options);

  bool has_keys() const { return machine->store().revision() > Revision(1); }
  // In term 1 a log only adds members, so a db with keys in that term comes from a restore.
  bool is_just_restored() const { return has_keys() && machine->applied_term() <= Term(1); }
  Result<HashKvResult> hash();
};

}  // namespace etcd::node
