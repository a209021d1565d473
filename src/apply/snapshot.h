// Installing a leader's snapshot: the received db takes the place of this member's, in an order
// that survives a crash at any point.
//
// Files: <snap>/db is the member's db; <snap>/<index as 16 hex digits>.snap.db is a received one,
// complete and durable under that name before the WAL says a word about it. The WAL's snapshot
// record is what decides: a db older than it must be replaced at the next start
// (finish_interrupted_install), and until the record is durable the old db stays.
//
// Two indexes: raft counts on from the snapshot's, and the db is at its own. Invariant:
//   snapshot's index <= received db's index
// A Go member sends a db that is ahead when it has been killed and has no entry of its new term
// yet.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apply/state_machine.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "mvcc/index_file.h"
#include "raft/types.h"

namespace etcd::apply {

// "<folder>/db" and "<folder>/<index>.snap.db".
std::string db_path(const std::string& snap_folder);
std::string received_db_path(const std::string& snap_folder, LogIndex index);
// Dbs that are not finished: one that is being received, and the copy that a Defragment makes. A
// start removes what a crash left of them.
std::string unfinished_reception_path(const std::string& snap_folder, std::uint64_t number);
std::string unfinished_copy_path(const std::string& snap_folder);
// Whether the file of this name is one of them, or one that a Go member did not finish.
bool is_unfinished(std::string_view name);
// "<folder>/tmp.index.<id as 16 hex digits>": an index file, see mvcc/index_file.h. Go's etcd
// and earlier releases take it for an unfinished file and remove it: they can't use it.
std::string index_file_path(const std::string& snap_folder, mvcc::IndexFileId id);
// The id that the name of an index file says; nothing for another name.
std::optional<mvcc::IndexFileId> index_file_id(std::string_view name);

// A db that can take this member's place as the snapshot that came with it.
struct ReceivedDb {
  LogIndex index;
  std::unique_ptr<bolt::Db> db;  // its free pages are known
  StateMachine::StatePtr state;  // read from `db`
};

// StateMachine::load() of the machine that is to take the state over.
using LoadState = std::function<Result<StateMachine::StatePtr>(const bolt::ReadTx& db)>;

// Opens the file, checks its pages and reads its whole state: a start can open what this accepts.
// Errors: kCorrupt (it is damaged, or older than the snapshot `metadata`), kUnsupported, kIo.
Result<ReceivedDb> open_received_db(base::FileSystem& files, const std::string& path,
                                    const bolt::Options& db_options,
                                    const raft::SnapshotMetadata& metadata, const LoadState& load);

// Renames the file `received` to the member's db. Only a higher module may do that.
using ReplaceDb = std::function<Status(base::FileSystem& files, const std::string& received)>;

struct InstallInput {
  base::FileSystem& files;
  base::Logger& log;
  std::string snap_folder;
  bolt::Options db_options;
  raft::SnapshotMetadata metadata;  // durable: the WAL has its snapshot record (and the folder its .snap file)
  LoadState load;
  ReplaceDb replace_db;
};

// An installation has two halves, one after the other: the file's, on the thread that owns the db, and the memory's, on
// the one that owns the state machine. No flush is under way from before the first until after the second.

// First: the received db becomes the member's. `received` is what open_received_db() has returned
// for it; without that the file is opened and read once more. The old Db may go now, its readers
// keep what they need of it. Up to the rename nothing has been touched; after an error past it the
// process must stop, and its next start completes the installation. Errors: kNotExist (no received
// db), and those of open_received_db().
Result<ReceivedDb> install_received_db(const InstallInput& input, ReceivedDb&& received = {});

// Second: `machine` takes over the state of the new db; the caller publishes it and then tells
// raft, peers and waiters. raft goes on behind metadata.index, which is above the machine's log
// position (CHECK). Null for `state`: the machine's own state was not behind the snapshot, and
// stays; else it is newer than that (CHECK). Returns as take_over().
StateMachine::StatePtr install_state(StateMachine& machine, StateMachine::StatePtr state,
                                     const raft::SnapshotMetadata& metadata, base::Logger& log,
                                     LogIndex snapshot_before = {});  // for the log alone

// Warns if the db has other members than raft's configuration, which alone says who votes. Only for
// a machine that is not ahead of its log: the difference may be a change that raft has yet to hear
// of.
void warn_of_strangers(const StateMachine& machine, base::Logger& log);

// Removes received dbs whose index is below `index`: no start will ask for them any more.
Status remove_received_dbs_below(base::FileSystem& files, const std::string& snap_folder, LogIndex index);
// At start: removes all received dbs but those of `snapshots`, which the WAL names. This run's raft
// knows nothing of the others, so a leader would have to send them again.
Status remove_other_received_dbs(base::FileSystem& files, const std::string& snap_folder,
                                 const std::vector<LogIndex>& snapshots);

// At start, before the db is opened: if the db is older than the WAL's newest snapshot, the
// received one takes its place. `snapshot_index` 0 does nothing. Returns whether it did. kNotExist
// if the received db is not there either, kCorrupt if it cannot be read; nothing is touched then.
// The text of the first error begins with etcd's:
// "failed to find database snapshot file (snap: snapshot file doesn't exist)".
Result<bool> finish_interrupted_install(base::FileSystem& files, base::Logger& log,
                                        const std::string& snap_folder, LogIndex snapshot_index,
                                        const bolt::Options& db_options,
                                        const ReplaceDb& replace_db);

}  // namespace etcd::apply
