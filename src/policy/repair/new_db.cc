#include "policy/repair/new_db.h"

#include "apply/db_meta.h"
#include "base/plant.h"
#include "datadir/stored_state.h"
#include "policy/repair/log_replay.h"

namespace etcd::policy {

namespace {

bool has_first_segment(const RepairSite& site) {
  const datadir::Paths paths = site.start.paths();
  return site.files.exists(base::join_path(paths.wal, wal::SegmentName{}.text()));
}

// An outdated db passes its own checks, and its index and term may fit another history's log by
// chance. So its continuation counts only if it has the digest of the member's own state.
// An unreadable page would end the process again, so a damaged db is never continued.
Status replay_own_log(const RepairSite& site, const node::Fault& fault, const std::string& path,
                      std::mutex& wal_mutex) {
  const datadir::Paths paths = site.start.paths();
  const auto replay = [&](const std::string& old_db) {
    return replay_log(site.files, site.start, {paths.wal, old_db, path, wal_mutex});
  };
  Result<Replayed> continued = fail(Errc::kNotExist);
  if (fault.finder == node::Finder::kOutdated) continued = replay(paths.db);
  const auto different = fail(Errc::kClusterIdMismatch,
                              "the database and the WAL have different histories; put back the "
                              "correct database or the correct WAL");
  if (!continued && continued.error().code == Errc::kClusterIdMismatch) return different;
  std::uint64_t own_digest = continued ? continued->recorded_digest : 0;
  if (own_digest == 0) {
    TRY_ASSIGN(const Replayed whole, replay(""));
    if (whole.recorded_digest != 0 && whole.recorded_digest != whole.digest)
      return fail(Errc::kNotExist, "the WAL alone does not lead to the state that it has recorded");
    own_digest = whole.digest;
  }
  if (!continued || continued->digest == own_digest) return {};
  return different;
}

Result<std::string> write_db_from_own_sources(const RepairSite& site, const node::Fault& fault,
                                              const std::string& path, std::mutex& wal_mutex) {
  Status replayed = fail(Errc::kNotExist, "the WAL does not have all changes after index 0");
  if (fault.finder == node::Finder::kOutdated || has_first_segment(site))
    replayed = replay_own_log(site, fault, path, wal_mutex);
  if (replayed) return "WAL";
  if (!site.options.write_db_from_archive || replayed.error().code == Errc::kClusterIdMismatch)
    return fail(replayed.error());
  const auto fetched = site.options.write_db_from_archive(path, wal_mutex);
  if (fetched) return "archive";
  return fail(fetched.error().code, describe(replayed.error()) + "; " + describe(fetched.error()));
}

Result<apply::DbMeta> read_new_db_meta(const RepairSite& site, const std::string& path) {
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(site.files, path, site.start.db));
  return apply::read_db_meta(db->begin_read());
}

Result<LogIndex> follow_log(const RepairSite& site, std::mutex& wal_mutex) {
  const datadir::Paths paths = site.start.paths();
  TRY_ASSIGN(const apply::DbMeta db, read_new_db_meta(site, paths.new_db()));
  std::unique_lock lock(wal_mutex);
  TRY_ASSIGN(wal::LogContents log, datadir::read_wal_from(site.files, paths.wal, db.index));
  lock.unlock();
  if (PLANTED(takes_a_db_older_than_its_log)) return db.index;
  if (db.index < log.snapshot.index)
    return roll_forward(site.files, paths.new_db(), log, site.start);
  log.snapshot.db_index = db.index;  // The installation will record that the db may be ahead.
  if (datadir::check_position(log, db)) return db.index;
  return fail(Errc::kCorrupt, "the WAL has another history than the new database");
}

}  // namespace

bool may_rebuild_db(const RepairSite& site) {
  return site.options.write_db_from_archive || has_first_segment(site);
}

Result<std::string> rebuild_db(const RepairSite& site, const node::Fault& fault,
                               std::mutex& wal_mutex) {
  const std::string path = site.start.paths().new_db();
  const std::string unfinished = path + ".part";
  auto source = write_db_from_own_sources(site, fault, unfinished, wal_mutex);
  if (source) {
    TRY(site.files.rename(unfinished, path));
  } else if (site.files.exists(unfinished)) {
    TRY(site.files.remove(unfinished));
  }
  return source;
}

Result<LogIndex> catch_up_new_db(const RepairSite& site, std::mutex& wal_mutex) {
  auto index = follow_log(site, wal_mutex);
  if (index) return index;
  (void)site.files.remove(site.start.paths().new_db());
  if (index.error().code != Errc::kCorrupt) return index;
  return fail(Errc::kInvalid, describe(index.error()));
}

}  // namespace etcd::policy
