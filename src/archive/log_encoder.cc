#include "archive/log_encoder.h"

#include <optional>
#include <utility>

#include "apply/db_meta.h"
#include "base/plant.h"
#include "bolt/schema.h"
#include "cluster/version.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

namespace schema = bolt::schema;

Status add_new_changes(const CatchUp& catch_up, Delta& delta) {
  TRY_ASSIGN(const auto keys, catch_up.db.bucket(schema::kKey));
  if (!keys) return {};
  std::size_t bytes = 0;
  bolt::Cursor cursor = keys->cursor();
  const mvcc::RevisionKey first(RevisionPair{catch_up.archived.revision.next(), 0});
  for (cursor.seek(first.view()); cursor.valid(); cursor.next()) {
    TRY_ASSIGN(const mvcc::ChangeId id, mvcc::parse_revision_key(cursor.key()));
    delta.changes.push_back({id, cursor.value()});
    bytes += cursor.value().size();
    if (bytes > catch_up.max_bytes)
      return fail(Errc::kUnsupported, "too much has changed since the last file");
  }
  return cursor.status();
}

// Members overwrite what "meta" says, but for the version of the format.
Status add_all_records(const bolt::ReadTx& db, Delta& delta) {
  for (const std::string_view bucket : schema::kAll) {
    if (bucket == schema::kKey || bucket == schema::kMeta) continue;
    TRY(db.for_each(bucket, [&](std::string_view key, std::string_view value) -> Status {
      delta.writes.push_back({bucket, key, value});
      return {};
    }));
  }
  return {};
}

Piece piece_of(Delta delta, const std::optional<cluster::Version>& storage_version,
               Revision revision) {
  Piece piece{.revision = revision};
  if (!delta.moments.empty()) piece.time_ms = delta.moments.back().time_ms;
  if (storage_version) {
    piece.storage_version = std::make_unique<std::string>(cluster::to_string(*storage_version));
    delta.writes.push_back({schema::kMeta, schema::kStorageVersion, *piece.storage_version});
  }
  piece.delta = std::move(delta);
  return piece;
}

}  // namespace

Result<Piece> live_piece(const apply::Delta& live, Moment moment, ChainId chain) {
  const Revision revision = live.view->revision();
  moment.revision = revision;
  Delta delta{.from = live.from,
              .to = live.to,
              .moments = {moment},
              .chain = chain,
              .term = live.term,
              .compacted = std::max(live.view->compact_revision(), Revision(0))};
  auto changes = mvcc::changes(*live.view, live.from_revision.next(), revision);
  while (const auto change = changes.next()) delta.changes.push_back(*change);
  TRY(changes.status());
  for (std::size_t i = 0; i < live.others.size(); ++i) {
    const bolt::Write& write = live.others[i];
    BucketWrite& added = delta.writes.emplace_back(
        BucketWrite{write.bucket, write.key, std::nullopt, live.revisions_of_others[i]});
    if (write.value) added.value = write.value->view();
  }
  return piece_of(std::move(delta), live.storage_version, revision);
}

Result<Piece> catch_up_piece(const CatchUp& catch_up) {
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(catch_up.db));
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(catch_up.db));
  Delta delta{.from = catch_up.archived.index,
              .to = meta.index,
              .moments = catch_up.moments,
              .whole = !PLANTED(archive_not_whole_after_a_hand_over),
              .chain = catch_up.chain,
              .term = meta.term};
  TRY_ASSIGN(delta.compacted, mvcc::scheduled_compaction(catch_up.db));
  TRY(add_new_changes(catch_up, delta));
  if (delta.whole) TRY(add_all_records(catch_up.db, delta));
  return piece_of(std::move(delta), meta.storage_version,
                  std::max(revision, catch_up.archived.revision));
}

}  // namespace etcd::archive
