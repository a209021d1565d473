#include "policy/quorum/lone_start.h"

#include <algorithm>
#include <utility>

#include "apply/db_meta.h"
#include "base/plant.h"
#include "bolt/schema.h"
#include "datadir/kept_files.h"
#include "datadir/replace_db.h"
#include "datadir/stored_state.h"
#include "mvcc/newest_revision.h"
#include "mvcc/revision_bump.h"
#include "node/applying/checkpoints.h"
#include "node/start/lone_restart.h"
#include "policy/quorum/recovery_files.h"
#include "raft/codec.h"

namespace etcd::policy {

namespace {

using std::chrono::microseconds;

microseconds wall_time_of(base::Clock& clock) {
  return std::chrono::floor<microseconds>(std::chrono::nanoseconds(clock.wall_ns()));
}

bool is_confirmed(const RecoveryOrder& order, WallTime now) {
  return order.step != RecoveryOrder::Step::kGiven && now >= order.confirmed &&
         now - order.confirmed <= RecoveryOrder::kConfirmationLifetime;
}

// No entry can undo a removal, so this changes the buckets themselves.
Status make_only_member(bolt::WriteTx& tx, const cluster::View& view, const cluster::Member& self) {
  namespace schema = bolt::schema;
  TRY_ASSIGN(bolt::Bucket * members, tx.create_bucket_if_missing(schema::kMembers));
  TRY_ASSIGN(bolt::Bucket * removed, tx.create_bucket_if_missing(schema::kMembersRemoved));
  for (const cluster::Member& other : view.members) {
    TRY(members->erase(cluster::to_hex(other.id)));
    TRY(removed->put(cluster::to_hex(other.id), "removed"));
  }
  TRY(removed->erase(cluster::to_hex(self.id)));
  TRY(members->put(cluster::to_hex(self.id), cluster::member_json(self)));
  raft::ConfState voters;
  voters.voters = {self.id};
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(schema::kMeta));
  return meta->put(schema::kConfState, apply::conf_state_json(voters));
}

class LoneStart {
 public:
  LoneStart(base::FileSystem& files, const RecoveryFiles& order_files, RecoveryOrder order,
            node::Recovery& recovery, base::Logger& logger)
      : files_(files),
        order_files_(order_files),
        order_(std::move(order)),
        recovery_(recovery),
        machine_(recovery.machine.get()),
        db_(recovery.db.get()),
        logger_(logger) {}

  // Returns whether the recovery is used up, so that the files have to be opened again.
  Result<bool> run(const node::StartOptions& options, const RepairOptions& repair,
                   microseconds exact_now) {
    const auto now = std::chrono::floor<WallTime>(exact_now);
    if (!has_written_db()) {
      const Status holds =
          check_order_holds(order_, {recovery_.cluster_id, recovery_.member_id, last_entry(), now});
      if (!holds) TRY(order_files_.drop_order(order_, holds.error().detail, logger_));
      if (!holds || !is_confirmed(order_, now)) return false;
      Status applied = order_.uses_archived_db ? open_archived_db(options) : Status();
      if (applied) applied = apply_log_and_removals();
      if (applied && !repair.has_default_peer_urls && !order_.keeps_peer_urls)
        applied = register_urls(repair.peer_urls);
      if (!applied) {
        TRY(order_files_.drop_order(order_, describe(applied.error()), logger_));
        return true;
      }
      TRY(write_db({.id = recovery_.member_id, .peer_urls = repair.peer_urls}, exact_now));
      if (order_.uses_archived_db) TRY(install_archived_db(options.paths()));
      if (is_removed()) {
        TRY_ASSIGN(recovery_.machine, open_machine(options));
        machine_ = recovery_.machine.get();
      }
    }
    TRY(finish());
    return true;
  }

 private:
  LastEntry last_entry() const {
    const raft::SnapshotMetadata& snapshot = recovery_.raft.snapshot.metadata;
    const std::vector<raft::Entry>& entries = recovery_.raft.entries;
    if (entries.empty()) return {snapshot.term, snapshot.index};
    return {entries.back().term, entries.back().index};
  }

  bool has_written_db() const {
    const auto view = machine_->cluster_view();
    return order_.step == RecoveryOrder::Step::kBegun &&
           order_.new_last == LastEntry{machine_->applied_term(), machine_->applied()} &&
           view->members.size() == 1 && view->members.front().id == recovery_.member_id;
  }

