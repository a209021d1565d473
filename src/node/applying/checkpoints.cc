#include "node/applying/checkpoints.h"

#include <algorithm>
#include <utility>

#include "apply/digest.h"
#include "apply/snapshot.h"
#include "base/check.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "cluster/v2_store.h"
#include "node/applying/v2_data.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kNothingWaits = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kDeltaEveryNs = 100'000'000;
constexpr std::uint64_t kForgetBytes = std::uint64_t{2} << 20;

}  // namespace

raft::Snapshot make_snapshot(const raft::SnapshotMetadata& metadata, const cluster::View& members) {
  return {.data = base::SharedBytes(cluster::v2_store_json(members)), .metadata = metadata};
}

Checkpoints::Checkpoints(const Options& options, LogIndex snapshot_index, const Parts& parts)
    : options_(options),
      parts_(parts),
      snapshot_index_(snapshot_index),
      log_bytes_(options.found_bytes),
      forgotten_to_(snapshot_index),
      unforgotten_bytes_(options.found_bytes) {
  follow_lowered_version();
}

void Checkpoints::step(std::int64_t now_ns, Pace pace) {
  install_if_due();
  if (flush_is_due(now_ns, pace)) start_flush(now_ns);
  if (now_ns >= next_delta_ns()) hand_out_delta(now_ns);
}

std::int64_t Checkpoints::next_step_ns(Pace pace) const {
  const bool flush_waits = !is_flushing() && parts_.machine.needs_flush();
  return std::min(flush_waits ? next_flush_ns(pace) : kNothingWaits, next_delta_ns());
}

bool Checkpoints::start_last_flush(std::int64_t now_ns) {
  CHECK(!is_flushing());
  if (!parts_.machine.needs_flush()) return false;
  start_flush(now_ns);
  return true;
}

// Damage that an index file hides must not spread to other members, backups or the archive.
bool Checkpoints::may_hand_out_db() const {
  return parts_.verifier == nullptr || !parts_.verifier->is_pending();
}

bool Checkpoints::flush_is_due(std::int64_t now_ns, Pace pace) const {
  const apply::StateMachine& machine = parts_.machine;
  if (is_flushing()) return false;
  // A raft snapshot does not wait: the log is cut behind the same entries as etcd's, or few more.
  if (snapshot_is_due(machine.log_position().index, log_bytes_)) return true;
  if (!wanted_.empty() && may_hand_out_db()) return true;
  if (!machine.needs_flush()) return false;
  const mvcc::ReadView& state = parts_.machine.store().state();
  const std::int64_t revisions = state.revision().value - state.flushed().value;
  return revisions >= options_.flush_revisions || now_ns >= next_flush_ns(pace) ||
         machine.unflushed_bytes() >= options_.flush_bytes;
}

std::int64_t Checkpoints::next_flush_ns(Pace pace) const {
  if (pace == Pace::kCompacting) return flush_ended_ns_ + options_.compaction_pause_ns;
  return flush_begun_ns_ + options_.flush_interval_ns;
}

void Checkpoints::start_flush(std::int64_t now_ns) {
  flush_begun_ns_ = now_ns;
  if (may_hand_out_db()) wanted_flushing_ = std::exchange(wanted_, {});
  flushing_ = Cut{parts_.machine.log_position(), parts_.machine.cluster_view(), log_bytes_};
  static_assert(apply::kDigestVersion == 1, "The WAL needs another field for another version.");
  if (!parts_.machine.is_ahead_of_log()) flushing_->digest = apply::digest_of(parts_.machine);
  if (!PLANTED(archive_delta_after_the_cut)) hand_out_delta(now_ns);
  apply::Flush flush = parts_.machine.take_flush(max_compaction_places());
  const mvcc::IndexFileId file = parts_.index == nullptr ? 0 : parts_.index->name(flush);
  WriteFlush job{std::move(flush), file};
  if (PLANTED(flushes_ahead_of_the_log)) return parts_.inboxes.flush.push(std::move(job));
  parts_.inboxes.disk.push(std::move(job));
}

