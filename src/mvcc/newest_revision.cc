#include "mvcc/newest_revision.h"

#include <algorithm>

#include "bolt/schema.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {

namespace {

namespace schema = bolt::schema;

Result<Revision> marked_revision(const bolt::ReadTx& db, std::string_view mark) {
  TRY_ASSIGN(const auto meta, db.bucket(schema::kMeta));
  if (!meta) return Revision(0);
  TRY_ASSIGN(const auto key, meta->get(mark));
  if (!key) return Revision(0);
  TRY_ASSIGN(const ChangeId change, parse_revision_key(*key));
  return change.revision.main;
}

}  // namespace

Result<Revision> newest_revision(const bolt::ReadTx& db) {
  TRY_ASSIGN(const Revision scheduled, scheduled_compaction(db));
  TRY_ASSIGN(const Revision finished, marked_revision(db, schema::kFinishedCompactRev));
  Revision newest = std::max(scheduled, finished);
  TRY_ASSIGN(const auto keys, db.bucket(schema::kKey));
  if (!keys) return newest;
  bolt::Cursor cursor = keys->cursor();
  if (cursor.last()) {
    TRY_ASSIGN(const ChangeId change, parse_revision_key(cursor.key()));
    newest = std::max(newest, change.revision.main);
  }
  TRY(cursor.status());
  return newest;
}

Result<Revision> scheduled_compaction(const bolt::ReadTx& db) {
  return marked_revision(db, schema::kScheduledCompactRev);
}

Revision revision_far_above(Revision newest) {
  constexpr std::int64_t kBillion = 1'000'000'000;
  return Revision((newest.value / kBillion + 2) * kBillion);
}

Status bump_and_compact(bolt::WriteTx& tx, Revision revision) {
  const RevisionKey key(RevisionPair{revision, 0});
  TRY_ASSIGN(bolt::Bucket * keys, tx.create_bucket_if_missing(schema::kKey));
  TRY(keys->put(key.view(), ""));
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(schema::kMeta));
  return meta->put(schema::kScheduledCompactRev, key.view());
}

}  // namespace etcd::mvcc
