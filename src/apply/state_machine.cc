#include "apply/state_machine.h"

#include <algorithm>
#include <utility>

#include "apply/db_meta.h"
#include "base/check.h"
#include "base/plant.h"
#include "bolt/schema.h"

namespace etcd::apply {

namespace {

namespace schema = bolt::schema;

Status check_cluster_version(const cluster::Cluster& cluster) {
  if (!cluster.version() || cluster::minor_of(*cluster.version()) <= cluster::minor_of(cluster::kServerVersion))
    return {};
  return fail(Errc::kUnsupported, "invalid downgrade; server version is lower than determined cluster version");
}

}  // namespace

Result<std::unique_ptr<StateMachine>> StateMachine::open(const bolt::ReadTx& db,
                                                         const Options& options,
                                                         mvcc::IndexFileReader* index) {
  std::unique_ptr<StateMachine> machine(new StateMachine(options));
  TRY_ASSIGN(machine->state_, read_state(db, options, machine->views_, base::null_logger(), index));
  machine->cut_ = machine->state_.applied;
  machine->position_ = machine->position_of_db();
  machine->begin_delta(0);
  return machine;
}

// Leases come before the key space, which attaches keys to them.
Result<StateMachine::State> StateMachine::read_state(const bolt::ReadTx& db, const Options& options,
                                                     mvcc::ViewPublisher& views,
                                                     base::Logger& logger,
                                                     mvcc::IndexFileReader* index) {
  State state;
  TRY_ASSIGN(const DbMeta meta, read_db_meta(db));
  TRY(check_supported(meta));
  state.applied = meta.index;
  state.term = meta.term;
  state.storage_version = meta.storage_version;
  state.lessor = lease::Lessor(options.lease);
  const auto load_leases = [&] { return db.for_each(schema::kLease, [&](auto key, auto value) { return state.lessor.load(key, value); }); };
  logger.info("restoring lease store");
  if (!PLANTED(lessor_recovered_after_the_key_store)) TRY(load_leases());
  logger.info("restored lease store");
  logger.info("restoring mvcc store");
  TRY_ASSIGN(state.store, mvcc::Store::open(views, db, options.store, index));
  state.store->set_term(state.term);
  // Each key is freed once the lessor has its copy.
  for (mvcc::LeaseAttachment& attachment : state.store->take_restored_leases())
    state.lessor.attach(std::string(std::move(attachment.key)), attachment.lease);
  if (PLANTED(lessor_recovered_after_the_key_store)) TRY(load_leases());
  logger.info("restored mvcc store", {{"consistent-index", state.applied}});
  logger.info("restoring alarm store");
  logger.info("restoring cluster configuration");
  TRY_ASSIGN(state.cluster, cluster::Cluster::load(db));
  TRY(check_cluster_version(state.cluster));
  logger.info("restored alarm store");
  logger.info("restored cluster configuration");
  logger.info("restoring auth store");
  TRY_ASSIGN(state.auth, auth::Store::load(db, state.changes));
  logger.info("restored auth store");
  const auto bytes = static_cast<std::int64_t>(db.size_bytes());
  state.db_size = {.total = bytes, .in_use = bytes};
  return state;
}

Result<Applied> StateMachine::apply(const raft::Entry& entry, const ApplyOptions& options) {
  if (entry.index <= position_.index) return Applied();
  CHECK(entry.index == position_.index.next(), entry.index, position_.index);
  const bool is_new = entry.index > state_.applied;
  Applied applied;
  if (entry.type != raft::EntryType::kNormal) {
    TRY_ASSIGN(applied, apply_conf_change(entry));
  } else if (is_new) {
    TRY_ASSIGN(applied, apply_normal(entry, options));
  } else {
    TRY_ASSIGN(applied, pass_over(entry));
  }
  position_.index = entry.index;
  position_.term = entry.term;
  if (!is_new) return applied;
  state_.applied = entry.index;
  state_.term = entry.term;
  state_.store->set_term(entry.term);
  note_revision_of_others();
  return applied;
}

void StateMachine::note_revision_of_others() {
  revisions_of_others_.resize(state_.changes.writes().size() - delta_begin_.others,
                              state_.store->revision());
}

raft::SnapshotMetadata StateMachine::position_of_db() const {
  raft::SnapshotMetadata position;
  position.conf_state.voters = state_.cluster.membership().voters();
  position.conf_state.learners = state_.cluster.membership().learners();
  position.index = state_.applied;
  position.term = state_.term;
  return position;
}

void StateMachine::continue_log_at(raft::SnapshotMetadata position) {
  CHECK(position.index <= state_.applied, position.index, state_.applied);
  position_ = std::move(position);
}

mvcc::ReadViewRef StateMachine::publish() {
  if (state_.store->unpublished()) {
    state_.store->publish();
  } else {
    views_.reclaim();
  }
  return views_.acquire();
}

bool StateMachine::needs_flush() const {
  return state_.applied != cut_ || !state_.changes.empty() || storage_version_changed_ || state_.store->needs_flush();
}

std::size_t StateMachine::unflushed_bytes() const {
  return state_.store->pending_bytes() + state_.changes.bytes() + flushing_bytes_;
}

Flush StateMachine::take_flush(std::size_t max_places) {
  CHECK(!flushing_, cut_);
  flushing_ = true;
  flushing_bytes_ = state_.changes.bytes();
  cut_ = state_.applied;
  storage_version_changed_ = false;
  if (PLANTED(archive_delta_after_the_cut)) {
    delta_begin_.others = 0;
  } else {
    begin_delta(0);
  }
  return {.revisions = state_.store->take_flush(max_places),
          .others = std::exchange(state_.changes, {}),
          .index = state_.applied,
          .term = state_.term,
          .conf_state = is_ahead_of_log() ? raft::ConfState() : conf_state(),  // the db's is newer
          .storage_version = state_.storage_version};
}

Delta StateMachine::take_delta() {
  const std::vector<bolt::Write>& others = state_.changes.writes();
  note_revision_of_others();
  Delta delta{
      .from = delta_begin_.index,
      .to = state_.applied,
      .term = state_.term,
      .from_revision = delta_begin_.revision,
      .view = publish(),
      .others = {others.begin() + static_cast<std::ptrdiff_t>(delta_begin_.others), others.end()},
      .revisions_of_others = revisions_of_others_,
      .storage_version = state_.storage_version,
      .key_space_bytes = state_.store->pending_bytes() - delta_begin_.bytes};
  begin_delta(others.size());
  return delta;
}

void StateMachine::begin_delta(std::size_t others) {
  delta_begin_ = {state_.applied, state_.store->revision(), others, state_.store->pending_bytes()};
  revisions_of_others_.clear();
}

Status StateMachine::flushed(Flush flush, const bolt::ReadTx& db, const DbSize& size) {
  CHECK(std::exchange(flushing_, false), flush.index);
  flushing_bytes_ = 0;
  state_.db_size = size;
  // Also when only other buckets changed: a view of an old db version would keep its pages from being used again.
  const std::size_t pending = state_.store->pending_bytes();
  const Status taken = flush.revisions ? state_.store->flushed(std::move(*flush.revisions), db)
                                       : state_.store->move_to(db);
  // What is in the db lies before the delta that is under way.
  delta_begin_.bytes -= std::min(delta_begin_.bytes, pending - state_.store->pending_bytes());
  return taken;
}

Status StateMachine::move_to(const bolt::ReadTx& db, const DbSize& size) {
  state_.db_size = size;
  return state_.store->move_to(db);
}

Result<StateMachine::StatePtr> StateMachine::load(const bolt::ReadTx& db) {
  TRY_ASSIGN(State state, read_state(db, options_, views_, *options_.logger));
  cluster_lines().recovered(state.cluster);
  return std::make_unique<State>(std::move(state));
}

// The store before goes here: what readers still see of it is the publisher's.
StateMachine::StatePtr StateMachine::take_over(StatePtr state) {
  CHECK(!flushing_, cut_);
  state->auth.succeed(state_.auth);
  if (PLANTED(users_outlive_a_snapshot)) state->auth = std::move(state_.auth);
  std::swap(state_, *state);
  state->store.reset();
  cut_ = state_.applied;
  storage_version_changed_ = false;
  begin_delta(0);
  return state;
}

void StateMachine::set_storage_version(const cluster::Version& version) {
  storage_version_changed_ = storage_version_changed_ || state_.storage_version != version;
  state_.storage_version = version;
}

}  // namespace etcd::apply
