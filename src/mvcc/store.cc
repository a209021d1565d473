#include "mvcc/store.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/quota_keys.h"
#include "bolt/schema.h"

namespace etcd::mvcc {

namespace {

constexpr std::size_t kChangesPerBatch = 500;
constexpr std::size_t kMostBatches = 64;

// A flush deletes one batch of a compaction's records, and one more for each kChangesPerBatch
// changes that it writes: by default, records go twice as fast as they come. But scattered records
// stay at one batch, and the batches are bounded. Otherwise a slow flush would gather more changes
// for the next one, which would be slower still.
DropList::Portion deletes_beside(TailCursor changes, std::size_t batch) {
  std::size_t count = 0;
  for (; changes.valid(); changes.next()) ++count;
  return {.changes = batch * std::min(1 + count / kChangesPerBatch, kMostBatches), .places = batch};
}

}  // namespace

Store::Store(ViewPublisher& publisher, bolt::ReadTx db, const StoreOptions& options)
    : publisher_(publisher),
      options_(options),
      index_(publisher.reclaimer()),
      tail_(publisher.reclaimer()),
      state_(index_.view(), tail_.view(), std::move(db), publisher.writes(),
             publisher.cache_misses()) {}

Store::~Store() {
  CHECK(!in_txn_);
  if (!published_) return;
  index_.retire_all();
  tail_.retire_all();
}

WriteTxn Store::begin() {
  CHECK(!in_txn_);
  in_txn_ = true;
  return WriteTxn(*this);
}

void Store::publish() {
  CHECK(!in_txn_);
  if (state_.quota_version_ == 0) state_.quota_version_ = publisher_.next_quota_version();
  publisher_.publish(state_);
  published_ = true;
  unpublished_ = false;
}

// A change of the transaction that is under way. refresh() once the index has it too.
std::string_view Store::append(const ChangeId& change, const KeyValue& kv) {
  state_.revision_ = change.revision.main;
  state_.written_bytes_ += base::bytes_of_revision(kv.key.size(), kv.value.size());
  if (base::is_quota_key(kv.key)) state_.quota_version_ = 0;
  return tail_.append(change, kv);
}

// Index and tail changed: state_ is to show it.
void Store::refresh() {
  state_.index_ = index_.view();
  state_.tail_ = tail_.view();
  unpublished_ = true;
}

Status Store::compact(Revision revision) {
  CHECK(!in_txn_);
  if (revision <= state_.compact_revision_) return fail(Errc::kCompacted);
  if (revision > state_.revision_) return fail(Errc::kFutureRevision);
  state_.compact_revision_ = revision;
  compaction_.schedule(revision);
  unpublished_ = true;
  return {};
}

bool Store::step_compaction(std::size_t max_keys, Revision limit) {
  CHECK(!in_txn_);
  if (!compaction_.needs_steps(limit)) return false;
  const bool more = compaction_.step(index_, max_keys, limit);
  refresh();
  return more;
}

CompactionProgress Store::compaction() const {
  return compaction_.progress();
}

bool Store::needs_flush() const {
  return state_.revision_ > state_.flushed_ || compaction_.needs_flush();
}

std::optional<FlushBatch> Store::take_flush(std::size_t max_places) {
  if (flushing_ || !needs_flush()) return std::nullopt;
  if (unpublished_) publish();
  flushing_ = true;
  FlushBatch batch(publisher_.acquire(), state_.flushed_);
  const TailCursor changes =
      compaction_.progress().deleting ? state_.tail_.seek(state_.flushed_.next()) : TailCursor();
  DropList::Portion portion = deletes_beside(changes, options_.compaction_deletes_per_flush);
  portion.places = std::min(portion.places, max_places);
  Compaction::FlushPart part = compaction_.take_flush(portion);
  batch.deletes_ = std::move(part.deletes);
  batch.scheduled_compaction_ = part.scheduled;
  batch.finished_compaction_ = part.finished;
  return batch;
}

Status Store::flushed(FlushBatch batch, bolt::ReadTx db) {
  CHECK(std::exchange(flushing_, false));
  TRY(move_to(std::move(db)));
  state_.flushed_ = batch.to();
  state_.complete_from_ = std::max(state_.complete_from_, batch.complete_from());
  compaction_.flushed();
  tail_.trim(batch.to());
  refresh();
  return {};
}

Status Store::move_to(bolt::ReadTx db) {
  CHECK(!in_txn_);
  TRY_ASSIGN(const auto keys, db.bucket(bolt::schema::kKey));
  if (state_.keys_ && !keys) return fail(Errc::kCorrupt, "the db has lost its key bucket");
  state_.keys_ = keys;
  state_.db_ = std::move(db);
  refresh();
  return {};
}

}  // namespace etcd::mvcc
