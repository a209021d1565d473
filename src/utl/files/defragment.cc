#include "utl/files/defragment.h"

#include <cstdint>
#include <memory>

#include "apply/snapshot.h"
#include "base/clock.h"
#include "bolt/compacted_copy.h"
#include "bolt/db.h"
#include "cli/keep_owner.h"
#include "datadir/paths.h"
#include "node/index_files.h"
#include "node/maintenance/db_exchange.h"
#include "utl/files/db_lock.h"

namespace etcd::utl {

namespace {

constexpr std::uint64_t kStepBytes = 8 << 20;

Status copy_compacted(base::FileSystem& files, const std::string& path, const bolt::Db& db,
                      const Progress& progress) {
  TRY_ASSIGN(const auto copy, bolt::CompactedCopy::start(files, path, db.begin_read()));
  std::uint64_t copied = 0;
  for (bool is_done = false; !is_done; copied += kStepBytes) {
    TRY(progress(copied, db.in_use_bytes()));
    TRY_ASSIGN(is_done, copy->step(kStepBytes));
    TRY(copy->keep_writing_back());
  }
  // The server checks a migration only if it can tell that Go's etcd has run here last.
  return copy->finish(bolt::CompactedCopy::RootSum::kAsInSource);
}

struct Sizes {
  explicit Sizes(const bolt::Db& db)
      : total(static_cast<std::int64_t>(db.size_bytes())),
        in_use(static_cast<std::int64_t>(db.in_use_bytes())) {}

  std::int64_t total;
  std::int64_t in_use;
};

std::string readable(std::int64_t bytes) {
  return base::human_bytes(static_cast<std::uint64_t>(bytes));
}

}  // namespace

Status defragment(base::FileSystem& files, const std::string& data_folder,
                  base::Duration lock_timeout, base::Logger& log, const Progress& progress,
                  const bolt::OnMismatch& on_mismatch) {
  const std::int64_t begun_ns = base::system_clock().monotonic_ns();
  const std::string snap_folder = datadir::Paths(data_folder).snap;
  const std::string path = apply::db_path(snap_folder);
  const bolt::Options options{.on_mismatch = on_mismatch};
  const auto open = [&] { return bolt::Db::open_existing(files, path, options); };
  TRY_ASSIGN(const auto db, open_once_unlocked(open, lock_timeout, progress));
  TRY(db->load_freelist());
  // The index file has the sums of the records as they were.
  if (on_mismatch) node::remove_other_index_files(files, snap_folder, 0, log);
  const Sizes before(*db);
  log.info("defragmenting", {{"path", path},
                             {"current-db-size-bytes", before.total},
                             {"current-db-size", readable(before.total)},
                             {"current-db-size-in-use-bytes", before.in_use},
                             {"current-db-size-in-use", readable(before.in_use)}});
  const auto copy = [&](const std::string& to) -> Status {
    TRY(copy_compacted(files, to, *db, progress));
    const Status kept = cli::keep_owner({.old_path = path, .new_path = to});
    if (!kept) log.warn("failed to keep the owner of the db", {base::LogField(kept.error())});
    return {};
  };
  TRY_ASSIGN(const auto copied,
             node::exchange_for_copy({files, log, snap_folder, options}, *db, copy));
  TRY(files.sync_directory(snap_folder));
  const Sizes after(*copied);
  const base::Duration took(base::system_clock().monotonic_ns() - begun_ns);
  log.info("finished defragmenting directory",
           {{"path", path},
            {"current-db-size-bytes-diff", after.total - before.total},
            {"current-db-size-bytes", after.total},
            {"current-db-size", readable(after.total)},
            {"current-db-size-in-use-bytes-diff", after.in_use - before.in_use},
            {"current-db-size-in-use-bytes", after.in_use},
            {"current-db-size-in-use", readable(after.in_use)},
            {"took", base::format_duration(took)}});
  return {};
}

}  // namespace etcd::utl
