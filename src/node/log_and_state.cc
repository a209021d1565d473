#include "node/log_and_state.h"

#include <algorithm>
#include <string>

#include "base/plant.h"
#include "node/checkpoints.h"
#include "raft/membership.h"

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

// An id is made of URLs and seconds. The addition of one that had just been removed was refused,
// but looks like the one before.
void leave_out_removed(apply::StateMachine& machine) {
  raft::SnapshotMetadata position = machine.log_position();
  for (const MemberId id : machine.cluster().membership().removed()) {
    const raft::ConfChangeV2 removal{.changes = {{raft::ConfChangeType::kRemoveNode, id}}};
    auto without = raft::change_conf_state(position.conf_state, removal);
    if (without) position.conf_state = std::move(*without);
  }
  machine.continue_log_at(std::move(position));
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
  const LogIndex end = position_of(machine, log, db_index);
  // etcd 3.4 wrote no configuration beside a snapshot's index: the db has to say who the members
  // are.
  const bool is_known =
      log.snapshot.index == LogIndex(0) || !log.snapshot.conf_state.voters.empty();
  const bool ask_db = !is_known || PLANTED(strangers_in_the_db_vote);
  const raft::ConfState conf_state = ask_db ? machine.conf_state() : log.snapshot.conf_state;
  machine.continue_log_at(
      {.conf_state = conf_state, .index = log.snapshot.index, .term = log.snapshot.term});
  if (log.v2_store) machine.take_members(*log.v2_store);
  for (const raft::Entry& entry : log.entries) {
    if (entry.index > end) break;
    TRY_ASSIGN(const apply::Applied applied, machine.apply(entry, {}));
    if (!applied.dropped_request.empty() && !applied.has_skipped_write)
      logger.info("dropping legacy v2 WAL request", {{"request", applied.dropped_request}});
  }
  if (!machine.is_ahead_of_log()) {
    leave_out_removed(machine);
    return {};
  }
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
