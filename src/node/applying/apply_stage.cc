#include "node/applying/apply_stage.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "apply/digest.h"
#include "apply/snapshot.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "base/running_clock.h"
#include "node/applying/slow_entry.h"
#include "node/report_damage.h"
#include "raft/membership.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kNoBackgroundWork = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kExpireEveryNs = 100'000'000;
constexpr std::int64_t kWarnEveryNs = 60'000'000'000;

}  // namespace

ApplyStage::ApplyStage(const Options& options, std::unique_ptr<Proposer> proposer,
                       std::function<void()> ready, const Parts& parts)
    : options_(options),
      parts_(parts),
      machine_(parts.machine),
      board_(parts.board),
      logger_(parts.logger),
      reported_(machine_.log_position().index),
      checkpoints_(options.checkpoints, options.snapshot_index,
                   {machine_, parts.inboxes, parts.transport, board_, logger_, options.member,
                    options.archive, &parts.index, &parts.verifier}),
      compactions_(machine_.store().compaction(), options.metrics.compactions,
                   {parts.hashes, parts.clock, logger_}),
      duties_(duties_options(options.duties), std::move(proposer), std::move(ready), board_,
              logger_),
      lease_desk_(options.leases,
                  {.clear_checkpoint =
                       [this](LeaseId id) {
                         duties_.clear_lease_checkpoint(id, machine_.lessor().primary_term());
                       },
                   .paused_ns = [this] { return base::paused_ns(parts_.clock); }},
                  board_) {
  publish_cluster();
  publish_auth();
  board_.applied.store(reported_.value);
  machine_.publish();
  note_digest();
  look_for_strangers();
}

Duties::Options ApplyStage::duties_options(Duties::Options options) const {
  options.log_is_ready_to_downgrade = [this] { return checkpoints_.has_saved_forced_snapshot(); };
  return options;
}

std::int64_t ApplyStage::step(std::int64_t now_ns) {
  parts_.inboxes.apply.drain(drained_);
  for (ApplyInput& input : drained_) take_in(input, now_ns);
  drained_.clear();
  // Stored before the replica learns what is applied, since it may then take in more entries.
  const auto tail_bytes = static_cast<std::int64_t>(machine_.unflushed_bytes());
  board_.tail_bytes.store(tail_bytes, std::memory_order_relaxed);
  tail_charge_.set(tail_bytes);
  publish_and_answer();
  std::int64_t again_ns = work_in_background(now_ns);
  checkpoints_.step(now_ns, pace());
  compactions_.step(machine_.store().compaction(), machine_.db_size(), now_ns);
  board_.db_bytes.store(machine_.db_size().total, std::memory_order_relaxed);
  board_.live_views.store(machine_.views().live_views(), std::memory_order_relaxed);
  again_ns = std::min(again_ns, checkpoints_.next_step_ns(pace()));
  again_ns = std::min(again_ns, lease_desk_.step(machine_.lessor(), now_ns));
  if (stopped_) return again_ns;
  again_ns = std::min(again_ns, do_duties(now_ns));
  return std::min(again_ns, expire_proposals(now_ns));
}

void ApplyStage::take_in(ApplyInput& input, std::int64_t now_ns) {
  std::visit(Overloaded{
                 [&](CommitTime committed) { committed_ns_ = committed.ns; },
                 [&](raft::Entries& entries) { apply_entries(entries, now_ns); },
                 [&](FlushDone& done) {
                   checkpoints_.on(std::move(done), now_ns);
                   unpublished_ = true;
                 },
                 [&](DbMoved& moved) { follow_db(moved); },
                 [&](DbInstalled& done) {
                   if (done.state) board_.digests.clear();
                   checkpoints_.on(std::move(done));
                   note_digest();
                   looks_for_strangers_ = true;
                   ++board_.membership_entries;
                   duties_.on_snapshot();
                   duties_at_ns_ = 0;
                   compactions_.restored(machine_.store().compaction(), now_ns);
                   unpublished_ = true;
                 },
                 [&](InstallSnapshot& install) { checkpoints_.on(std::move(install)); },
                 [&](WantSnapshot& want) { checkpoints_.force_snapshot(want.index); },
                 [&](WantDb& want) { checkpoints_.on(std::move(want)); },
                 [&](WantCompacted& want) {
                   if (stopped_) return want.done(fail(Errc::kStopped));
                   compactions_.wait(std::move(want));
                 },
                 [&](CompactionHashed& done) { compactions_.hashed(done); },
                 [&](IndexWritten& written) {
                   parts_.index.on(written, machine_.store());
                   background_left_ = true;  // a compaction may have waited for the file
                 },
                 [&](IndexVerified) {},  // Checkpoints::step() hands out the db.
                 [&](LeaseBatch& batch) {
                   lease_desk_.take_in(std::move(batch), machine_.lessor(), now_ns);
                 },
                 [&](Rejected& rejected) { reject(rejected); },
                 [&](SendSnapshot& snapshot) { checkpoints_.on(std::move(snapshot)); },
                 [&](MemberVersions& versions) { versions.done(versions.versions); },
                 [&](Stop) { stop(); },
             },
             input);
}

