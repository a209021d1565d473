#include "archive/pruning.h"

#include <cstddef>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "bolt/schema.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"

namespace etcd::archive {

namespace {

// A transaction holds its changes in memory.
constexpr std::size_t kMaxPrunedAtOnce = 100'000;

// Says for each record, from the last to the first, whether it stays. SurvivingRecords needs less
// memory, but a collision of its hashes would lose a key here.
Result<std::vector<bool>> find_records_to_keep(const bolt::BucketView& records, Revision below) {
  std::vector<bool> stays;
  std::unordered_set<std::string_view> seen;
  bolt::Cursor cursor = records.cursor();
  for (cursor.last(); cursor.valid(); cursor.prev()) {
    TRY_ASSIGN(const mvcc::ChangeId change, mvcc::parse_revision_key(cursor.key()));
    if (change.revision.main >= below) {
      stays.push_back(true);
      continue;
    }
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(cursor.value()));
    const bool is_newest = seen.insert(kv.key).second;
    stays.push_back(stays.empty() || (is_newest && !change.tombstone));
  }
  TRY(cursor.status());
  return stays;
}

}  // namespace

Status prune(bolt::Db& db, Revision below, const Progress& progress) {
  const bolt::ReadTx before = db.begin_read();
  TRY_ASSIGN(const auto records, before.bucket(bolt::schema::kKey));
  if (!records) return {};
  TRY_ASSIGN(std::vector<bool> stays, find_records_to_keep(*records, below));
  bolt::Cursor cursor = records->cursor();
  for (cursor.first(); cursor.valid();) {
    TRY(progress(0, 0));
    TRY_ASSIGN(bolt::WriteTx tx, db.begin_write());
    TRY_ASSIGN(bolt::Bucket * keys, tx.create_bucket_if_missing(bolt::schema::kKey));
    for (std::size_t erased = 0; cursor.valid() && erased < kMaxPrunedAtOnce; cursor.next()) {
      if (!stays.back()) {
        TRY(keys->erase(cursor.key()));
        ++erased;
      }
      stays.pop_back();
    }
    TRY(tx.commit());
  }
  return cursor.status();
}

}  // namespace etcd::archive