  bool is_removed() const {
    return machine_->cluster().membership().is_removed(recovery_.member_id);
  }

  Result<std::unique_ptr<apply::StateMachine>> open_machine(
      const node::StartOptions& options) const {
    apply::Options machine = options.machine;
    machine.cluster = recovery_.cluster_id;
    machine.member = recovery_.member_id;
    machine.logger = &logger_;
    return apply::StateMachine::open(db_->begin_read(), machine);
  }

  Status open_archived_db(const node::StartOptions& options) {
    TRY_ASSIGN(archived_db_,
               bolt::Db::open_existing(files_, order_files_.archived_db_path(), options.db));
    db_ = archived_db_.get();
    TRY_ASSIGN(archived_machine_, open_machine(options));
    if (archived_machine_->applied() < machine_->applied())
      return fail(Errc::kInvalid, "the database from the archive is older than the member's");
    machine_ = archived_machine_.get();
    return {};
  }

  // This changes only the memory. A db that is ahead of the log has all that counts.
  Status apply_log_and_removals() {
    const auto is_last_of_db = [&](const raft::Entry& entry) {
      return entry.index == machine_->applied() && entry.term == machine_->applied_term();
    };
    const bool is_ahead = order_.uses_archived_db
                              ? std::ranges::none_of(recovery_.raft.entries, is_last_of_db)
                              : machine_->is_ahead_of_log();
    machine_->continue_log_at(machine_->position_of_db());
    for (const raft::Entry& entry : recovery_.raft.entries) {
      const bool is_planted =
          PLANTED(recovery_drops_the_uncommitted) && entry.index > recovery_.raft.hard_state.commit;
      if (!is_ahead && !is_planted) TRY(machine_->apply(entry, {}));
    }
    raft::HardState state = recovery_.raft.hard_state;
    state.term = std::max({state.term, machine_->applied_term(), order_.highest_term}).next();
    std::vector<raft::Entry> removals;
    if (!is_removed()) {
      TRY_ASSIGN(removals,
                 node::entries_of_lone_restart(*machine_, {}, state, recovery_.member_id));
    }
    // An uncommitted entry may have removed the last other member already.
    const raft::Entry empty{.term = state.term, .index = machine_->applied().next(), .data = {}};
    if (removals.empty()) TRY(machine_->apply(empty, {}));
    for (const raft::Entry& entry : removals) TRY(machine_->apply(entry, {}));
    return {};
  }

  // This changes only the memory, too.
  Status register_urls(const std::vector<std::string>& urls) {
    const cluster::Member* const self = machine_->cluster().membership().find(recovery_.member_id);
    if (self == nullptr || urls.empty() || std::ranges::is_permutation(self->peer_urls, urls))
      return {};
    logger_.warn("registering the advertised peer URLs",
                 {{"old-peer-urls", self->peer_urls}, {"new-peer-urls", urls}});
    const cluster::Member moved{.id = self->id, .peer_urls = urls};
    std::string data;
    raft::encode({.type = raft::ConfChangeType::kUpdateNode,
                  .node_id = moved.id,
                  .context = base::SharedBytes(cluster::member_json(moved))},
                 data);
    TRY(machine_->apply({.term = machine_->applied_term(),
                         .index = machine_->applied().next(),
                         .type = raft::EntryType::kConfChange,
                         .data = base::SharedBytes(std::move(data))},
                        {}));
    return {};
  }

  Status write_db(const cluster::Member& self, microseconds now) {
    const Revision revision = machine_->store().revision();
    order_.step = RecoveryOrder::Step::kBegun;
    order_.new_last = {machine_->applied_term(), machine_->applied()};
    const Revision highest = std::max(revision, order_.highest_revision);
    order_.revision = order_.may_lose_writes ? mvcc::revision_by_clock(highest, now) : revision;
    TRY(order_files_.write_order(order_));
    const raft::SnapshotMetadata& snapshot = recovery_.raft.snapshot.metadata;
    TRY(recovery_.wal->save_snapshot({.index = snapshot.index,
                                      .term = snapshot.term,
                                      .conf_state = snapshot.conf_state,
                                      .db_index = machine_->applied()}));
    const apply::Flush flush = machine_->take_flush();
    TRY_ASSIGN(bolt::WriteTx tx, db_->begin_write());
    TRY(flush.write_to(tx));
    if (is_removed()) TRY(make_only_member(tx, *machine_->cluster_view(), self));
    if (order_.may_lose_writes) TRY(mvcc::bump_and_compact(tx, order_.revision));
    TRY(tx.commit());
    return {};
  }

