#include "utl/snapshot_status.h"

#include <string_view>

#include "apply/db_meta.h"
#include "archive/pruning.h"
#include "base/crc32c.h"
#include "base/url.h"
#include "bolt/check.h"
#include "bolt/schema.h"
#include "mvcc/revision_key.h"

namespace etcd::utl {

namespace {

constexpr std::uint64_t kReportBytes = 1 << 20;

Status check_structure(const bolt::ReadTx& db) {
  const std::vector<std::string> faults = bolt::check(db).faults;
  if (faults.empty()) return {};
  return fail(Errc::kCorrupt, "snapshot file integrity check failed. " +
                                  std::to_string(faults.size()) + " errors found.\n" +
                                  base::join(faults, "\n"));
}

class Survey {
 public:
  Survey(const bolt::ReadTx& db, const Progress& progress) : db_(db), progress_(progress) {}

  Result<SnapshotStatus> run() {
    bolt::Cursor buckets = db_.root().cursor();
    for (buckets.first(); buckets.valid(); buckets.next()) TRY(add_bucket(buckets.key()));
    TRY(buckets.status());
    const auto searching = [&](std::uint64_t, std::uint64_t) { return report(); };
    TRY_ASSIGN(status_.live_keys, archive::count_live_keys(db_, searching));
    status_.bytes = db_.size_bytes();
    TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db_));
    if (meta.storage_version) status_.version = cluster::to_string(*meta.storage_version);
    return status_;
  }

 private:
  Status add_bucket(std::string_view name) {
    add(name);
    const bool holds_revisions = name == bolt::schema::kKey;
    return db_.for_each(name, [&](std::string_view key, std::string_view value) -> Status {
      add(key);
      add(value);
      if (bytes_ / kReportBytes != reported_) TRY(report());
      return holds_revisions ? add_revision(key) : Status();
    });
  }

  void add(std::string_view bytes) {
    status_.hash = base::crc32c(status_.hash, bytes);
    bytes_ += bytes.size();
  }

  Status report() {
    reported_ = bytes_ / kReportBytes;
    return progress_(bytes_, db_.size_bytes());
  }

  Status add_revision(std::string_view key) {
    TRY_ASSIGN(const mvcc::ChangeId change, mvcc::parse_revision_key(key));
    status_.revision = change.revision.main.value;
    return {};
  }

  const bolt::ReadTx& db_;
  const Progress& progress_;
  SnapshotStatus status_;
  std::uint64_t bytes_ = 0;
  std::uint64_t reported_ = 0;  // in steps of kReportBytes
};

}  // namespace

Result<SnapshotStatus> snapshot_status(const bolt::ReadTx& db, const Progress& progress) {
  TRY(check_structure(db));
  return Survey(db, progress).run();
}

}  // namespace etcd::utl