void ApplyStage::apply_entries(const raft::Entries& entries, std::int64_t now_ns) {
  // Raft hands out no entries until the snapshot is applied.
  CHECK(!checkpoints_.has_installs(), entries.front().index);
  std::vector<std::uint64_t> ids;
  ids.reserve(entries.size());
  for (const raft::Entry& entry : entries) ids.push_back(apply::request_id(entry));
  std::vector<ProposeCallback> waiting;
  parts_.waiters.take(ids, waiting, &progress_);
  std::size_t place = 0;
  measured_ns_ = parts_.clock.monotonic_ns();
  for (const raft::Entry& entry : entries) {
    apply_one(entry, std::move(waiting[place]), progress_[place], now_ns);
    ++place;
  }
  unpublished_ = true;
}

void ApplyStage::apply_one(const raft::Entry& entry, ProposeCallback waiter,
                           base::RequestProgress* progress, std::int64_t now_ns) {
  entry.type == raft::EntryType::kNormal ? FAILPOINT(beforeApplyOneEntryNormal)
                                         : FAILPOINT(beforeApplyOneConfChange);
  const bool wanted = static_cast<bool>(waiter);
  if (!wanted) board_.foreign_entry_ns.store(now_ns, std::memory_order_relaxed);
  const Revision compacted = machine_.store().compact_revision();
  const Revision revision = machine_.store().revision();
  const std::int64_t begun_ns = measured_ns_;
  auto applied = machine_.apply(entry, {.wants_reply = wanted, .now_ns = now_ns});
  if (!applied) {
    if (applied.error().code == Errc::kCorrupt) parts_.verifier.discard_index_files();
    if (machine_.has_met_damage())
      report_fatal_damage(board_.integrity, Finder::kApply, applied.error());
    logger_.fatal("failed to apply an entry that the cluster has committed",
                  {{"index", entry.index}, base::LogField(applied.error())});
  }
  note_digest();
  checkpoints_.count_entry(entry.data.size());
  parts_.index.count_entry(entry.data.size());
  measure(entry, *applied);
  if (progress != nullptr) {
    progress->queued_ns = committed_ns_;
    progress->work_ns = begun_ns;
    progress->work_end_ns = measured_ns_;
    if (const Revision now = machine_.store().revision(); now != revision)
      progress->revision = now.value;
  }
  if (applied->has_skipped_write) {
    report_skipped_write(applied->dropped_request, now_ns);
  } else if (!applied->dropped_request.empty()) {
    logger_.info("dropping legacy v2 WAL request", {{"request", applied->dropped_request}});
  }
  if (const Revision now = machine_.store().compact_revision(); now != compacted) {
    entry.index > options_.found_in_log ? compactions_.begun(now, compacted, now_ns)
                                        : compactions_.resumed(now, now_ns);
  }
  if (applied->first_of_term) {
    duties_.on_first_of_term();
    duties_at_ns_ = 0;  // the leader takes over the leases
  }
  if (applied->cluster_version_lowered) checkpoints_.force_snapshot(entry.index);
  if (applied->conf_change) report_member_change(entry, *applied->conf_change);
  if (applied->conf_change) return on_conf_change(*applied->conf_change, std::move(waiter));
  if (applied->raise_no_space) {
    if (machine_.cluster().membership().is_voter(options_.member))
      return raise_no_space(std::move(applied->reply), std::move(waiter));
    report_learner_over_quota(now_ns);
  }
  if (!wanted) return;
  if (!applied->reply) return waiter(fail(Errc::kUnknownOutcome));
  answers_.push_back({std::move(waiter), std::move(applied->reply->response)});
}

// The digest belongs to the state's own index, which may be ahead of the log.
void ApplyStage::note_digest() {
  board_.digests.add({machine_.applied(), apply::digest_of(machine_)});
}

void ApplyStage::report_skipped_write(const std::string& request, std::int64_t now_ns) {
  options_.metrics.skipped_v2_writes.add();
  if (now_ns < v2_warning_ns_) return;
  v2_warning_ns_ = now_ns + kWarnEveryNs;
  logger_.warn("skipped a write of the v2 API; only members of etcd 3.5 have it",
               {{"request", request}});
}

// An alarm would stop the writes of the whole cluster, for a member that it does not need.
void ApplyStage::report_learner_over_quota(std::int64_t now_ns) {
  if (now_ns < quota_warning_ns_) return;
  quota_warning_ns_ = now_ns + kWarnEveryNs;
  logger_.warn("this learner exceeds its quota; raise --quota-backend-bytes before you promote it",
               {{"quota-size-bytes", options_.quota_bytes}});
}

