#include "node/start/log_and_state.h"

#include <algorithm>
#include <string>

#include "base/plant.h"
#include "datadir/stored_state.h"
#include "node/applying/checkpoints.h"

namespace etcd::node {

namespace {

// Whether the entry that the db is at is the one that the log has there.
bool log_has_entry_of(const apply::StateMachine& machine, const LogFound& log) {
  const LogIndex db = machine.applied();
  if (db == log.snapshot.index) return true;
  return db <= log.last() &&
         log.entries[db.value - log.snapshot.index.value - 1].term == machine.applied_term();
}

LogIndex position_of(const apply::StateMachine& machine, const LogFound& log, LogIndex db_index) {
  const LogIndex db = machine.applied();
  const bool may_be_ahead = db_index >= db && db > log.snapshot.index;
  if (!may_be_ahead || log_has_entry_of(machine, log)) return db;
  // What lies behind the commit index may be another leader's, whose entries have been replaced.
  return std::clamp(log.hard_state.commit, log.snapshot.index, std::min(db, log.last()));
}

}  // namespace

Result<LogIndex> check_log_reaches(const LogFound& log, LogIndex db) {
  const bool may_lag = log.is_of_go && !PLANTED(a_db_ahead_of_its_log_is_refused);
  const LogIndex db_index = may_lag ? db : log.snapshot.db_index;
  if (db <= std::max(log.last(), db_index)) return db_index;
  return fail(Errc::kCorrupt, "the database holds entries up to " + std::to_string(db.value) +
                                  ", but the WAL ends at " + std::to_string(log.last().value) +
                                  ": replace this member, or, if etcd had run here before a power "
                                  "loss, start that once more; if there is no other member, " +
                                  kRestoreDb);
}

Status continue_log(apply::StateMachine& machine, const LogFound& log, LogIndex db_index,
                    base::Logger& logger) {
  TRY(datadir::pass_over_applied(machine, log.snapshot, log.entries,
                                 position_of(machine, log, db_index), log.v2_store, logger));
  if (!machine.is_ahead_of_log()) return {};
  logger.info(
      "the database is ahead of the WAL: the leader has to send the entries in between again",
      {{"applied-index", machine.applied()}, {"wal-index", machine.log_position().index}});
  return {};
}

std::optional<raft::Snapshot> snapshot_of_lone_db(apply::StateMachine& machine, const LogFound& log,
                                                  MemberId self) {
  if (machine.applied() <= log.last()) return std::nullopt;
  // Both have to say so: a db may hold a part of the members that its cluster began with.
  const std::vector<MemberId> alone = {self};
  raft::SnapshotMetadata position = machine.position_of_db();
  if (machine.conf_state().voters != alone || position.conf_state.voters != alone)
    return std::nullopt;
  position.term = std::max(position.term, log.hard_state.term);
  return make_snapshot(position, *machine.cluster_view());
}

}  // namespace etcd::node
