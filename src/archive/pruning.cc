#include "archive/pruning.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/key_set.h"
#include "bolt/schema.h"
#include "mvcc/key_value.h"
#include "mvcc/newest_revision.h"
#include "mvcc/revision_key.h"

namespace etcd::archive {

namespace {

constexpr std::size_t kSearchedPerQuestion = 10'000;

Status record_compaction(bolt::Db& db, Revision revision) {
  TRY_ASSIGN(const Revision recorded, mvcc::scheduled_compaction(db.begin_read()));
  if (recorded >= revision) return {};
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(bolt::schema::kMeta));
  const mvcc::RevisionKey mark(RevisionPair{revision, 0});
  TRY(meta->put(bolt::schema::kScheduledCompactRev, mark.view()));
  return tx.commit();
}

Result<Revision> finished_compaction(const bolt::ReadTx& db) {
  TRY_ASSIGN(const auto meta, db.bucket(bolt::schema::kMeta));
  if (!meta) return Revision(0);
  TRY_ASSIGN(const auto mark, meta->get(bolt::schema::kFinishedCompactRev));
  if (!mark) return Revision(0);
  TRY_ASSIGN(const mvcc::ChangeId change, mvcc::parse_revision_key(*mark));
  return change.revision.main;
}

// SurvivingRecords does a similar search, but a collision of its hashes would lose a key here.
class ObsoleteRecords {
 public:
  ObsoleteRecords(const PruneOptions& options, const Progress& progress)
      : options_(options), progress_(progress) {}

  // Says for each record below the limit, from the last to the first, whether it is obsolete.
  Result<std::vector<bool>> find(const bolt::ReadTx& db) && {
    TRY_ASSIGN(const auto records, db.bucket(bolt::schema::kKey));
    if (!records) return obsolete_;
    std::optional<Place> place = Place{records->cursor()};
    place->cursor.last();
    while (place) {
      TRY_ASSIGN(place, search_from(*place));
    }
    return std::move(obsolete_);
  }

 private:
  struct Place {
    bolt::Cursor cursor;
    std::size_t number = 0;  // The index into `obsolete_`.
  };

  // Returns the first record whose key this pass had no space for.
  Result<std::optional<Place>> search_from(Place place) {
    std::optional<Place> postponed;
    KeySet seen;
    for (bolt::Cursor& cursor = place.cursor; cursor.valid(); cursor.prev()) {
      TRY_ASSIGN(const mvcc::ChangeId change, mvcc::parse_revision_key(cursor.key()));
      if (change.revision.main >= options_.below) continue;
      const std::size_t number = place.number++;
      if (number % kSearchedPerQuestion == 0) TRY(progress_(0, 0));
      if (number == obsolete_.size()) obsolete_.push_back(false);
      if (obsolete_[number]) continue;
      TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(cursor.value()));
      obsolete_[number] = seen.contains(kv.key);
      if (obsolete_[number] || postponed || !may_replace_a_put(change, kv)) continue;
      if (seen.size() < options_.keys_per_pass) {
        seen.insert(kv.key);
        obsolete_[number] = change.tombstone;
      } else {
        postponed = Place{cursor, number};
      }
    }
    TRY(place.cursor.status());
    return postponed;
  }

  bool may_replace_a_put(const mvcc::ChangeId& change, const mvcc::KeyValue& kv) const {
    return change.tombstone || (kv.version != 1 && change.revision.main >= options_.done_below);
  }

  PruneOptions options_;
  const Progress& progress_;
  std::vector<bool> obsolete_;
};

// Handles the records from the key `next` on, takes them off `obsolete`, and moves `next`. Each
// call reads the newest version, so that the next call can reuse the freed pages.
Status erase_some(bolt::Db& db, std::vector<bool>& obsolete, std::string& next) {
  const bolt::ReadTx before = db.begin_read();
  TRY_ASSIGN(const auto records, before.bucket(bolt::schema::kKey));
  TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
  TRY_ASSIGN(bolt::Bucket * keys, tx.create_bucket_if_missing(bolt::schema::kKey));
  bolt::Cursor cursor = records->cursor();
  cursor.seek(next);
  // The records that stay count, too: a changed page is written with all its records.
  std::size_t bytes = 0;
  for (; cursor.valid() && !obsolete.empty() && bytes < kMaxTransactionBytes; cursor.next()) {
    if (obsolete.back()) TRY(keys->erase(cursor.key()));
    obsolete.pop_back();
    bytes += cursor.key().size() + cursor.value().size();
  }
  TRY(cursor.status());
  if (cursor.valid()) {
    next = cursor.key();
  } else {
    obsolete.clear();
  }
  return tx.commit();
}

// The records of a rewritten key take about 100 bytes, so a db of any size needs few passes.
std::size_t keys_per_pass(const PruneOptions& options, std::uint64_t db_bytes) {
  return std::max(options.keys_per_pass, KeySet::capacity_of(db_bytes / options.bytes_per_slot));
}

}  // namespace

Status prune(bolt::Db& db, const PruneOptions& options, const Progress& progress) {
  TRY_ASSIGN(const Revision finished, finished_compaction(db.begin_read()));
  const PruneOptions search{options.below, std::max(options.done_below, finished),
                            keys_per_pass(options, db.in_use_bytes())};
  TRY_ASSIGN(std::vector<bool> obsolete, ObsoleteRecords(search, progress).find(db.begin_read()));
  TRY(record_compaction(db, options.below));
  for (std::string next; !obsolete.empty();) {
    TRY(progress(0, 0));
    TRY(erase_some(db, obsolete, next));
  }
  return {};
}

Result<std::size_t> count_live_keys(const bolt::ReadTx& db, const Progress& progress) {
  PruneOptions search{.below = Revision(std::numeric_limits<std::int64_t>::max())};
  search.keys_per_pass = keys_per_pass(search, db.size_bytes());
  TRY_ASSIGN(const std::vector<bool> obsolete, ObsoleteRecords(search, progress).find(db));
  return static_cast<std::size_t>(std::count(obsolete.begin(), obsolete.end(), false));
}

}  // namespace etcd::archive
