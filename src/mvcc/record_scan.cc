#include "mvcc/record_scan.h"

#include <memory>
#include <string>

#include "bolt/version.h"
#include "mvcc/history.h"

namespace etcd::mvcc {

Status check_bounds(const RevisionPair& revision) {
  constexpr Revision kMaxRevision{std::int64_t{1} << 62};
  if (revision.main <= kMaxRevision && revision.sub <= kMaxSub) return {};
  return fail(Errc::kCorrupt, "a revision beyond all bounds in the db");
}

Result<ChangeId> change_at(const bolt::Cursor& cursor) {
  if (cursor.is_bucket()) {
    return fail(Errc::kCorrupt, "a bucket among the records of the key bucket");
  }
  TRY_ASSIGN(const ChangeId change, parse_revision_key(cursor.key()));
  TRY(check_bounds(change.revision));
  return change;
}

RecordScan::RecordScan(const bolt::ReadTx& db, const bolt::BucketView& keys)
    : RecordScan(db, keys.cursor()) {
  cursor_.first();
  read_ahead_.emplace(db.version().pages());
}

RecordScan::RecordScan(const bolt::ReadTx& db, const bolt::Cursor& from)
    : cursor_(from), unread_bytes_(db.size_bytes()) {}

Result<bool> RecordScan::next() {
  if (!cursor_.valid()) {
    TRY(cursor_.status());
    return false;
  }
  if (read_ahead_) read_ahead_->reach(std::to_address(cursor_.key().begin()));
  // Without this check, a small file could stand for any amount of memory.
  const std::uint64_t bytes = cursor_.key().size() + cursor_.value().size();
  if (bytes > unread_bytes_) return fail(Errc::kCorrupt, "records of the key bucket share bytes");
  unread_bytes_ -= bytes;

  TRY_ASSIGN(const ChangeId change, change_at(cursor_));
  TRY_ASSIGN(kv_, decode_key_value(cursor_.value()));
  if (change.revision <= change_.revision) {
    return fail(Errc::kCorrupt,
                "records of the key bucket are out of order, or two have one revision");
  }
  // Deletions, and the record that `etcdutl snapshot restore --bump-revision` adds, name none.
  if (kv_.mod_revision != Revision(0) && kv_.mod_revision != change.revision.main) {
    return fail(Errc::kCorrupt, "the record of revision " + std::to_string(kv_.mod_revision.value) +
                                    " is stored under revision " +
                                    std::to_string(change.revision.main.value));
  }
  TRY(cursor_.check_branch_keys());
  change_ = change;
  record_ = cursor_.value();
  cursor_.next();
  return true;
}

}  // namespace etcd::mvcc
