#include "policy/repair/log_replay.h"

#include <utility>

#include "apply/digest.h"
#include "bolt/check.h"
#include "bolt/compacted_copy.h"
#include "datadir/stored_state.h"

namespace etcd::policy {

namespace {

constexpr auto kUntilSnapshot = datadir::StoredState::Until::kSnapshot;

Result<Replayed> write_replayed_db(base::FileSystem& files, const node::StartOptions& start,
                                   const LogReplay& replay) {
  if (!replay.old_db.empty()) {
    TRY_ASSIGN(const auto old_db, bolt::Db::open_existing(files, replay.old_db, start.db));
    TRY(bolt::copy_compacted(files, replay.new_db, old_db->begin_read()));
  }
  TRY_ASSIGN(const auto db, bolt::Db::open(files, replay.new_db, start.db));
  TRY_ASSIGN(auto state, datadir::StoredState::open(db->begin_read(), start.machine));
  const LogIndex applied = state.machine().applied();
  std::unique_lock lock(replay.wal_mutex);
  auto log = datadir::read_wal_from(files, replay.wal_folder, applied);
  lock.unlock();
  if (log && applied > log->snapshot.index)
    return fail(Errc::kInvalid, "the old db is not outdated");
  if (const Status taken = log ? state.take_wal(std::move(*log)) : fail(log.error()); !taken) {
    const Errc code = taken.error().code;
    if (code != Errc::kInvalid && code != Errc::kCorrupt && code != Errc::kNotExist)
      return fail(taken.error());
    return fail(Errc::kNotExist,
                "the WAL does not have all changes after index " + std::to_string(applied.value));
  }
  TRY(state.replay(kUntilSnapshot, db.get()));
  return Replayed{apply::digest_of(state.machine()), state.log().snapshot.digest};
}

}  // namespace

Result<Replayed> replay_log(base::FileSystem& files, const node::StartOptions& start,
                            const LogReplay& replay) {
  if (files.exists(replay.new_db)) TRY(files.remove(replay.new_db));
  auto replayed = write_replayed_db(files, start, replay);
  if (!replayed) (void)files.remove(replay.new_db);
  return replayed;
}

Result<LogIndex> roll_forward(base::FileSystem& files, const std::string& path,
                              const wal::LogContents& log, const node::StartOptions& start) {
  TRY_ASSIGN(const bolt::CheckReport report, bolt::check_file(files, path));
  if (!report.faults.empty()) return fail(Errc::kCorrupt, path + ": " + report.faults.front());
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, path, start.db));
  TRY_ASSIGN(auto state, datadir::StoredState::open(db->begin_read(), start.machine));
  if (const Status taken = state.take_wal(log); !taken)
    return fail(Errc::kCorrupt, path + ": " + describe(taken.error()));
  TRY(state.replay(kUntilSnapshot, db.get()));
  return state.machine().applied();
}

}  // namespace etcd::policy