  // The command has compared the two dbs, but the order does not carry the result.
  Status install_archived_db(const datadir::Paths& paths) {
    TRY_ASSIGN(const datadir::Permit permit,
               datadir::judge_replacement(datadir::Cause::kRecovery, datadir::Containment::kUnknown,
                                          datadir::Consent::kGiven));
    const std::string kept = datadir::KeptFiles(files_, paths).directory_for_db(order_.kept_set());
    TRY(datadir::replace_db(files_, permit,
                            {.db = paths.db, .new_db = paths.recovery_db(), .kept = kept}));
    logger_.warn("replaced the database with the archive's database", {{"kept-files", kept}});
    if (const Status completed = complete_kept_db(paths); !completed)
      logger_.warn("the kept database lacks the last writes of the WAL",
                   {base::LogField(completed.error())});
    recovery_.machine = std::move(archived_machine_);
    recovery_.db = std::move(archived_db_);
    return {};
  }

  // The WAL stays in use and is purged later, so the kept db takes its last entries. They may be
  // uncommitted, which is why this waits until that db is no longer the member's.
  Status complete_kept_db(const datadir::Paths& paths) {
    datadir::StoredState own(std::move(recovery_.machine));
    TRY(own.read_wal(files_, paths.wal, paths.snap));
    return own.replay(datadir::StoredState::Until::kEnd, recovery_.db.get());
  }

  Status finish() {
    TRY(files_.sync_directory(recovery_.snap_folder));
    if (recovery_.snapshot_index < order_.new_last.index) {
      const auto snapshot =
          node::make_snapshot(machine_->position_of_db(), *machine_->cluster_view());
      TRY(node::begin_log_at(files_, snapshot, recovery_));
    }
    order_.step = RecoveryOrder::Step::kDone;
    TRY(order_files_.write_order(order_));
    logger_.warn("continuing alone, as the recovery order says",
                 {{"cluster-id", cluster::to_hex(recovery_.cluster_id)},
                  {"local-member-id", cluster::to_hex(recovery_.member_id)},
                  {"commit-index", order_.new_last.index},
                  {"revision", order_.revision},
                  {"may-have-lost-writes", order_.may_lose_writes}});
    return {};
  }

  base::FileSystem& files_;
  const RecoveryFiles& order_files_;
  RecoveryOrder order_;
  node::Recovery& recovery_;
  std::unique_ptr<bolt::Db> archived_db_;
  std::unique_ptr<apply::StateMachine> archived_machine_;
  apply::StateMachine* machine_;  // This and the db are the archive's, or those of `recovery_`.
  bolt::Db* db_;
  base::Logger& logger_;
};

}  // namespace

bool has_confirmed_order(base::FileSystem& files, const std::string& data_folder,
                         base::Clock& clock) {
  const RecoveryFiles order_files(files, data_folder);
  if (!files.exists(order_files.order_path())) return false;
  const auto order = order_files.read_order();
  return order && !order->is_finished() &&
         is_confirmed(*order, std::chrono::floor<WallTime>(wall_time_of(clock)));
}

Result<node::Recovery> recover_and_obey_order(base::FileSystem& files,
                                              const node::StartOptions& options,
                                              const RepairOptions& repair, base::Clock& clock,
                                              base::Logger& logger) {
  const RecoveryFiles order_files(files, options.data_folder);
  if (files.exists(order_files.order_path())) {
    // Opening a large db takes long, and must not use up the order's time.
    const microseconds now = wall_time_of(clock);
    auto order = order_files.read_order();
    // An order that cannot be read may be half carried out.
    if (!order && order.error().code != Errc::kInvalid) return fail(order.error());
    if (order && !order->is_finished()) {
      TRY_ASSIGN(node::Recovery recovery, node::recover(files, options, logger));
      LoneStart start(files, order_files, std::move(*order), recovery, logger);
      TRY_ASSIGN(const bool is_used_up, start.run(options, repair, now));
      if (!is_used_up) return recovery;
    }
  }
  return node::recover(files, options, logger);
}

}  // namespace etcd::policy