// The caller gets its answer once the alarm is applied, or its proposal has failed.
void ApplyStage::raise_no_space(std::optional<apply::Reply> reply, ProposeCallback waiter) {
  const auto quota = static_cast<std::uint64_t>(options_.quota_bytes);
  logger_.warn("message exceeded backend quota; raising alarm",
               {{"quota-size-bytes", quota},
                {"quota-size", base::human_bytes(quota)},
                base::LogField(Error{Errc::kNoSpaceQuota})});
  duties_.raise_no_space([waiter = std::move(waiter), reply = std::move(reply)]() mutable {
    if (waiter) waiter(std::move(reply->response));
  });
}

void ApplyStage::on_conf_change(apply::ConfChangeOutcome& outcome, ProposeCallback waiter) {
  if (PLANTED(raft_does_not_hear_of_learners) &&
      outcome.change.type == raft::ConfChangeType::kAddLearnerNode) {
    outcome.change.node_id = MemberId(0);
  }
  parts_.inboxes.replica.push(raft::ApplyConfChange{raft::as_v2(outcome.change)});
  ++board_.membership_entries;
  if (outcome.removed_self) {
    logger_.warn("the member has been permanently removed from the cluster");
  }
  if (!waiter) return;
  Result<base::Rope> response = base::Rope();
  if (!outcome.status) response = fail(outcome.status.error());
  answers_.push_back({std::move(waiter), std::move(response)});
}

// Only the bootstrap writes entries of term 1. A new member replays the changes from before its own
// addition, which would look recent in its records.
void ApplyStage::report_member_change(const raft::Entry& entry,
                                      const apply::ConfChangeOutcome& outcome) {
  if (!outcome.changed || entry.term == Term(1)) return;
  const bool is_member = machine_.cluster().membership().find(options_.member) != nullptr;
  if (is_member || outcome.removed_self) member_listener_(*outcome.changed);
}

// Reads the clock once for each request: its end is the beginning of the next one.
void ApplyStage::measure(const raft::Entry& entry, const apply::Applied& applied) {
  if (applied.operation.empty()) return;
  const std::int64_t begun_ns = std::exchange(measured_ns_, parts_.clock.monotonic_ns());
  const std::int64_t took_ns = measured_ns_ - begun_ns;
  options_.metrics.requests.observe(applied.operation, applied.succeeded,
                                    seconds_between(begun_ns, measured_ns_));
  const SlowEntry done{.entry = entry,
                       .applied = applied,
                       .took_ns = took_ns,
                       .expected_ns = options_.warn_apply_ns};
  if (took_ns > options_.warn_apply_ns) {
    options_.metrics.slow_requests.add();
    logger_.warn("apply request took too long", describe(done));
  }
  if (!applied.succeeded) logger_.warn("failed to apply request", describe_refused(done));
}

void ApplyStage::follow_db(const DbMoved& moved) {
  const Status taken = machine_.move_to(moved.db, moved.db_size);
  if (!taken) {
    report_fatal_damage(board_.integrity, Finder::kFlush, taken.error());
    logger_.fatal("failed to read the defragmented database", {base::LogField(taken.error())});
  }
  unpublished_ = true;
}

void ApplyStage::reject(const Rejected& rejected) {
  std::vector<ProposeCallback> waiting;
  parts_.waiters.take(rejected.ids, waiting);
  for (ProposeCallback& done : waiting) {
    if (done) done(fail(rejected.error));
  }
  board_.proposals_failed.fetch_add(rejected.ids.size());
}

void ApplyStage::stop() {
  stopped_ = true;
  lease_desk_.stop();
  compactions_.stop();
}

void ApplyStage::publish_and_answer() {
  if (!unpublished_) return;
  unpublished_ = false;
  // Readers of new keys must find the permissions that were set before them.
  publish_auth();
  publish_cluster();
  FAILPOINT(beforeWritebackBuf);
  machine_.publish();
  FAILPOINT(afterWritebackBuf);
  compactions_.published(machine_.views());
  const LogIndex position = machine_.log_position().index;
  board_.applied.store(position.value);
  look_for_strangers();
  options_.metrics.count(machine_.take_counts());
  for (Answer& answer : answers_) answer.done(std::move(answer.response));
  answers_.clear();
  // Watchers are notified last, so that writers get their answers first.
  parts_.signals.published();
  if (position == reported_) return;
  reported_ = position;
  parts_.inboxes.replica.push(raft::Applied{reported_});
  checkpoints_.forget_entries(reported_);
}