// At each place, a compaction copies the records beside the deleted ones. So it needs space before
// it frees any. The index does not know the sizes of these records, so their mean stands in.
std::size_t Checkpoints::max_compaction_places() const {
  constexpr std::int64_t kMinPlaceBytes = std::int64_t{256} << 10;
  constexpr std::int64_t kMaxPlaceBytes = std::int64_t{4} << 20;
  const auto keys = static_cast<std::int64_t>(parts_.machine.store().index().key_count());
  const std::int64_t key_bytes = parts_.machine.db_size().in_use / (keys + 1);
  const std::int64_t place_bytes = std::clamp(4 * key_bytes, kMinPlaceBytes, kMaxPlaceBytes);
  return static_cast<std::size_t>(parts_.board.disk.usable_bytes.load() / place_bytes) + 1;
}

void Checkpoints::hand_out_delta(std::int64_t now_ns) {
  if (next_delta_ns() == kNothingWaits) return;
  delta_ns_ = now_ns;
  parts_.archive->take(parts_.machine.take_delta());
}

std::int64_t Checkpoints::next_delta_ns() const {
  const bool is_wanted = parts_.archive != nullptr && parts_.archive->wants_deltas();
  return is_wanted && parts_.machine.has_delta() ? delta_ns_ + kDeltaEveryNs : kNothingWaits;
}

void Checkpoints::on(FlushDone done, std::int64_t now_ns) {
  CHECK(flushing_);
  flush_ended_ns_ = now_ns;
  const Cut cut = *std::exchange(flushing_, std::nullopt);
  const Status taken = parts_.machine.flushed(std::move(done.flush), done.db, done.db_size);
  if (!taken) {
    report_fatal_damage(parts_.board.integrity, Finder::kFlush, taken.error());
    parts_.logger.fatal("failed to read the database that was just written",
                        {base::LogField(taken.error())});
  }
  save_snapshot_if_due(cut);
  for (WantsFlush& wants : std::exchange(wanted_flushing_, {})) {
    std::visit(Overloaded{[&](WantDb& want) { want.done(done.db); },
                          [&](SendSnapshot& snapshot) {
                            send(std::move(snapshot.message), done.db, cut);
                          }},
               wants);
  }
}

// The snapshot that raft has put into the message may be old by now, and has no data.
void Checkpoints::send(raft::Message message, const bolt::ReadTx& db, const Cut& cut) {
  if (parts_.board.integrity.is_fenced() && !PLANTED(fenced_member_sends_a_snapshot))
    return parts_.inboxes.replica.push(ReportSnapshot{message.to, message.term, false});
  parts_.logger.info("sending merged snapshot", {{"from", cluster::to_hex(parts_.member)},
                                                 {"to", cluster::to_hex(message.to)},
                                                 {"bytes", db.size_bytes()},
                                                 {"size", base::human_bytes(db.size_bytes())}});
  message.body = raft::InstallSnapshot{make_snapshot(cut.metadata, *cut.members)};
  parts_.transport.send_snapshot({std::move(message), db});
}

// The db's file is replaced between two flushes, and the next flush waits until the state machine
// has the state of the new file.
void Checkpoints::install_if_due() {
  if (installs_.empty() || is_flushing()) return;
  const raft::SnapshotMetadata& metadata = installs_.front().metadata;
  const LogIndex position = parts_.machine.log_position().index;
  CHECK(metadata.index > position, metadata.index, position);
  parts_.logger.info("applying snapshot", {{"current-snapshot-index", snapshot_index_},
                                           {"current-applied-index", position},
                                           {"incoming-leader-snapshot-index", metadata.index},
                                           {"incoming-leader-snapshot-term", metadata.term}});
  installing_ = true;
  parts_.board.snapshots_installing.store(1);
  // A state that is ahead of the log has applied nothing since it came from the db: the db has all
  // of it.
  const LogIndex present =
      PLANTED(a_snapshot_takes_the_state_back) ? LogIndex() : parts_.machine.applied();
  parts_.inboxes.flush.push(InstallDb{.metadata = metadata, .present = present});
}

