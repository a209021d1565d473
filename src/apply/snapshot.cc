#include "apply/snapshot.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "apply/db_meta.h"
#include "base/check.h"
#include "base/data_files.h"
#include "base/file_number.h"
#include "base/plant.h"

namespace etcd::apply {

namespace {

constexpr std::string_view kReceivedSuffix = data_files::kReceivedDbSuffix;
constexpr std::string_view kIndexPrefix = data_files::kIndexPrefix;
constexpr const char* kNoReceivedDb = "failed to find database snapshot file (snap: snapshot file doesn't exist)";

// The index that a db is at; 0 if there is no db. The file must not be open elsewhere.
Result<LogIndex> index_of(base::FileSystem& files, const std::string& path, const bolt::Options& options) {
  if (!files.exists(path)) return LogIndex(0);
  TRY_ASSIGN(const auto db, bolt::Db::open(files, path, options));
  TRY_ASSIGN(const DbMeta meta, read_db_meta(db->begin_read()));
  return meta.index;
}

// Another release, or Go's etcd, may have received the db without reading it.
Status check_state(base::FileSystem& files, const std::string& path, const bolt::Options& options) {
  TRY_ASSIGN(const auto db, bolt::Db::open_existing(files, path, options));
  TRY(db->load_freelist());
  TRY(StateMachine::open(db->begin_read(), {}));
  return {};
}

// From the moment the directory is synced the received db is the member's, whatever happens.
Status take_place(base::FileSystem& files, const std::string& snap_folder,
                  const std::string& received, const ReplaceDb& replace_db) {
  TRY(replace_db(files, received));
  return files.sync_directory(snap_folder);
}

// The index that the name of a received db says; nothing for another name.
std::optional<LogIndex> received_index(std::string_view name) {
  if (!name.ends_with(kReceivedSuffix)) return std::nullopt;
  const auto index = base::parse_file_number(name.substr(0, name.size() - kReceivedSuffix.size()));
  return index ? std::optional(LogIndex(*index)) : std::nullopt;
}

template <typename Condition>
Status remove_received_dbs_if(base::FileSystem& files, const std::string& snap_folder,
                              const Condition& is_useless) {
  TRY_ASSIGN(const std::vector<std::string> names, files.list(snap_folder));
  for (const std::string& name : names) {
    const std::optional<LogIndex> received = received_index(name);
    if (received && is_useless(*received)) TRY(files.remove(base::join_path(snap_folder, name)));
  }
  return {};
}

std::string list_ids(const std::vector<MemberId>& ids) {
  std::string text;
  for (const MemberId id : ids) text += (text.empty() ? "" : ",") + cluster::to_hex(id);
  return text;
}

}  // namespace

std::string db_path(const std::string& snap_folder) {
  return base::join_path(snap_folder, data_files::kDb);
}

std::string received_db_path(const std::string& snap_folder, LogIndex index) {
  return base::join_path(snap_folder, base::file_number(index.value).append(kReceivedSuffix));
}

std::string unfinished_reception_path(const std::string& snap_folder, std::uint64_t number) {
  return base::join_path(snap_folder, data_files::kReceptionPrefix + std::to_string(number));
}

std::string unfinished_copy_path(const std::string& snap_folder) {
  return db_path(snap_folder) + data_files::kDefragmentSuffix;
}

bool is_unfinished(std::string_view name) {
  if (name == data_files::kReserve || name == data_files::kRetentionNotes) return false;
  return (name.starts_with(data_files::kTemporaryPrefix) ||
          name.starts_with(data_files::kTemporaryDbPrefix)) &&
         !index_file_id(name);
}

std::string index_file_path(const std::string& snap_folder, mvcc::IndexFileId id) {
  return base::join_path(snap_folder, std::string(kIndexPrefix).append(base::file_number(id)));
}

std::optional<mvcc::IndexFileId> index_file_id(std::string_view name) {
  if (!name.starts_with(kIndexPrefix)) return std::nullopt;
  return base::parse_file_number(name.substr(kIndexPrefix.size()));
}

// Damage must show here, while the present db is still in place: later no start would get past it.
Result<ReceivedDb> open_received_db(base::FileSystem& files, const std::string& path,
                                    const bolt::Options& db_options,
                                    const raft::SnapshotMetadata& metadata, const LoadState& load) {
  if (!files.exists(path)) return fail(Errc::kNotExist, kNoReceivedDb);
  TRY_ASSIGN(auto db, bolt::Db::open_existing(files, path, db_options));
  TRY_ASSIGN(const DbMeta meta, read_db_meta(db->begin_read()));
  TRY(check_supported(meta));
  if (meta.index < metadata.index ||
      (PLANTED(a_db_ahead_of_its_snapshot_is_refused) && meta.index != metadata.index)) {
    return fail(Errc::kCorrupt, "received db is at index " + std::to_string(meta.index.value) +
                                    ", older than its snapshot at " +
                                    std::to_string(metadata.index.value));
  }
  ReceivedDb received{.index = meta.index, .db = std::move(db), .state = nullptr};
  if (PLANTED(installs_a_db_before_it_reads_it)) return received;
  TRY(received.db->load_freelist());  // This checks every page against its sum.
  TRY_ASSIGN(received.state, load(received.db->begin_read()));
  return received;
}

// The WAL's snapshot record is durable, and the db that it asks for is found under its own name before the rename and as
// "db" after it: a crash on either side starts with the right one. The old file lives on as long as somebody reads it.
Result<ReceivedDb> install_received_db(const InstallInput& input, ReceivedDb&& received) {
  const std::string path = received_db_path(input.snap_folder, input.metadata.index);
  if (!received.db) {
    TRY_ASSIGN(received,
               open_received_db(input.files, path, input.db_options, input.metadata, input.load));
  }
  TRY(take_place(input.files, input.snap_folder, path, input.replace_db));
  if (PLANTED(installs_a_db_before_it_reads_it)) {
    TRY_ASSIGN(received.state, input.load(received.db->begin_read()));
  }
  input.log.info("applySnapshot: opened snapshot backend");
  return std::move(received);
}

// Nothing is written on the way, so no transaction can carry the old index into the new db: that comes with the first
// flush, cut after this. Readers keep the views that they hold; later ones see the new state.
StateMachine::StatePtr install_state(StateMachine& machine, StateMachine::StatePtr state,
                                     const raft::SnapshotMetadata& metadata, base::Logger& log,
                                     LogIndex snapshot_before) {
  const LogIndex before = machine.log_position().index;
  CHECK(metadata.index > before, metadata.index, before);
  StateMachine::StatePtr left;
  if (state) {
    // A state of the past would take back what clients were told.
    CHECK(state->applied > machine.applied(), state->applied, machine.applied());
    left = machine.take_over(std::move(state));
  }
  machine.continue_log_at(metadata);
  log.info("applied snapshot", {{"current-snapshot-index", snapshot_before},
                                {"current-applied-index", before},
                                {"incoming-leader-snapshot-index", metadata.index},
                                {"incoming-leader-snapshot-term", metadata.term}});
  return left;
}

void warn_of_strangers(const StateMachine& machine, base::Logger& log) {
  const raft::ConfState& conf = machine.conf_state();
  std::vector<MemberId> in_raft = conf.voters;
  in_raft.insert(in_raft.end(), conf.learners.begin(), conf.learners.end());
  std::vector<MemberId> only_in_db;
  for (const cluster::Member& member : machine.cluster().membership().list()) {
    if (std::erase(in_raft, member.id) == 0) only_in_db.push_back(member.id);
  }
  if (!only_in_db.empty()) {
    log.warn(
        "the database lists members that were removed long ago; they have no vote: remove them "
        "with "
        "'etcdctl member remove' once no member runs etcd 3.6 or older",
        {{"members", list_ids(only_in_db)}});
  }
  if (!in_raft.empty()) {
    log.warn("raft's configuration has members that the database does not list",
             {{"members", list_ids(in_raft)}});
  }
}

Status remove_received_dbs_below(base::FileSystem& files, const std::string& snap_folder, LogIndex index) {
  return remove_received_dbs_if(files, snap_folder,
                                [&](LogIndex received) { return received < index; });
}

Status remove_other_received_dbs(base::FileSystem& files, const std::string& snap_folder,
                                 const std::vector<LogIndex>& snapshots) {
  return remove_received_dbs_if(files, snap_folder, [&](LogIndex received) {
    return std::ranges::count(snapshots, received) == 0;
  });
}

Result<bool> finish_interrupted_install(base::FileSystem& files, base::Logger& log,
                                        const std::string& snap_folder, LogIndex snapshot_index,
                                        const bolt::Options& db_options,
                                        const ReplaceDb& replace_db) {
  if (snapshot_index == LogIndex(0)) return false;
  TRY_ASSIGN(const LogIndex present, index_of(files, db_path(snap_folder), db_options));
  if (present >= snapshot_index) return false;
  const std::string received = received_db_path(snap_folder, snapshot_index);
  if (!files.exists(received)) {
    return fail(Errc::kNotExist,
                std::string(kNoReceivedDb) + ": the WAL goes on from index " +
                    std::to_string(snapshot_index.value) + ", but the database in " + snap_folder +
                    " ends at " + std::to_string(present.value) +
                    "; put back the database that belongs to the WAL. If it is lost, replace this "
                    "member; if there is no other member, restore a snapshot");
  }
  TRY_ASSIGN(const LogIndex index, index_of(files, received, db_options));
  if (index < snapshot_index) {
    return fail(Errc::kCorrupt,
                received + " is at index " + std::to_string(index.value) + ", older than its name says");
  }
  if (const Status read = check_state(files, received, db_options); !read) {
    return fail(read.error().code, "the database of the leader's snapshot, " + received +
                                       ", cannot be read: " + read.error().detail +
                                       "; replace this member");
  }
  TRY(take_place(files, snap_folder, received, replace_db));
  log.info("the received database took the place of the present one",
           {{"snapshot-index", snapshot_index}, {"present-index", present}, {"path", db_path(snap_folder)}});
  return true;
}

}  // namespace etcd::apply
