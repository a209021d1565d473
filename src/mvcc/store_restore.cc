// Rebuilding a store from its db.
#include <algorithm>
#include <functional>
#include <limits>
#include <string>
#include <utility>

#include "base/plant.h"
#include "bolt/schema.h"
#include "mvcc/index_comparison.h"
#include "mvcc/key_value.h"
#include "mvcc/record_scan.h"
#include "mvcc/record_sum.h"
#include "mvcc/records_by_key.h"
#include "mvcc/revision_key.h"
#include "mvcc/store.h"

namespace etcd::mvcc {
namespace {

constexpr Revision kNoRevision{-1};

Result<Revision> read_mark(const std::optional<bolt::BucketView>& meta, std::string_view name) {
  if (!meta) return kNoRevision;
  TRY_ASSIGN(const auto value, meta->get(name));
  if (!value) return kNoRevision;
  TRY_ASSIGN(const ChangeId mark, parse_revision_key(*value));
  TRY(check_bounds(mark.revision));
  return mark.revision.main;
}

Result<Revision> newest_revision_in(const std::optional<bolt::BucketView>& keys) {
  if (!keys) return Revision(1);
  bolt::Cursor last = keys->cursor();
  if (!last.last()) return Revision(1);  // The scan reports a damaged page.
  TRY_ASSIGN(const ChangeId change, change_at(last));
  return std::max(Revision(1), change.revision.main);
}

// At the first record above `revision`.
bolt::Cursor cursor_above(const bolt::BucketView& keys, Revision revision) {
  bolt::Cursor cursor = keys.cursor();
  cursor.seek(RevisionKey(RevisionPair{revision.next(), 0}).view());
  return cursor;
}

// Bugs that would be harmless if a start noticed them.
bool is_planted() {
  return PLANTED(compacts_before_its_index_file) || PLANTED(trusts_the_file_after_other_writers);
}

// `look` sees each change, and may end the reading with an error.
Result<RecordsByKey> read_by_key(RecordScan scan, auto look) {
  RecordsByKey records;
  IndexRecords batch;
  for (std::size_t bytes = 0;;) {
    TRY_ASSIGN(const bool has_record, scan.next());
    if (!has_record || bytes >= RecordsByKey::kBatchBytes) {
      records.add(std::exchange(batch, {}));
      bytes = 0;
    }
    if (!has_record) return records;
    TRY(look(scan.change()));
    const KeyValue& kv = scan.kv();
    batch.add(kv.key, scan.change(), kv.create_revision, kv.version, kv.value.size(), kv.lease,
              record_sum(scan.record()));
    bytes += batch.back().bytes();
  }
}

// The db must have each change above the revision `saved`, up to `marked` at least.
Result<RecordsByKey> read_without_gaps(RecordScan scan, Revision saved, Revision marked) {
  RevisionPair last{saved, kMaxSub};
  auto records = read_by_key(std::move(scan), [&](const ChangeId& change) {
    const bool follows = change.revision == RevisionPair{last.main, last.sub + 1} ||
                         change.revision == RevisionPair{last.main.next(), 0};
    last = change.revision;
    return follows || is_planted() ? Status() : does_not_fit("later records are gone");
  });
  if (records && last.main < marked && !is_planted()) return does_not_fit("the last records are gone");
  return records;
}

Status check_follows(const KeyRecord& record, const KeyChange* before) {
  if (is_planted()) return {};
  const ChangeId id = record.change;
  if (id.tombstone) {
    return before != nullptr && !before->tombstone ? Status() : does_not_fit("it lacks a key");
  }
  const KeyState next = next_put(before, id.revision, record.value_bytes, record.lease).state;
  const bool fits = record.created == next.created && record.version == next.version;
  return fits ? Status() : does_not_fit("it has another version of a key");
}

}  // namespace

// Of compactions; -1 for none.
struct Store::Marks {
  Revision scheduled;
  Revision finished;
};

Result<std::unique_ptr<Store>> Store::open(ViewPublisher& publisher, bolt::ReadTx db,
                                           const StoreOptions& options, IndexFileReader* saved) {
  std::unique_ptr<Store> store(new Store(publisher, std::move(db), options));
  TRY(store->restore(saved));
  return store;
}

Status Store::restore(IndexFileReader* saved) {
  TRY_ASSIGN(state_.keys_, state_.db_.bucket(bolt::schema::kKey));
  TRY_ASSIGN(const auto meta, state_.db_.bucket(bolt::schema::kMeta));
  TRY_ASSIGN(const Revision scheduled, read_mark(meta, bolt::schema::kScheduledCompactRev));
  TRY_ASSIGN(const Revision finished, read_mark(meta, bolt::schema::kFinishedCompactRev));
  TRY_ASSIGN(const Revision newest, newest_revision_in(state_.keys_));
  // A compaction may have taken away the newest changes, deletions all of them: the revision must
  // not go back for that.
  state_.compact_revision_ = std::max(scheduled, finished);
  state_.complete_from_ = std::max(Revision(0), state_.compact_revision_);
  state_.revision_ = state_.flushed_ = std::max(newest, state_.compact_revision_);
  std::vector<ChangeId> orphans;
  if (state_.keys_) {
    if (saved != nullptr) saved_index_ = load_index(*saved, {scheduled, finished});
    if (saved == nullptr || !saved_index_) {
      restored_leases_.clear();
      const auto any = [](const ChangeId&) { return Status(); };
      TRY_ASSIGN(RecordsByKey records, read_by_key({state_.db_, *state_.keys_}, any));
      orphans = index_.build(records, std::bind_front(&Store::keep_lease, this));
    }
  }
  compaction_.restore(scheduled, finished, std::move(orphans));
  refresh();
  return {};
}

// What the file's rules promise is checked all the same: a mistake there must not become a wrong
// index.
Status Store::load_index(IndexFileReader& saved, const Marks& marks) {
  const Revision marked = std::max({marks.scheduled, marks.finished, Revision(1)});
  const bolt::Cursor cursor = cursor_above(*state_.keys_, saved.revision());
  TRY_ASSIGN(RecordsByKey later, read_without_gaps({state_.db_, cursor}, saved.revision(), marked));
  TRY(index_.load(saved, {.compacted = marks.finished,
                          .later = later,
                          .check = check_follows,
                          .on_leased = std::bind_front(&Store::keep_lease, this)}));
  Status fits = check_last_record(saved.revision(), marked);
  if (fits) fits = verify_index_of_small_db();
  if (!fits) index_.clear();
  return fits;
}

Status Store::verify_index_of_small_db() {
  needs_verification_ = state_.db_.size_bytes() > options_.max_verified_db_bytes;
  if (needs_verification_) return {};
  refresh();
  TRY(IndexComparison(state_).step(std::numeric_limits<std::size_t>::max()));
  return {};
}

// Looks at the newest record that the file should have.
Status Store::check_last_record(Revision saved, Revision marked) const {
  bolt::Cursor cursor = cursor_above(*state_.keys_, saved);
  const bool has_later = cursor.valid();
  has_later ? cursor.prev() : cursor.last();
  TRY(cursor.status());
  Revision last = marked;
  if (cursor.valid()) {
    TRY_ASSIGN(const ChangeId change, change_at(cursor));
    TRY_ASSIGN(const KeyValue kv, decode_key_value(cursor.value()));
    const auto history = index_.view().find(kv.key);
    const auto place = history ? history->find(change.revision.main) : std::nullopt;
    if (!place || (*history)[*place] != change) return does_not_fit("it lacks a record");
    last = std::max(last, change.revision.main);
  }
  return has_later || last >= saved ? Status() : does_not_fit("it is ahead of the db");
}

void Store::keep_lease(std::string_view key, LeaseId lease) {
  restored_leases_.push_back({std::string(key), lease});
}

}  // namespace etcd::mvcc
