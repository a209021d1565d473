// Where raft goes on at a start: the db and the log may end at different entries.
//
//   snapshot <= position <= db;   position <= log's last entry
// As a rule the position is the db's: the log holds that entry. But a db may be ahead of its log:
//  - Go's etcd applies entries while it writes them, and a power loss may leave its log behind;
//  - a Go leader's snapshot may bring such a db, and a crash come before the entries have followed.
// Then raft goes on behind the last entry known to be committed, the leader sends the others again,
// and the state machine passes over them. If this member is the only voter, no other member can
// send them: the log begins anew behind the db's entry.
#pragma once

#include <optional>

#include "apply/state_machine.h"
#include "base/log.h"
#include "base/result.h"
#include "raft/config.h"
#include "wal/wal.h"

namespace etcd::node {

// What the log has: `snapshot` is its newest one, `entries` lie behind it.
struct LogFound {
  wal::Snapshot snapshot;
  raft::HardState hard_state;
  const std::vector<raft::Entry>& entries;
  bool is_of_go = false;  // see wal::Opened
  // As of the snapshot. If it is there, its members replace those of the db.
  std::optional<cluster::V2Store> v2_store = {};

  LogIndex last() const { return entries.empty() ? snapshot.index : entries.back().index; }
};

// What users can do if the log is lost or ends too early, and no other member is left.
inline constexpr const char* kRestoreDb =
    "make a new member of the database with 'etcdutl snapshot restore --skip-hash-check'";

// The index up to which the db may be ahead of the log: snapshot.db_index, or, where only Go's etcd
// has written to the log, the db's own. kCorrupt if the db is at a later entry: this program
// flushes nothing before it is durable in the log, so a part of the log is lost, with what the
// member may have promised.
Result<LogIndex> check_log_reaches(const LogFound& log, LogIndex db);

// Brings the machine to the position, by the log's entries up to it: so raft's configuration is the
// one that the log says. `db_index` is what check_log_reaches() returned.
Status continue_log(apply::StateMachine& machine, const LogFound& log, LogIndex db_index,
                    base::Logger& logger);

// The snapshot that the log of a lone voter has to begin with; nothing if another member may send
// what it lacks, or it lacks nothing.
std::optional<raft::Snapshot> snapshot_of_lone_db(apply::StateMachine& machine, const LogFound& log,
                                                  MemberId self);

}  // namespace etcd::node