// Callers whose proposals the snapshot covers never learn the outcome: they wait until their
// deadlines.
void Checkpoints::on(DbInstalled done) {
  CHECK(installing_ && done.metadata.index == installs_.front().metadata.index,
        done.metadata.index);
  if (done.state && parts_.index != nullptr) parts_.index->db_replaced();
  if (done.state && parts_.verifier != nullptr) parts_.verifier->stop();
  parts_.inboxes.flush.push(Garbage{apply::install_state(
      parts_.machine, std::move(done.state), done.metadata, parts_.logger, snapshot_index_)});
  if (parts_.machine.has_unreliable_members()) take_members(installs_.front().v2_store.view());
  installs_.pop_front();
  installing_ = false;
  parts_.board.snapshots_installing.store(0);
  snapshot_index_ = forgotten_to_ = done.metadata.index;
  log_bytes_ = unforgotten_bytes_ = 0;
  follow_lowered_version();
}

void Checkpoints::take_members(std::string_view v2_store) {
  auto store = cluster::parse_v2_store(v2_store);
  if (const Status has_none = check_no_v2_keys(store, {}); !has_none)
    parts_.logger.warn("this member drops keys of the v2 API", {base::LogField(has_none.error())});
  if (store && !store->members.empty()) parts_.machine.take_members(std::move(*store));
}

// The db's version follows the cluster's only after a raft snapshot. Here the cluster's version had
// already gone down when an earlier run, or the leader that sent the db, ended.
void Checkpoints::follow_lowered_version() {
  const apply::StateMachine& machine = parts_.machine;
  const auto& decided = machine.cluster().version();
  const auto& stored = machine.storage_version();
  if (decided && stored && cluster::minor_of(*decided) < *stored) force_snapshot(machine.applied());
}

// A start that finds a db ahead of its log needs the record of the snapshot that brought the db.
bool Checkpoints::snapshot_is_due(LogIndex index, std::uint64_t log_bytes) const {
  if (index <= snapshot_index_ || parts_.machine.is_ahead_of_log()) return false;
  const bool forced = forced_snapshot_ > snapshot_index_ && index >= forced_snapshot_;
  return forced || index.value - snapshot_index_.value > options_.snapshot_count ||
         log_bytes >= options_.snapshot_bytes;
}

void Checkpoints::save_snapshot_if_due(const Cut& cut) {
  if (!snapshot_is_due(cut.metadata.index, cut.log_bytes)) return;
  parts_.logger.info("triggering snapshot",
                     {{"local-member-id", cluster::to_hex(parts_.member)},
                      {"local-member-applied-index", cut.metadata.index},
                      {"local-member-snapshot-index", snapshot_index_},
                      {"local-member-snapshot-count", options_.snapshot_count},
                      {"snapshot-forced", forced_snapshot_ > snapshot_index_}});
  snapshot_index_ = cut.metadata.index;
  log_bytes_ -= cut.log_bytes;
  parts_.inboxes.disk.push(SaveSnapshot{make_snapshot(cut.metadata, *cut.members), cut.digest});
}

// Other members may still need the newest entries; a cluster of one needs none. If snapshots are
// more frequent than forget_interval, entries are forgotten as often as snapshots are taken, as in
// etcd. Large entries are reported sooner, so that the replica can keep to the memory budget.
void Checkpoints::forget_entries(LogIndex applied) {
  const std::uint64_t interval =
      std::min(options_.forget_interval, std::max<std::uint64_t>(options_.snapshot_count, 1));
  if (applied.value - forgotten_to_.value < interval && unforgotten_bytes_ < kForgetBytes) return;
  forgotten_to_ = applied;
  unforgotten_bytes_ = 0;
  raft::Snapshot snapshot;
  snapshot.metadata = parts_.machine.log_position();
  const bool is_alone = parts_.machine.cluster_view()->members.size() == 1;
  const std::uint64_t kept = is_alone ? 0 : std::min(options_.catchup_entries, applied.value);
  parts_.inboxes.replica.push(SnapshotMade{std::move(snapshot), LogIndex(applied.value - kept)});
}

}  // namespace etcd::node
