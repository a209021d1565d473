#include "mvcc/flush_batch.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/failpoint.h"
#include "bolt/page_loader.h"
#include "bolt/schema.h"
#include "mvcc/key_value.h"

namespace etcd::mvcc {
namespace {

// Revisions only grow, so pages of the key bucket never get a record in between: little room is left for one, as in
// etcd.
constexpr double kKeyBucketFill = 0.9;

Status write_mark(bolt::Bucket& meta, std::string_view name, const std::optional<Revision>& revision) {
  if (!revision) return {};
  return meta.put(name, RevisionKey(RevisionPair{*revision, 0}).view());
}

Status erase_records(bolt::Bucket& keys, const std::vector<ChangeId>& changes) {
  const std::vector<RevisionKey> names(changes.begin(), changes.end());
  std::vector<std::string_view> views(names.size());
  std::ranges::transform(names, views.begin(), &RevisionKey::view);
  bolt::read_ahead(keys, views);
  for (const std::string_view name : views) TRY(keys.erase(name));
  return {};
}

}  // namespace

Status FlushBatch::write_to(bolt::WriteTx& tx) const {
  if (compacts()) FAILPOINT(compactAfterAcquiredBatchTxLock);
  TRY_ASSIGN(bolt::Bucket * keys, tx.create_bucket_if_missing(bolt::schema::kKey));
  keys->set_fill(kKeyBucketFill);
  TRY(write_changes(*keys));
  TRY(erase_records(*keys, deletes_));
  return write_marks(tx);
}

Status FlushBatch::write_changes(bolt::Bucket& keys) const {
  PrefixWrites::Counts counts;
  for (TailCursor cursor = view_->tail().seek(from_.next()); cursor.valid(); cursor.next()) {
    const std::string_view record = cursor.record().kv;
    TRY(keys.put(RevisionKey(cursor.record().id).view(), record));
    TRY_ASSIGN(const KeyValue kv, decode_key_value(record));
    count_write(counts, kv.key, kv.value.size());
  }
  view_->writes().add(counts);
  return {};
}

Status FlushBatch::write_marks(bolt::WriteTx& tx) const {
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(bolt::schema::kMeta));
  TRY(write_mark(*meta, bolt::schema::kScheduledCompactRev, scheduled_compaction_));
  if (ends_compaction()) FAILPOINT(compactBeforeSetFinishedCompact);
  return write_mark(*meta, bolt::schema::kFinishedCompactRev, finished_compaction_);
}

}  // namespace etcd::mvcc
