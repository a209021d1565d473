#include "node/local_node.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "apply/request.h"
#include "base/data_files.h"
#include "base/plant.h"
#include "base/rng.h"
#include "base/running_clock.h"
#include "node/replica/first_wait_lines.h"
#include "node/report_damage.h"
#include "node/retention_storage.h"
#include "node/storage/db_snapshot_stream.h"

namespace etcd::node {

namespace {

// Reads wait for a leader until there has been none for so many election timeouts, and for one
// more.
constexpr std::int64_t kElectionsWithoutLeader = 3;
// A voter campaigns within so many election timeouts after it has last heard its leader.
constexpr std::int64_t kTimeoutsOfAnElection = 2;
// A leader that has not run for so many ticks may have been replaced. As in etcd.
constexpr std::int64_t kTicksOfPause = 3;
constexpr std::chrono::milliseconds kWalSpaceRetry(200);

// For a cluster of one, which has no other members.
class NoTransport : public Transport {
 public:
  void send(std::vector<raft::Message>) override {}
  void send_snapshot(OutgoingSnapshot) override {}
  void members_changed(std::shared_ptr<const cluster::View>) override {}
};

// According to the log, or else to the configuration that the cluster begins with.
bool has_one_member(apply::StateMachine& machine, const StartOptions& start) {
  const std::size_t known = machine.cluster_view()->members.size();
  if (known > 0) return known == 1;
  return !start.join && start.initial_cluster.size() == 1;
}

}  // namespace

Result<std::unique_ptr<LocalNode>> LocalNode::open(base::FileSystem& files,
                                                   const NodeOptions& options, Recovery recovery,
                                                   const NodeWakeups& wakeups,
                                                   std::function<void()> ready, base::Clock& clock,
                                                   base::Logger& logger) {
  NodeOptions completed = complete(options, recovery);
  const base::Rng rng(recovery.member_id.value ^ static_cast<std::uint64_t>(clock.wall_ns()));
  const raft::Config config = raft_config(options, recovery.member_id);
  TRY_ASSIGN(raft::Raft raft, raft::Raft::create(config, std::move(recovery.raft), rng));
  return std::unique_ptr<LocalNode>(new LocalNode(files, std::move(completed), std::move(recovery),
                                                  std::move(raft), wakeups, std::move(ready), clock,
                                                  logger));
}

LocalNode::LocalNode(base::FileSystem& files, NodeOptions options, Recovery recovery,
                     raft::Raft raft, const NodeWakeups& wakeups, std::function<void()> ready,
                     base::Clock& clock, base::Logger& logger)
    : options_(std::move(options)),
      files_(files),
      clock_(clock),
      logger_(logger),
      cluster_id_(recovery.cluster_id),
      member_id_(recovery.member_id),
      takes_over_from_go_(recovery.takes_over_from_go()),
      machine_(std::move(recovery.machine)),
      inboxes_(wakeups),
      ids_(member_id_, clock.wall_ns()),
      contact_(member_id_, options_.active_since_ns),
      no_transport_(options_.transport == nullptr ? std::make_unique<NoTransport>() : nullptr),
      transport_(options_.transport == nullptr ? *no_transport_ : *options_.transport),
      reserve_(files, base::join_path(recovery.snap_folder, data_files::kReserve)),
      replica_(std::move(raft), replica_options(), replica_outlets(), board_, logger),
      disk_alarm_({.member = member_id_,
                   .election_timeout = std::chrono::nanoseconds(options_.election_ns),
                   .is_manual = options_.start.machine.manual_space_alarm},
                  disk_alarm_dependencies(wakeups.replica)),
      disk_(files, std::move(recovery.wal), options_.disk,
            {.inboxes = inboxes_,
             .transport = transport_,
             .install =
                 [this](const raft::Snapshot& snapshot) {
                   inboxes_.apply.push(InstallSnapshot{snapshot.metadata, snapshot.data});
                 },
             .board = board_,
             .budget = budget_,
             .reserve = &reserve_},
            options_.metrics.disk, clock, logger),
      meter_(options_.volumes, has_full_disks_alarm(*machine_->cluster_view()),
             meter_dependencies()),
      purger_(files, options_.purge, board_, budget_, clock, logger),
      flush_(files, std::move(recovery.db), flush_options(recovery),
             {.inboxes = inboxes_,
              .load = state_loader(),
              .board = board_,
              .budget = budget_,
              .reserve = &reserve_},
             options_.metrics.db, clock, logger),
      scrub_(options_.scrub, scrub_dependencies(),
             base::Rng(member_id_.value + static_cast<std::uint64_t>(clock.wall_ns()))),
      worker_(wakeups.worker, clock),
      hashes_(options_.hashes, {.worker = worker_,
                                .flush = flush_,
                                .views = machine_->views(),
                                .inboxes = inboxes_,
                                .clock = clock,
                                .logger = logger,
                                .integrity = board_.integrity}),
      index_(options_.index, recovery.index_file,
             {.files = files,
              .snap_folder = options_.disk.snap_folder,
              .worker = worker_,
              .inboxes = inboxes_,
              .budget = budget_,
              .clock = clock,
              .logger = logger,
              .member = member_id_}),
      verifier_(*machine_, {.files = files,
                            .snap_folder = options_.disk.snap_folder,
                            .worker = worker_,
                            .inboxes = inboxes_,
                            .clock = clock,
                            .logger = logger,
                            .integrity = board_.integrity}),
      apply_(apply_options(), make_proposer(), std::move(ready),
             {.machine = *machine_,
              .inboxes = inboxes_,
              .transport = transport_,
              .waiters = waiters_,
              .signals = signals_,
              .hashes = hashes_,
              .index = index_,
              .verifier = verifier_,
              .contact = contact_,
              .board = board_,
              .clock = clock,
              .logger = logger}) {
  // Until the log names the members, a member that joins uses the list that the others gave it.
  if (options_.start.join && machine_->cluster_view()->members.empty()) {
    auto known = std::make_shared<ClusterView>();
    known->members = options_.start.join->members;
    transport_.members_changed(std::move(known));
  }
  meter_.step(std::chrono::nanoseconds(clock.monotonic_ns()), false);
  machine_->views().on_damage(
      [this](const Error& error) { report_damage(board_.integrity, Finder::kRange, error); });
  machine_->views().free_elsewhere(
      [this](std::shared_ptr<void> large) { inboxes_.flush.push(Garbage{std::move(large)}); });
  log_first_wait({.member = member_id_,
                  .election_ticks = election_ticks(options_),
                  .tick_ns = options_.heartbeat_ns,
                  .is_alone = has_one_member(*machine_, options_.start),
                  .shortens = options_.shorten_first_wait},
                 logger);
}

LocalNode::~LocalNode() = default;

NodeAccess LocalNode::access() {
  const auto set_hold = [this](raft::Hold hold, auto done) {
    inboxes_.replica.push(SetHold{hold, std::move(done)});
  };
  const auto ignore = [this](bool is_set) { inboxes_.replica.push(IgnorePartner{is_set}); };
  return {.node = *this,
          .board = board_,
          .contact = contact_,
          .jobs = jobs_,
          .wal_mutex = wal_mutex_,
          .look_at_raft = [this](auto look) { inboxes_.replica.push(LookAtRaft{std::move(look)}); },
          .set_ignores_partner = ignore,
          .set_hold = set_hold,
          .want_snapshot = [this](LogIndex index) { inboxes_.apply.push(WantSnapshot{index}); },
          .set_has_usable_ticket = [this](bool has) { board_.has_usable_ticket.store(has); }};
}

void LocalNode::state(base::UniqueFunction<void(MemberState)> done) {
  reports_.describe_self([this, done = std::move(done)](MemberState state) mutable {
    state.has_witness = options_.has_witness;
    state.lacks_usable_ticket = options_.has_witness && !board_.has_usable_ticket.load();
    state.is_rolled_back = board_.integrity.fault().value_or(Fault()).is_rollback();
    state.max_learners = options_.start.machine.max_learners;
    done(std::move(state));
  });
}

void LocalNode::receive(raft::Message message) {
  const bool is_snapshot = std::holds_alternative<raft::InstallSnapshot>(message.body);
  if (is_snapshot && is_for_repair(message)) return;
  inboxes_.replica.push(raft::Receive{std::move(message)});
}

Replica::Options LocalNode::replica_options() {
  const bool skips = options_.shorten_first_wait && contact_.is_known();
  return {.tick_ns = options_.heartbeat_ns,
          .standstill_ns = options_.election_ns / 2,
          .first_question = PLANTED(reuses_read_contexts_after_a_restart) ? 0 : ids_.next(),
          .leaderless_patience_ns = kElectionsWithoutLeader * options_.election_ns,
          .least_read_wait_ns = options_.election_ns,
          .leaderless_outage_ns = kTimeoutsOfAnElection * options_.election_ns,
          .skipped_ticks = skips ? election_ticks(options_) - 2 : 0,
          .leadership = {
              .election_ticks = election_ticks(options_),
              .priority = options_.leader_priority,
              .slow_leader = {.election_timeout = std::chrono::nanoseconds(options_.election_ns),
                              .max_apply_ahead_bytes = options_.max_apply_ahead_bytes}}};
}

Replica::Outlets LocalNode::replica_outlets() {
  return {.inboxes = inboxes_,
          .transport = transport_,
          .waiters = waiters_,
          .others_answering = [this] { return contact_.others(*cluster()); },
          .paused_ns = [this] { return base::paused_ns(clock_); },
          .survey = std::bind_front(&MemberReports::survey_progress, &reports_),
          .propose_nothing = [this] { propose_nothing(); },
          .on_mtu_handover =
              [this] {
                options_.metrics.mtu_handover_time_s.set(seconds_between(0, clock_.wall_ns()));
              }};
}

FlushStage::Options LocalNode::flush_options(const Recovery& recovery) const {
  return {.snap_folder = options_.disk.snap_folder,
          .db = options_.start.db,
          .was_there = machine_->applied() != LogIndex(0),
          .index_file = recovery.index_file ? recovery.index_file->id : 0,
          .names_index_files = options_.start.uses_index_files,
          .space = options_.space,
          .spare_log = options_.disk.spare_log};
}

ApplyStage::Options LocalNode::apply_options() {
  ApplyStage::Options options = options_.apply;
  options.election_ns = options_.election_ns;
  options.metrics = options_.metrics.apply;
  options.leases = {.timeout_ns = options_.limits.timeout_ns,
                    .replica_pause_ns = kTicksOfPause * options_.heartbeat_ns};
  options.duties = {
      .cluster = cluster_id_,
      .member = member_id_,
      .name = options_.name,
      .client_urls = options_.advertise_client_urls,
      .election_ns = options_.election_ns,
      .retry_ns = options_.limits.timeout_ns,
      .auto_compaction = options_.auto_compaction,
      .retention_notes = open_retention_storage(files_, options_, {cluster_id_, member_id_},
                                                machine_->store().revision(), worker_),
      .quota = {options_.start.machine.quota_bytes, options_.start.machine.manual_space_alarm},
      .downgrade_check_ns = options_.downgrade_check_ns,
      .version_limit = options_.version_limit};
  if (!options_.ask_versions) return options;
  options.duties.ask_versions = [this](VersionsTold done) {
    options_.ask_versions(cluster(), [this, done = std::move(done)](
                                         std::optional<cluster::VersionSpan> versions) mutable {
      inboxes_.apply.push(MemberVersions{std::move(done), versions});
    });
  };
  return options;
}

SpaceMeter::Dependencies LocalNode::meter_dependencies() {
  return {.files = files_,
          .wal = disk_.wal(),
          .spare_log = options_.disk.spare_log,
          .reserve = reserve_,
          .inboxes = inboxes_,
          .board = board_,
          .propose_nothing = [this] { propose_nothing(); },
          .logger = logger_};
}

DiskAlarm::Dependencies LocalNode::disk_alarm_dependencies(Wakeup& wakeup) {
  const auto ask = [this](const std::vector<cluster::Member>& members, SurveyDone done) {
    reports_.ask_for_progress(members, std::chrono::nanoseconds(options_.election_ns),
                              std::move(done));
  };
  return {.board = board_,
          .wakeup = wakeup,
          .survey = ask,
          .propose = std::bind_front(&LocalNode::propose_alarm, this),
          .logger = logger_};
}

// A request for the alarms goes through the log, as in etcd, and changes nothing.
void LocalNode::propose_nothing() {
  propose_alarm({apply::AlarmAction::kGet, MemberId(), cluster::AlarmType::kNone});
}

void LocalNode::propose_alarm(const apply::AlarmRequest& request) {
  const std::unique_ptr<Proposer> proposer = make_proposer();
  proposer->propose({.kind = RequestKind::kAlarm,
                     .request = base::SharedBytes(apply::encode_alarm(request)),
                     .done = [](const Result<base::Rope>&) {}});
  proposer->submit();
}

Scrub::Dependencies LocalNode::scrub_dependencies() {
  return {.member = {.files = files_,
                     .wal_folder = options_.purge.wal_folder,
                     .inboxes = inboxes_,
                     .board = board_,
                     .wal_end = [this] { return disk_.durable_end(); },
                     .propose_nothing = [this] { propose_nothing(); }},
          .budget = budget_,
          .clock = clock_,
          .logger = logger_,
          .metrics = options_.metrics.scrub};
}

apply::LoadState LocalNode::state_loader() {
  return [this](const bolt::ReadTx& db) { return machine_->load(db); };
}

std::int64_t LocalNode::step_replica(std::int64_t now_ns) {
  disk_.report_stall(std::chrono::nanoseconds(now_ns));
  disk_alarm_.step(std::chrono::nanoseconds(now_ns));
  return replica_.step(now_ns);
}

std::int64_t LocalNode::step_disk() {
  const std::lock_guard lock(wal_mutex_);
  disk_.step();
  const std::chrono::nanoseconds now(clock_.monotonic_ns());
  const bool waits = disk_.waits_for_space();
  const std::chrono::nanoseconds due = meter_.step(now, waits);
  return (waits ? std::min(due, now + kWalSpaceRetry) : due).count();
}

std::int64_t LocalNode::step_flush() {
  std::int64_t again_ns = flush_.step();
  if (bolt::Db* const db = flush_.idle_db())
    again_ns = std::min(again_ns, scrub_.step(*db).count());
  return std::min(again_ns, purger_.step());
}

void LocalNode::stop_waiting() {
  flush_.stop();
  disk_.stop();
  stopping_.store(true);
  jobs_.stop();
  hashes_.stop();
  index_.stop();
  verifier_.stop();
  replica_.stop();
  waiters_.stop();
  inboxes_.apply.push(Stop{});
}

void LocalNode::close() {
  const auto step = [this] {
    disk_.step();
    flush_.step();
    apply_.step(clock_.monotonic_ns());
  };
  step();  // starts the flush that callers of read_db() and snapshot() wait for
  while (apply_.is_flushing()) step();
  disk_.step();  // the db's version may wait for a snapshot
  if (apply_.start_last_flush(clock_.monotonic_ns())) step();
  worker_.finish();
  if (const auto file = index_.write_last(*machine_)) {
    const Status named = flush_.name_index_file(file->id);
    if (!named) logger_.warn("failed to name the index file", {base::LogField(named.error())});
    if (named) remove_other_index_files(files_, options_.disk.snap_folder, file->id, logger_);
  }
  replica_.stop();  // answers the questions that came after stop_waiting()
}

std::unique_ptr<Proposer> LocalNode::make_proposer() {
  return std::make_unique<RaftProposer>(
      RaftProposer::Parts{options_.limits, ids_, waiters_, board_, inboxes_.replica, clock_});
}

// The batch arrives behind the entries that are committed now: the replica hands them to apply
// before it publishes their index.
std::unique_ptr<LeaseQuestions> LocalNode::make_lease_questions(std::function<void(Job)> post) {
  return std::make_unique<GatheredLeaseQuestions>(
      std::move(post), [this](LeaseBatch batch) { inboxes_.apply.push(std::move(batch)); });
}

void LocalNode::read_barrier_for(Requester requester, base::UniqueFunction<void(Status)> done) {
  inboxes_.replica.push(
      ReadBarrier::Reader{.deadline_ns = clock_.monotonic_ns() + options_.limits.timeout_ns,
                          .done = std::move(done),
                          .requester = requester});
}

NodeStatus LocalNode::status() {
  NodeStatus status;
  status.cluster_id = cluster_id_;
  status.member_id = member_id_;
  status.term = Term(board_.term.load());
  status.leader = MemberId(board_.leader.load());
  // In this order, so that applied <= committed also in the answer.
  status.applied = LogIndex(board_.applied.load());
  status.committed = LogIndex(std::max(board_.committed.load(), status.applied.value));
  const auto view = cluster();
  if (const auto* self = view->find(member_id_)) status.is_learner = self->is_learner;
  status.is_learner_in_raft = board_.is_learner_in_raft.load();
  status.is_alone = board_.is_alone.load();
  status.leader_changes = board_.leader_changes.load();
  status.late_heartbeats = board_.late_heartbeats.load(std::memory_order_relaxed);
  status.proposals_pending = waiters_.size();
  status.proposals_failed = board_.proposals_failed.load();
  status.snapshots_installing = board_.snapshots_installing.load();
  status.snapshots_refused = board_.snapshots_refused.load();
  status.reads_failed = board_.reads_failed.load();
  status.slow_reads = board_.slow_reads.load();
  if (const std::int64_t at_ns = board_.foreign_entry_ns.load(); at_ns != 0) {
    status.foreign_entry_at = std::chrono::nanoseconds(at_ns);
  }
  status.stall = board_.stall.load();
  status.outage = board_.integrity.is_fenced() ? Outage::kFenced : board_.outage.load();
  status.is_flush_behind = 2 * board_.tail_load() > 1;
  return status;
}

DbStatus LocalNode::db_status() {
  const apply::DbSize sizes = flush_.db_size();
  return {.size = sizes.total,
          .in_use = sizes.in_use,
          .quota = options_.start.machine.quota_bytes,
          .manual_space_alarm = options_.start.machine.manual_space_alarm,
          .has_full_disks = has_full_disks_alarm(*cluster()),
          .storage_version = board_.cluster.storage_version(),
          .open_reads = board_.live_views.load(std::memory_order_relaxed),
          .wal_bytes_written = disk_.wal_bytes_written()};
}

// A copy would keep the records that a compaction has yet to remove, so it waits for that. It
// waits for half of the caller's time at most: the file can also shrink by itself afterwards.
void LocalNode::defragment(std::int64_t deadline_ns, base::UniqueFunction<void(Status)> done) {
  const std::int64_t waits_until_ns =
      deadline_ns == 0 ? 0 : std::midpoint(clock_.monotonic_ns(), deadline_ns);
  auto begin = [this, deadline_ns, done = std::move(done)](const Status& compacted) mutable {
    if (!compacted && compacted.error().code == Errc::kStopped) return done(compacted);
    if (!compacted) logger_.warn("defragmenting before the compaction has removed its records");
    inboxes_.flush.push(Defragment{deadline_ns, std::move(done)});
  };
  inboxes_.apply.push(WantCompacted{std::move(begin), waits_until_ns});
}

void LocalNode::read_db(base::UniqueFunction<void(const bolt::ReadTx& db)> done) {
  inboxes_.apply.push(WantDb{std::move(done)});
}

Status LocalNode::send_db(MemberId to) {
  if (to == member_id_ || cluster()->find(to) == nullptr) return fail(Errc::kMemberNotFound);
  if (board_.integrity.condition() != Condition::kSound) return fail(Errc::kUnhealthy);
  inboxes_.replica.push(SendDb{to});
  return {};
}

void LocalNode::snapshot(base::UniqueFunction<void(Result<std::unique_ptr<SnapshotStream>>)> done) {
  inboxes_.apply.push(WantDb{[this, done = std::move(done)](const bolt::ReadTx& db) mutable {
    if (stopping_) return done(fail(Errc::kStopped));
    done(
        std::make_unique<DbSnapshotStream>(db, board_.cluster.storage_version(), board_.integrity));
  }});
}

void LocalNode::wait_compaction(base::UniqueFunction<void(Status)> done) {
  inboxes_.apply.push(WantCompacted{std::move(done)});
}

void LocalNode::move_leader(MemberId transferee, std::int64_t deadline_ns,
                            base::UniqueFunction<void(Status)> done) {
  inboxes_.replica.push(TransferLeader{transferee, deadline_ns, std::move(done)});
}

}  // namespace etcd::node
