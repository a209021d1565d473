#include "datadir/stored_state.h"

#include <algorithm>

#include "base/plant.h"
#include "raft/codec.h"
#include "raft/membership.h"
#include "wal/snap_file.h"

namespace etcd::datadir {

namespace {

constexpr std::size_t kReplayFlushBytes = 8 << 20;

std::optional<raft::ConfChange> conf_change_in(const raft::Entry* entry) {
  if (entry == nullptr || entry->type != raft::EntryType::kConfChange) return std::nullopt;
  auto change = raft::decode_conf_change(entry->data);
  return change ? std::optional(std::move(*change)) : std::nullopt;
}

// Indexes and terms of two histories can be equal by chance.
Status check_history(const apply::StateMachine& machine, const wal::LogContents& log,
                     bool has_entry) {
  const auto refuse = [](const std::string& why) { return fail(Errc::kClusterIdMismatch, why); };
  if (!std::ranges::contains(log.later_snapshots, machine.applied()) &&
      has_restored_keys(machine, log.begin, log.entries))
    return refuse("the WAL is from before the restore of the database");
  if (const MemberId self = log.metadata.member;
      lacks_member(machine, self, log.begin, log.entries))
    return refuse("the database does not know the WAL's member " + cluster::to_hex(self));
  // --force-new-cluster appends its removals in the old term.
  const auto last = conf_change_in(has_entry ? log.entry_at(machine.applied()) : nullptr);
  if (last && last->type == raft::ConfChangeType::kRemoveNode &&
      machine.cluster().membership().find(last->node_id) != nullptr)
    return refuse("the database has missed a removal in the WAL, as after --force-new-cluster");
  return {};
}

Status commit_applied(apply::StateMachine& machine, bolt::Db& db) {
  apply::Flush flush = machine.take_flush();
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY(flush.write_to(tx));
  TRY(tx.commit());
  TRY(machine.flushed(std::move(flush), db.begin_read(), {}));
  machine.publish();  // Older views would keep the flushed records in memory.
  return {};
}

}  // namespace

Result<StoredState> StoredState::open(const bolt::ReadTx& db, apply::Options options) {
  options.lease.metrics = {};
  TRY_ASSIGN(auto machine, apply::StateMachine::open(db, options));
  return StoredState(std::move(machine));
}

Status StoredState::take_wal(wal::LogContents log, Result<cluster::V2Store> v2_store) {
  const LogIndex applied = machine_->applied();
  TRY_ASSIGN(const bool has_entry, check_position(log, {applied, machine_->applied_term(), {}}));
  TRY(check_history(*machine_, log, has_entry));
  if (has_entry) {
    const bool has_snapshot = log.snapshot.index <= applied;
    const bool is_old = machine_->has_unreliable_members() || is_of_35(machine_->storage_version());
    std::optional<cluster::V2Store> members;
    if (is_old && has_snapshot && v2_store) members = std::move(*v2_store);
    TRY(pass_over_applied(*machine_, has_snapshot ? log.snapshot : log.begin, log.entries, applied,
                          std::move(members), base::null_logger()));
  }
  log_ = std::move(log);
  is_continued_ = has_entry;
  return {};
}

Status StoredState::read_wal(base::FileSystem& files, const std::string& wal,
                             const std::string& snap) {
  TRY_ASSIGN(wal::LogContents log, read_wal_from(files, wal, machine_->applied()));
  auto v2_store = read_v2_store(files, snap, log.snapshot);
  return take_wal(std::move(log), std::move(v2_store));
}

Status StoredState::replay(Until until, bolt::Db* db) {
  LogIndex last = until == Until::kSnapshot ? log_.snapshot.index : log_.last_index();
  if (until == Until::kCommitted) last = std::min(last, log_.hard_state.commit);
  while (is_continued_ && machine_->applied() < last) {
    TRY(machine_->apply(*log_.entry_at(machine_->applied().next()), {}));
    const bool is_due =
        machine_->applied() == last || machine_->unflushed_bytes() >= kReplayFlushBytes;
    if (db != nullptr && is_due) TRY(commit_applied(*machine_, *db));
  }
  return {};
}

Result<wal::LogContents> read_wal_from(base::FileSystem& files, const std::string& directory,
                                       LogIndex applied) {
  TRY_ASSIGN(wal::LogContents log, wal::read_contents(files, directory));
  if (applied >= log.begin.index) return log;
  return wal::read_contents(files, directory, log.begin.index.value - applied.value);
}

Result<cluster::V2Store> read_v2_store(base::FileSystem& files, const std::string& snap,
                                       const wal::Snapshot& snapshot) {
  if (snapshot.index == LogIndex(0)) return cluster::V2Store();
  TRY_ASSIGN(const std::vector<std::string> names, wal::list_snap_files(files, snap));
  for (const std::string& name : names) {
    const auto file = wal::read_snap_file(files, base::join_path(snap, name));
    if (file && file->metadata.index == snapshot.index)
      return cluster::parse_v2_store(file->data.view());
  }
  return fail(Errc::kNotExist, snap + " has no readable .snap file of index " +
                                   std::to_string(snapshot.index.value));
}

Result<bool> check_position(const wal::LogContents& log, const apply::DbMeta& db) {
  // A restore brings keys that the WAL lacks. It leaves a snapshot in term 1.
  const auto is_later_restore = [&](LogIndex snapshot) {
    return snapshot > db.index && log.term_at(snapshot) == Term(1);
  };
  if (db.index < log.begin.index || std::ranges::any_of(log.later_snapshots, is_later_restore))
    return fail(Errc::kInvalid, "the database ends before the WAL begins");
  const std::optional<Term> term = log.term_at(db.index);
  if (term && (*term == db.term || db.term == Term(0))) return true;  // etcd 3.4 stores no term.
  if (db.index > log.hard_state.commit && (log.is_of_go || db.index <= log.snapshot.db_index))
    return false;
  return fail(Errc::kInvalid, "the WAL lacks the last entry that the database has applied, " +
                                  std::to_string(db.index.value));
}

bool lacks_member(const apply::StateMachine& machine, MemberId member, const wal::Snapshot& from,
                  const std::vector<raft::Entry>& entries) {
  const auto adds_member = [&](const raft::Entry& entry) {
    using enum raft::ConfChangeType;
    const auto change = conf_change_in(entry.index <= machine.applied() ? &entry : nullptr);
    return change && change->node_id == member &&
           (change->type == kAddNode || change->type == kAddLearnerNode);
  };
  const cluster::Membership& known = machine.cluster().membership();
  if (known.find(member) != nullptr || known.is_removed(member)) return false;
  return std::ranges::contains(from.conf_state.voters, member) ||
         std::ranges::contains(from.conf_state.learners, member) ||
         std::ranges::any_of(entries, adds_member);
}

// A WAL that ends before the database may have lost the entries that brought the keys.
bool has_restored_keys(const apply::StateMachine& machine, const wal::Snapshot& from,
                       const std::vector<raft::Entry>& entries) {
  if (entries.empty() || machine.applied() > entries.back().index) return false;
  const auto brought_keys = [&](const raft::Entry& entry) {
    return entry.index <= machine.applied() && entry.type != raft::EntryType::kConfChange;
  };
  return from.index == LogIndex(0) && machine.applied() > from.index &&
         machine.store().revision() > Revision(1) && std::ranges::none_of(entries, brought_keys);
}

Status pass_over_applied(apply::StateMachine& machine, const wal::Snapshot& from,
                         const std::vector<raft::Entry>& entries, LogIndex end,
                         std::optional<cluster::V2Store> v2_store, base::Logger& logger) {
  // etcd 3.4 wrote no configuration beside a snapshot's index, so the database has to supply it.
  const bool is_known = from.index == LogIndex(0) || !from.conf_state.voters.empty();
  const bool asks_db = !is_known || PLANTED(strangers_in_the_db_vote);
  machine.continue_log_at(
      {asks_db ? machine.conf_state() : from.conf_state, from.index, from.term});
  if (v2_store && (!v2_store->members.empty() || from.index == LogIndex(0)))
    machine.take_members(std::move(*v2_store));
  for (const raft::Entry& entry : entries) {
    if (entry.index > end) break;
    TRY_ASSIGN(const apply::Applied applied, machine.apply(entry, {}));
    if (!applied.dropped_request.empty() && !applied.has_skipped_write)
      logger.info("dropping legacy v2 WAL request", {{"request", applied.dropped_request}});
  }
  if (machine.is_ahead_of_log()) return {};
  // An id is made of URLs and seconds. The addition of an id that had just been removed was
  // refused, but looks like the first addition.
  raft::SnapshotMetadata position = machine.log_position();
  for (const MemberId id : machine.cluster().membership().removed()) {
    const raft::ConfChangeV2 removal{.changes = {{raft::ConfChangeType::kRemoveNode, id}}};
    auto without = raft::change_conf_state(position.conf_state, removal);
    if (without) position.conf_state = std::move(*without);
  }
  machine.continue_log_at(std::move(position));
  return {};
}

}  // namespace etcd::datadir
