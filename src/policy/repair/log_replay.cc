#include "policy/repair/log_replay.h"

#include <algorithm>
#include <utility>

#include "apply/digest.h"
#include "bolt/compacted_copy.h"
#include "wal/read_entries.h"

namespace etcd::policy {

namespace {

constexpr std::size_t kReplayFlushBytes = 8 << 20;

tl::unexpected<Error> log_lacks_entries(LogIndex after) {
  return fail(Errc::kNotExist,
              "the WAL does not have all changes after index " + std::to_string(after.value));
}

// A restore brings keys that the log does not have. It leaves a snapshot in term 1, in which a log
// only adds the first members.
bool is_beyond_the_log(const wal::Snapshot& snapshot) {
  return snapshot.term == Term(1);
}

// Returns the newest snapshot from which the log leads through the state of the db to its end.
Result<wal::Snapshot> replay_start(const std::vector<wal::Snapshot>& snapshots, LogIndex db) {
  std::optional<wal::Snapshot> start;
  for (const wal::Snapshot& snapshot : snapshots) {
    if (snapshot.index <= db) start = snapshot;
    if (snapshot.index > db && is_beyond_the_log(snapshot)) return log_lacks_entries(db);
  }
  if (!start) return log_lacks_entries(db);
  return *start;
}

Status flush_replayed(apply::StateMachine& machine, bolt::Db& db) {
  apply::Flush flush = machine.take_flush();
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY(flush.write_to(tx));
  TRY(tx.commit());
  TRY(machine.flushed(std::move(flush), db.begin_read(), {}));
  machine.publish();  // Older views would keep the flushed records in memory.
  return {};
}

Status apply_log(const std::vector<raft::Entry>& entries, const wal::Snapshot& from,
                 const wal::Snapshot& to, apply::StateMachine& machine, bolt::Db& db) {
  const auto has = [&](LogIndex index, Term term) {
    if (index == from.index) return index == LogIndex(0) || term == from.term;
    const std::uint64_t count = index.value - from.index.value;
    return count <= entries.size() && entries[count - 1].term == term;
  };
  if (!has(machine.applied(), machine.applied_term()) || !has(to.index, to.term))
    return log_lacks_entries(machine.applied());
  machine.continue_log_at({.conf_state = from.conf_state, .index = from.index, .term = from.term});
  for (const raft::Entry& entry : entries) {
    if (entry.index > to.index) break;
    TRY(machine.apply(entry, {}));
    if (machine.unflushed_bytes() >= kReplayFlushBytes) TRY(flush_replayed(machine, db));
  }
  return flush_replayed(machine, db);
}

Result<Replayed> write_replayed_db(base::FileSystem& files, const node::StartOptions& start,
                                   const LogReplay& replay) {
  std::unique_lock lock(replay.wal_mutex);
  TRY_ASSIGN(const auto snapshots, wal::valid_snapshots(files, replay.wal_folder));
  lock.unlock();
  if (snapshots.empty()) return log_lacks_entries(LogIndex(0));
  if (!replay.old_db.empty()) {
    TRY_ASSIGN(const auto old_db, bolt::Db::open_existing(files, replay.old_db, start.db));
    TRY(bolt::copy_compacted(files, replay.new_db, old_db->begin_read()));
  }
  TRY_ASSIGN(const auto db, bolt::Db::open(files, replay.new_db, start.db));
  apply::Options options = start.machine;
  options.lease.metrics = {};
  TRY_ASSIGN(const auto machine, apply::StateMachine::open(db->begin_read(), options));
  const wal::Snapshot& to = snapshots.back();
  if (machine->applied() > to.index) return fail(Errc::kInvalid, "the old db is not outdated");
  TRY_ASSIGN(const wal::Snapshot from, replay_start(snapshots, machine->applied()));
  // The log has a gap where a leader's snapshot has replaced entries.
  lock.lock();
  const auto entries = wal::read_entries(files, replay.wal_folder, from);
  lock.unlock();
  if (!entries && entries.error().code == Errc::kCorrupt) return log_lacks_entries(from.index);
  if (!entries) return fail(entries.error());
  TRY(apply_log(*entries, from, to, *machine, *db));
  return Replayed{.digest = apply::digest_of(*machine), .recorded_digest = to.digest};
}

}  // namespace

Result<Replayed> replay_log(base::FileSystem& files, const node::StartOptions& start,
                            const LogReplay& replay) {
  if (files.exists(replay.new_db)) TRY(files.remove(replay.new_db));
  auto replayed = write_replayed_db(files, start, replay);
  if (!replayed) (void)files.remove(replay.new_db);
  return replayed;
}

}  // namespace etcd::policy
