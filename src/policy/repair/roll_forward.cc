#include "policy/repair/roll_forward.h"

#include <utility>

#include "bolt/check.h"
#include "raft/codec.h"

namespace etcd::policy {

namespace {

constexpr std::size_t kRollForwardFlushBytes = std::size_t{64} << 20;

Status flush_rolled_state(apply::StateMachine& machine, bolt::Db& db) {
  apply::Flush flush = machine.take_flush();
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY(flush.write_to(tx));
  TRY(tx.commit());
  return machine.flushed(std::move(flush), db.begin_read(), machine.db_size());
}

// --force-new-cluster appends its removals in the old term. At their indexes the term alone does
// not tell the member's history from that of the others.
bool has_entry_of_db(const wal::LogContents& log, const apply::StateMachine& machine) {
  if (log.term_at(machine.applied()) != machine.applied_term()) return false;
  const raft::Entry* const entry = log.entry_at(machine.applied());
  if (entry == nullptr || entry->type != raft::EntryType::kConfChange) return true;
  const auto change = raft::decode_conf_change(entry->data);
  return change && (change->type != raft::ConfChangeType::kRemoveNode ||
                    machine.cluster().membership().find(change->node_id) == nullptr);
}

}  // namespace

Result<LogIndex> roll_forward(base::FileSystem& files, const std::string& path,
                              const wal::LogContents& log, const node::StartOptions& options) {
  TRY_ASSIGN(const bolt::CheckReport report, bolt::check_file(files, path));
  if (!report.faults.empty()) return fail(Errc::kCorrupt, path + ": " + report.faults.front());
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, path, options.db));
  apply::Options machine_options = options.machine;
  machine_options.cluster = log.metadata.cluster;
  machine_options.member = log.metadata.member;
  TRY_ASSIGN(const auto machine, apply::StateMachine::open(db->begin_read(), machine_options));
  if (!has_entry_of_db(log, *machine))
    return fail(Errc::kCorrupt, "the WAL has another history than " + path);
  for (const raft::Entry& entry : log.entries) {
    if (entry.index <= machine->applied() || entry.index > log.snapshot.index) continue;
    TRY(machine->apply(entry, {}));
    if (entry.index == log.snapshot.index || machine->unflushed_bytes() > kRollForwardFlushBytes)
      TRY(flush_rolled_state(*machine, *db));
  }
  return machine->applied();
}

}  // namespace etcd::policy