void ApplyStage::publish_cluster() {
  std::shared_ptr<const ClusterView> view = machine_.cluster_view();
  if (view != announced_cluster_) {
    announced_cluster_ = view;
    parts_.transport.members_changed(view);
    duties_at_ns_ = 0;  // a new cluster version asks for a storage version
  }
  board_.is_learner_in_raft.store(
      !machine_.is_ahead_of_log() &&
      std::ranges::count(machine_.conf_state().learners, options_.member) > 0);
  const auto& version = machine_.storage_version();
  board_.cluster.store(std::move(view), version ? cluster::to_string(*version) : std::string());
}

// The users before the tokens: a caller that finds a token also finds its user.
void ApplyStage::publish_auth() {
  board_.auth_views.store(machine_.auth_view());
  for (const auth::TokenEvent& event : machine_.take_token_events()) token_listener_(event);
}

void ApplyStage::look_for_strangers() {
  if (!looks_for_strangers_ || machine_.is_ahead_of_log()) return;
  looks_for_strangers_ = false;
  apply::warn_of_strangers(machine_, logger_);
}

std::int64_t ApplyStage::work_in_background(std::int64_t now_ns) {
  bool garbage_left = false;
  if (now_ns >= next_background_ns_ || compactions_.is_waited_for()) {
    step_compaction();
    // Frees what readers of old views have left, even when nothing new is published.
    garbage_left = machine_.views().reclaim();
    const std::int64_t pause_ns = compactions_.is_waited_for() ? 0 : options_.background_pause_ns;
    next_background_ns_ = now_ns + pause_ns;
  }
  return background_left_ || garbage_left ? next_background_ns_ : kNoBackgroundWork;
}

void ApplyStage::step_compaction() {
  parts_.index.step(machine_);
  const Revision limit = parts_.index.compaction_limit(machine_);
  const mvcc::CompactionProgress progress = machine_.store().compaction();
  const bool compacting = progress.needs_steps && limit > progress.finished;
  const std::int64_t begun_ns = parts_.clock.monotonic_ns();
  background_left_ = machine_.step_background(options_.background_keys, limit);
  if (!compacting) return;
  const std::int64_t ended_ns = parts_.clock.monotonic_ns();
  options_.metrics.index_pause_ms.observe(seconds_between(begun_ns, ended_ns) * 1e3);
}

// A compaction that still has to trim the index, perhaps after its index file is written, does not
// wait for flushes.
Checkpoints::Pace ApplyStage::pace() const {
  const mvcc::CompactionProgress progress = machine_.store().compaction();
  const bool is_compacting =
      progress.deleting || (compactions_.is_waited_for() && !progress.needs_steps);
  return is_compacting ? Checkpoints::Pace::kCompacting : Checkpoints::Pace::kUsual;
}

std::int64_t ApplyStage::do_duties(std::int64_t now_ns) {
  if (now_ns < duties_at_ns_) return duties_at_ns_;
  duties_at_ns_ = duties_.step(machine_, now_ns);
  publish_cluster();  // the duties may have raised the storage version
  return duties_at_ns_;
}

std::int64_t ApplyStage::expire_proposals(std::int64_t now_ns) {
  if (now_ns >= expire_at_ns_) {
    expire_at_ns_ = now_ns + kExpireEveryNs;
    const auto why = [this](std::int64_t asked_ns) { return why_late(asked_ns); };
    board_.proposals_failed.fetch_add(parts_.waiters.expire(now_ns, why));
  }
  return parts_.waiters.size() == 0 ? std::numeric_limits<std::int64_t>::max() : expire_at_ns_;
}

// The outcome is unknown in every case. But a proposal of the last two election timeouts before
// this leader was known was probably lost with the previous leader.
Error ApplyStage::why_late(std::int64_t asked_ns) const {
  if (PLANTED(calls_the_unknown_refused)) return Error{Errc::kNoLeader};
  const std::int64_t elected_ns = board_.leader_since_ns.load(std::memory_order_relaxed);
  const bool leader_lost =
      asked_ns > elected_ns - 2 * options_.election_ns && asked_ns < elected_ns;
  if (leader_lost) return Error{Errc::kTimeoutDueToLeaderFail};
  const MemberId leader(board_.leader.load());
  const Contact& contact = parts_.contact;
  if (!contact.is_known() || leader == MemberId(0) || board_.is_alone.load())
    return Error{Errc::kTimeout};
  const bool connected = leader == options_.member
                             ? contact.with_quorum(*machine_.cluster_view(), asked_ns)
                             : contact.with(leader, asked_ns);
  return Error{connected ? Errc::kTimeout : Errc::kTimeoutDueToConnectionLost};
}

// If the cluster's version has gone down, the next start is probably one of that older version. So
// the db's version goes down first.
bool ApplyStage::start_last_flush(std::int64_t now_ns) {
  duties_.follow_storage_version(machine_);
  return checkpoints_.start_last_flush(now_ns);
}

}  // namespace etcd::node
