#include "node/start/recovery.h"

#include <algorithm>
#include <utility>

#include "apply/bootstrap.h"
#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/new_folders.h"
#include "bolt/compacted_copy.h"
#include "bolt/read_file.h"
#include "bolt/version.h"
#include "cluster/learner_limit.h"
#include "datadir/stored_state.h"
#include "node/applying/v2_data.h"
#include "node/db_lines.h"
#include "node/disk_space/reserve.h"
#include "node/maintenance/db_exchange.h"
#include "node/start/folder_repairs.h"
#include "node/start/log_and_state.h"
#include "node/start/lone_restart.h"
#include "node/start/recovery_lines.h"
#include "wal/snap_file.h"

namespace etcd::node {

namespace {

using Folders = datadir::Paths;

DataFolder for_repairs(base::FileSystem& files, const StartOptions& options, const Folders& folders,
                       base::Logger& logger) {
  return {files, folders.snap, folders.wal, options.db, logger};
}

// Adds what users can do to an error that reports damage.
template <typename T>
Result<T> with_remedy(Result<T> result) {
  if (result || result.error().code != Errc::kCorrupt) return result;
  return fail(Errc::kCorrupt, describe(result.error()) + "; " + kReplaceMember);
}

// Reports an error that shows damage as a fault of this kind.
template <typename T>
Result<T> blame(Fault::Kind kind, const StartOptions& options, Result<T> result) {
  if (result) return result;
  const Errc code = result.error().code;
  const bool is_outdated = code == Errc::kNotExist && kind == Fault::Kind::kDamagedDb;
  if (code != Errc::kCorrupt && !is_outdated) return result;
  options.on_fault(
      {kind, is_outdated ? Finder::kOutdated : Finder::kStart, describe(result.error()), true});
  return result;
}

// Copies the db to a new file at start if that gives back enough space: etcd's
// --bootstrap-defrag-threshold-megabytes. Without room for a copy, the db stays as it is.
Result<std::unique_ptr<bolt::Db>> defragment_if_worth_it(base::FileSystem& files, const StartOptions& options, const Folders& folders,
                                                         std::unique_ptr<bolt::Db> db, base::Logger& logger) {
  if (options.bootstrap_defragment_bytes == 0) return db;
  TRY(db->load_freelist());
  const std::uint64_t free_bytes = db->size_bytes() - db->in_use_bytes();
  const LoggedDb before{db->size_bytes(), db->in_use_bytes()};
  if (free_bytes < options.bootstrap_defragment_bytes) {
    base::Logger::Fields fields = size_fields(before);
    fields.emplace_back("bootstrap-defrag-threshold-bytes", options.bootstrap_defragment_bytes);
    fields.emplace_back("bootstrap-defrag-threshold",
                        base::human_bytes(options.bootstrap_defragment_bytes));
    logger.info("Skipping defragmentation", fields);
    return db;
  }
  log_defragmenting(db->path(), before, logger);
  const std::int64_t begun_ns = base::system_clock().monotonic_ns();
  auto exchanged = exchange_for_copy(
      {files, logger, folders.snap, options.db}, *db,
      [&](const std::string& path) { return bolt::copy_compacted(files, path, db->begin_read()); });
  if (!exchanged && exchanged.error().code == Errc::kNoSpace) {
    logger.warn("failed to defragment", {base::LogField(exchanged.error())});
    return db;
  }
  TRY_ASSIGN(auto copied, std::move(exchanged));
  TRY(files.sync_directory(folders.snap));
  log_defragmented({.path = db->path(),
                    .before = before,
                    .after = {copied->size_bytes(), copied->in_use_bytes()},
                    .took_ns = base::system_clock().monotonic_ns() - begun_ns},
                   logger);
  return copied;
}

Result<std::unique_ptr<bolt::Db>> open_db(base::FileSystem& files, const StartOptions& options, const Folders& folders, base::Logger& logger) {
  TRY_ASSIGN(auto db, with_remedy(bolt::Db::open(files, apply::db_path(folders.snap), options.db)));
  return defragment_if_worth_it(files, options, folders, std::move(db), logger);
}

Result<std::unique_ptr<apply::StateMachine>> open_machine(const bolt::Db& db,
                                                          const StartOptions& options,
                                                          ClusterId cluster, MemberId member,
                                                          mvcc::IndexFileReader* index,
                                                          base::Logger& logger) {
  apply::Options machine = options.machine;
  machine.cluster = cluster;
  machine.member = member;
  machine.logger = &logger;
  return apply::StateMachine::open(db.begin_read(), machine, index);
}

// A lower limit than at the last start ends this one, as in etcd: the member would refuse changes
// that the others apply.
Status check_learners(const std::vector<cluster::Member>& members, const StartOptions& options) {
  const auto learners =
      static_cast<std::size_t>(std::ranges::count(members, true, &cluster::Member::is_learner));
  return cluster::check_learner_count(learners,
                                      static_cast<std::int64_t>(options.machine.max_learners));
}

// The db, and the state machine that is read from it.
Status open_state(base::FileSystem& files, const StartOptions& options, const Folders& folders, Recovery& recovery,
                  base::Logger& logger) {
  const std::int64_t begun_ns = base::system_clock().monotonic_ns();
  TRY_ASSIGN(recovery.db, open_db(files, options, folders, logger));
  const std::int64_t opened_ns = base::system_clock().monotonic_ns();
  FoundIndex index;
  if (options.uses_index_files)
    index = find_index_file(files, folders.snap, recovery.db->begin_read());
  mvcc::IndexFileReader* const reader = index.reader ? &*index.reader : nullptr;
  TRY_ASSIGN(recovery.machine, open_machine(*recovery.db, options, recovery.cluster_id,
                                            recovery.member_id, reader, logger));
  const std::int64_t read_ns = base::system_clock().monotonic_ns();
  log_opened({.db = *recovery.db, .machine = *recovery.machine, .took_ns = opened_ns - begun_ns},
             logger);
  if (index.status) index.status = recovery.machine->store().saved_index();
  log_index({.found = index, .store = recovery.machine->store(), .took_ns = read_ns - opened_ns},
            logger);
  if (reader != nullptr && index.status) {
    recovery.index_file =
        IndexFile{.id = index.id, .revision = reader->revision(), .bytes = reader->file_bytes()};
  }
  remove_other_index_files(files, folders.snap, recovery.index_file ? index.id : 0, logger);
  return {};
}

// The log of a new cluster begins with its configured members. The log of a member that joins
// begins empty: the leader sends the entries.
raft::Recovered first_log(const StartOptions& options, const cluster::Bootstrap& bootstrap) {
  raft::Recovered log;
  if (options.join) return log;
  log.entries = apply::bootstrap_entries(bootstrap.members);
  log.hard_state = {.term = Term(1), .vote = MemberId(0), .commit = log.entries.back().index};
  return log;
}

Result<cluster::Bootstrap> first_members(const StartOptions& options) {
  if (options.join) return *options.join;
  return cluster::bootstrap(options.initial_cluster, options.initial_cluster_token, options.name);
}

// A member that has published client URLs has run before. Without its old disk it would not know
// for which candidate it has voted.
Status check_first_start(const cluster::Bootstrap& bootstrap) {
  if (bootstrap.local().client_urls.empty()) return {};
  return fail(Errc::kInvalid,
              "member " + cluster::to_hex(bootstrap.local_id) + " has already been bootstrapped");
}

Result<Recovery> start_new(base::FileSystem& files, const StartOptions& options, const Folders& folders, base::Logger& logger) {
  TRY_ASSIGN(const cluster::Bootstrap bootstrap, first_members(options));
  TRY(check_first_start(bootstrap));
  TRY(check_learners(bootstrap.members, options));
  Recovery recovery;
  recovery.cluster_id = bootstrap.cluster_id;
  recovery.member_id = bootstrap.local_id;
  TRY(open_state(files, options, folders, recovery, logger));
  if (recovery.machine->applied() != LogIndex(0))
    return fail(missing_wal_error(folders, datadir::inspect(files, folders, options.db)));
  TRY(check_no_snapshot(for_repairs(files, options, folders, logger)));
  recovery.machine->continue_log_at({});  // whatever members the db lists
  recovery.raft = first_log(options, bootstrap);
  const wal::Beginning beginning{recovery.raft.hard_state, raft::Entries(recovery.raft.entries)};
  TRY_ASSIGN(recovery.wal, wal::Wal::create(files, folders.wal, {recovery.member_id, recovery.cluster_id}, options.wal, beginning));
  return recovery;
}

Status check_log_is_of_db(const Recovery& recovery, const wal::Snapshot& snapshot,
                          const std::vector<raft::Entry>& entries, const std::string& wal_folder) {
  if (datadir::lacks_member(*recovery.machine, recovery.member_id, snapshot, entries)) {
    return fail(
        Errc::kClusterIdMismatch,
        "the database does not know member " + cluster::to_hex(recovery.member_id) +
            ", which the WAL says is part of the cluster: is it the database of another one? " +
            "Put back the right database. If it is lost, " + kReplaceMember);
  }
  if (!datadir::has_restored_keys(*recovery.machine, snapshot, entries)) return {};
  return fail(Errc::kCorrupt,
              "the WAL in " + wal_folder + " is from before the restore of the database; 'etcdutl " +
                  "snapshot restore' writes the new one, where --wal-dir says");
}

// The db must hold everything up to the log's snapshot: where it does not, the snapshot's own db was received and still has to take its place.
// `later`: see wal::Opened.
Status catch_up_with_snapshot(base::FileSystem& files, const StartOptions& options,
                              const Folders& folders, LogIndex snapshot,
                              std::vector<LogIndex> later, base::Logger& logger) {
  // An earlier process has received the db. It has stored no comparison, and may have been Go's.
  TRY_ASSIGN(
      const datadir::Permit permit,
      datadir::judge_replacement(datadir::Cause::kLeaderSnapshot, datadir::Containment::kUnknown));
  TRY_ASSIGN(const bool installed, with_remedy(apply::finish_interrupted_install(
                                       files, logger, folders.snap, snapshot, options.db,
                                       exchange_for_snapshot(permit))));
  if (installed) logger.info("Recovering from snapshot backend", {{"snapshot-index", snapshot}});
  // A db that the WAL does not name would take the space that the next one needs, perhaps for ever:
  // this member may be unable to catch up without a snapshot.
  later.push_back(snapshot);
  return apply::remove_other_received_dbs(files, folders.snap, later);
}

// In term 1 a log only adds members, so a db with keys in that term comes from a restore. A repair
// would undo that restore.
bool is_just_restored(const DataFolder& folder) {
  const auto db =
      bolt::Db::open_existing(folder.files, apply::db_path(folder.snap), folder.db_options);
  if (!db) return false;
  const auto meta = apply::read_db_meta((*db)->begin_read());
  if (!meta || meta->term > Term(1)) return false;
  const auto machine = apply::StateMachine::open((*db)->begin_read(), {});
  return machine && (*machine)->store().revision() > Revision(1);
}

// Each commit of this program has a checksum of the root page. A db that is not newer than the
// log's snapshot proves nothing, since a Go leader may have sent it.
bool has_go_committed_last(const DataFolder& folder, const wal::Snapshot& snapshot) {
  const auto db = bolt::read_file(folder.files, apply::db_path(folder.snap));
  if (!db || db->version().meta().root_sum != bolt::kNoSum) return false;
  const auto meta = apply::read_db_meta(*db);
  return meta && meta->index > std::max(snapshot.index, snapshot.db_index);
}

// No other member is left that could send the entries that only the db has.
Status check_lone_log_reaches(LogIndex committed, LogIndex last, base::Logger& logger) {
  if (committed <= last) return {};
  logger.error("adjusted commit index is ahead of the last WAL entry",
               {{"adjusted-commit-index", committed}, {"last-wal-entry-index", last}});
  return fail(Errc::kCorrupt, "adjusted commit index " + std::to_string(committed.value) +
                                  " exceeds the last WAL entry index " +
                                  std::to_string(last.value) + "; " + kRestoreDb);
}

// Drops entries that may not be committed: no other member is left that could say.
Status go_on_alone(Recovery& recovery, base::Logger& logger) {
  // All that the db lists are about to be removed, so raft has to know the same.
  recovery.machine->continue_log_at(recovery.machine->position_of_db());
  std::vector<raft::Entry>& entries = recovery.raft.entries;
  raft::HardState& hard_state = recovery.raft.hard_state;
  hard_state.commit = std::max(hard_state.commit, recovery.machine->applied());  // the log may not say yet that what was applied is committed
  // The only voter acknowledges a write as soon as it is stored, before the WAL has the commit.
  if (!entries.empty() &&
      is_only_voter(*recovery.machine, entries, hard_state.commit, recovery.member_id))
    hard_state.commit = std::max(hard_state.commit, entries.back().index);
  const auto is_uncommitted = [&](const raft::Entry& entry) { return entry.index > hard_state.commit; };
  if (const auto dropped = std::erase_if(entries, is_uncommitted); dropped > 0) {
    logger.info("discarding uncommitted WAL entries", {{"commit-index-from-wal", hard_state.commit}, {"number-of-discarded-entries", dropped}});
  }
  TRY_ASSIGN(const std::vector<raft::Entry> changes, entries_of_lone_restart(*recovery.machine, entries, hard_state, recovery.member_id));
  if (changes.empty()) return {};
  hard_state.commit = changes.back().index;
  TRY(recovery.wal->save(hard_state, raft::Entries(changes)));
  TRY(recovery.wal->sync());
  entries.insert(entries.end(), changes.begin(), changes.end());
  logger.info("forcing restart member", {{"cluster-id", cluster::to_hex(recovery.cluster_id)},
                                         {"local-member-id", cluster::to_hex(recovery.member_id)},
                                         {"commit-index", hard_state.commit}});
  return {};
}

// Returns the store if its members count. A member that has run beside members with v2 clients has
// skipped their writes already, and the cluster may need it for its quorum: it only warns.
Result<std::optional<cluster::V2Store>> open_v2_store(const DataFolder& folder,
                                                      const StartOptions& options,
                                                      const wal::Snapshot& snapshot,
                                                      const std::vector<raft::Entry>& entries,
                                                      const Recovery& recovery) {
  if (!recovery.machine->has_unreliable_members()) return std::nullopt;
  auto store = datadir::read_v2_store(folder.files, folder.snap, snapshot);
  if (const Status has_none = check_no_v2_keys(store, entries); !has_none) {
    const bool is_alone = recovery.machine->cluster().membership().list().size() <= 1;
    if ((recovery.takes_over_from_go() || is_alone) && !options.may_drop_v2_keys)
      return fail(has_none.error());
    folder.logger.warn("this member drops keys of the v2 API", {base::LogField(has_none.error())});
  }
  if (!store) return std::nullopt;
  return std::move(*store);
}

// From here on the log says itself how far the db may be ahead: its next segments are this
// program's.
Status continue_log(base::FileSystem& files, wal::Snapshot snapshot,
                    std::optional<cluster::V2Store> v2_store, Recovery& recovery,
                    base::Logger& logger) {
  const LogFound log{.snapshot = snapshot,
                     .hard_state = recovery.raft.hard_state,
                     .entries = recovery.raft.entries,
                     .is_of_go = recovery.is_of_go,
                     .v2_store = std::move(v2_store)};
  TRY_ASSIGN(recovery.db_index, check_log_reaches(log, recovery.machine->applied()));
  TRY(continue_log(*recovery.machine, log, recovery.db_index, logger));
  if (const auto lone = snapshot_of_lone_db(*recovery.machine, log, recovery.member_id))
    return begin_log_at(files, *lone, recovery);
  if (!recovery.machine->is_ahead_of_log() || snapshot.db_index == recovery.db_index) return {};
  snapshot.db_index = recovery.db_index;
  return recovery.wal->save_snapshot(snapshot);
}

// A first start may have ended after it had made the log, and before the first members were in it.
// Such a member would wait for ever if all others are in the same state, or if there are none. The
// ids show whether the configured members are those that the log was made for.
Status complete_first_log(const StartOptions& options, Recovery& recovery, base::Logger& logger) {
  raft::Recovered& log = recovery.raft;
  if (log.hard_state.commit != LogIndex(0)) return {};
  const auto first = first_members(options);
  const bool fits = !options.join && first && first->cluster_id == recovery.cluster_id &&
                    first->local_id == recovery.member_id;
  if (!fits) {
    logger.warn(
        "the WAL has no committed entries, so this member waits for a leader to send them; if its "
        "first start was interrupted, start it with the same --initial-cluster flags as then");
    return {};
  }
  const raft::Recovered whole = first_log(options, *first);
  const bool has_run = recovery.machine->applied() > whole.hard_state.commit;
  if (has_run && first->members.size() == 1) {
    return fail(
        Errc::kCorrupt,
        std::string("the WAL has no committed entries, but the database has applied some: ") +
            kRestoreDb);
  }
  if (has_run || log.entries.size() > whole.entries.size()) return {};  // there is a leader
  log.entries = whole.entries;
  log.hard_state.term = std::max(log.hard_state.term, whole.hard_state.term);
  log.hard_state.commit = whole.hard_state.commit;
  TRY(recovery.wal->save(log.hard_state, raft::Entries(log.entries)));
  logger.warn("completed the WAL of an interrupted first start");
  return recovery.wal->sync();
}

Result<Recovery> restart(base::FileSystem& files, const StartOptions& options, const Folders& folders, base::Logger& logger) {
  const DataFolder folder = for_repairs(files, options, folders, logger);
  const auto of_log = [&](auto result) {
    return blame(Fault::Kind::kDamagedLog, options, with_remedy(std::move(result)));
  };
  TRY(of_log(drop_blank_segments(folder)));
  TRY_ASSIGN(const wal::Snapshot recorded, of_log(wal::newest_snapshot(files, folders.wal)));
  const wal::Snapshot snapshot = with_conf_state(folder, recorded);
  TRY_ASSIGN(wal::Opened opened, of_log(wal::Wal::open(files, folders.wal, snapshot, options.wal)));
  if (const auto& repair = opened.repair) {
    logger.warn("removed the end of the WAL that a crash had left incomplete",
                {{"path", repair->path}, {"offset", repair->offset}, {"removed-bytes", repair->removed}});
  }
  // Only now that the log is durable: after a power loss it might not know the snapshot, and the db would be ahead of it.
  const Status caught_up = catch_up_with_snapshot(files, options, folders, snapshot.index,
                                                  std::move(opened.later_snapshots), logger);
  if (!caught_up && is_just_restored(folder)) {
    return fail(Errc::kCorrupt, describe(caught_up.error()) + "; the WAL in " + folders.wal +
                                    " may be from before the restore of the database");
  }
  TRY(blame(Fault::Kind::kDamagedDb, options, caught_up));
  TRY(replace_members_of_backup(folder, recorded));

  Recovery recovery;
  recovery.cluster_id = opened.metadata.cluster;
  recovery.member_id = opened.metadata.member;
  recovery.snapshot_index = snapshot.index;
  recovery.is_db_of_go = has_go_committed_last(folder, snapshot);
  recovery.wal = std::move(opened.wal);
  recovery.snap_folder = folders.snap;
  TRY(blame(Fault::Kind::kDamagedDb, options,
            open_state(files, options, folders, recovery, logger)));

  apply::ClusterLines(logger, recovery.cluster_id, recovery.member_id).recovered(recovery.machine->cluster());

  TRY(check_log_is_of_db(recovery, snapshot, opened.entries, folders.wal));
  recovery.is_of_go = opened.is_of_go;
  TRY_ASSIGN(auto v2_store, open_v2_store(folder, options, snapshot, opened.entries, recovery));
  if (options.force_new_cluster) {
    const LogIndex last = opened.entries.empty() ? snapshot.index : opened.entries.back().index;
    TRY(check_lone_log_reaches(std::max(opened.hard_state.commit, recovery.machine->applied()),
                               last, logger));
  }
  recovery.raft.hard_state = opened.hard_state;
  recovery.raft.entries = std::move(opened.entries);
  recovery.raft.snapshot.metadata = {
      .conf_state = snapshot.conf_state, .index = snapshot.index, .term = snapshot.term};
  TRY(blame(Fault::Kind::kDamagedLog, options, complete_first_log(options, recovery, logger)));
  TRY(blame(Fault::Kind::kDamagedLog, options,
            continue_log(files, snapshot, std::move(v2_store), recovery, logger)));
  if (!recovery.machine->has_unreliable_members())
    TRY(check_learners(recovery.machine->cluster_view()->members, options));
  TRY(wal::remove_segments_prepared_by_go(files, folders.wal));
  if (options.force_new_cluster) TRY(go_on_alone(recovery, logger));
  recovery.raft.applied = recovery.machine->log_position().index;
  recovery.raft.conf_state = recovery.machine->conf_state();
  return recovery;
}

}  // namespace

Error missing_wal_error(const datadir::Paths& paths, const datadir::Contents& contents) {
  return {Errc::kCorrupt,
          "the database in " + paths.snap + " has applied entries, but there is no WAL in " +
              paths.wal + (contents.has_blank_wal ? " (its only segment has no records)" : "") +
              ": is its disk mounted, and --wal-dir the same as before? If the WAL is lost, " +
              kRestoreDb};
}

Status begin_log_at(base::FileSystem& files, const raft::Snapshot& snapshot, Recovery& recovery) {
  const raft::SnapshotMetadata& metadata = snapshot.metadata;
  TRY(wal::write_snap_file(files, recovery.snap_folder, snapshot));
  TRY(recovery.wal->save_snapshot(
      {.index = metadata.index, .term = metadata.term, .conf_state = metadata.conf_state}));
  raft::HardState& state = recovery.raft.hard_state;
  state.term = metadata.term;
  state.commit = recovery.snapshot_index = metadata.index;
  TRY(recovery.wal->save(state, {}));
  TRY(recovery.wal->sync());
  recovery.raft.entries.clear();
  recovery.raft.snapshot.metadata = metadata;
  recovery.machine->continue_log_at(metadata);
  return {};
}

// It takes the db's lock first: the files may belong to another process that uses the folder.
Status remove_unfinished_files(base::FileSystem& files, const std::string& snap_folder,
                               base::Logger& logger) {
  std::unique_ptr<base::File> locked;
  if (const std::string db = apply::db_path(snap_folder); files.exists(db)) {
    TRY_ASSIGN(locked, files.open(db, base::OpenMode::kReadWrite));
    TRY(locked->try_lock());
  }
  TRY_ASSIGN(const std::vector<std::string> names, files.list(snap_folder));
  for (const std::string& name : names) {
    if (!apply::is_unfinished(name)) continue;
    const std::string path = base::join_path(snap_folder, name);
    if (const Status removed = files.remove(path); removed) {
      logger.info("removed orphaned temporary file", {{"path", path}});
    } else {
      logger.warn("failed to remove orphaned temporary file",
                  {{"path", path}, base::LogField(removed.error())});
    }
  }
  return {};
}

Result<Recovery> recover(base::FileSystem& files, const StartOptions& options, base::Logger& logger) {
  const Folders folders = options.paths();
  if (const Status made = base::make_durable_folder(files, folders.snap); !made) {
    return fail(made.error().code, "cannot access data directory: " + describe(made.error()));
  }
  TRY(base::make_durable_folder(files, base::parent_path(folders.wal)));
  TRY(remove_unfinished_files(files, folders.snap, logger));
  TRY(clear_unwritten_db(for_repairs(files, options, folders, logger)));
  const bool have_wal = wal::exists(files, folders.wal);
  TRY_ASSIGN(Recovery recovery, have_wal ? restart(files, options, folders, logger) : start_new(files, options, folders, logger));
  recovery.snap_folder = folders.snap;
  recovery.wal_folder = folders.wal;
  log_member(recovery, have_wal, logger);
  return recovery;
}

Result<Recovery> recover_with_reserve(base::FileSystem& files, const StartOptions& options,
                                      const std::function<Result<Recovery>()>& attempt,
                                      base::Logger& logger) {
  Result<Recovery> recovered = fail(Errc::kNotExist);
  const auto recover_once = [&]() -> Status {
    recovered = attempt();
    return recovered ? Status() : fail(recovered.error());
  };
  const std::string reserve = options.paths().reserve();
  if (const Status first = recover_once(); lacks_space(first))
    (void)Reserve(files, reserve).retry(first, recover_once);
  if (recovered) {
    logger.info("bootstrap successfully");
  } else {
    logger.error("bootstrap failed", {base::LogField(recovered.error())});
  }
  return recovered;
}

}  // namespace etcd::node
