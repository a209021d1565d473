#include "node/start/folder_repairs.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "apply/bootstrap.h"
#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "bolt/unwritten_file.h"
#include "cluster/cluster.h"
#include "raft/codec.h"
#include "wal/blank_segments.h"
#include "wal/read_entries.h"
#include "wal/snap_file.h"

namespace etcd::node {

namespace {

Result<std::unique_ptr<bolt::Db>> open_db_in(const DataFolder& folder) {
  return bolt::Db::open(folder.files, apply::db_path(folder.snap), folder.db_options);
}

// Those that can be read, newest first.
std::vector<raft::SnapshotMetadata> snap_files_in(const DataFolder& folder) {
  std::vector<raft::SnapshotMetadata> found;
  const auto names = wal::list_snap_files(folder.files, folder.snap);
  if (!names) return found;
  for (const std::string& name : *names) {
    const auto snapshot = wal::read_snap_file(folder.files, base::join_path(folder.snap, name));
    if (snapshot) found.push_back(snapshot->metadata);
  }
  return found;
}

// The members that the entries up to the snapshot add; none if any of them does something else.
std::vector<cluster::Member> members_of_restore(const DataFolder& folder,
                                                const wal::Snapshot& snapshot) {
  const auto entries = wal::read_entries(folder.files, folder.wal, {});
  if (!entries || entries->size() < snapshot.index.value) return {};
  std::vector<cluster::Member> members;
  for (const raft::Entry& entry : *entries) {
    if (entry.index > snapshot.index) break;
    if (entry.type != raft::EntryType::kConfChange) return {};
    const auto change = raft::decode_conf_change(entry.data);
    if (!change || change->type != raft::ConfChangeType::kAddNode) return {};
    auto added = cluster::parse_member_change(change->context.view());
    if (!added || added->member.id != change->node_id) return {};
    members.push_back(std::move(added->member));
  }
  std::ranges::sort(members, {}, &cluster::Member::id);
  return members;
}

std::vector<std::string> texts_of(const std::vector<cluster::Member>& members) {
  std::vector<std::string> texts;
  texts.reserve(members.size());
  for (const cluster::Member& member : members) texts.push_back(cluster::member_json(member));
  return texts;
}

}  // namespace

Status clear_unwritten_db(const DataFolder& folder) {
  const std::string path = apply::db_path(folder.snap);
  TRY_ASSIGN(const bool cleared,
             bolt::clear_if_unwritten(folder.files, path, folder.db_options.page_size));
  if (cleared) folder.logger.warn("discarded a database file without any data", {{"path", path}});
  return {};
}

// The db of a Go member may be ahead of its log for other reasons, too. But beside a blank segment
// that cannot be told from a loss.
Status drop_blank_segments(const DataFolder& folder) {
  TRY_ASSIGN(const wal::BlankSegments blank, wal::find_blank_segments(folder.files, folder.wal));
  if (blank.paths.empty()) return {};
  TRY_ASSIGN(const auto db, open_db_in(folder));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db->begin_read()));
  if (meta.index > std::max(blank.last_index, blank.snapshot.db_index)) {
    return fail(Errc::kCorrupt, "wal: damaged: " + blank.paths.back() +
                                    " has lost its records: the database holds entries up to " +
                                    std::to_string(meta.index.value) + ", but the WAL ends at " +
                                    std::to_string(blank.last_index.value));
  }
  TRY(wal::remove_blank_segments(folder.files, blank));
  folder.logger.warn("removed WAL segments without any records",
                     {{"paths", blank.paths}, {"last-wal-entry-index", blank.last_index}});
  return {};
}

Status check_no_snapshot(const DataFolder& folder) {
  const std::vector<raft::SnapshotMetadata> snapshots = snap_files_in(folder);
  if (snapshots.empty()) return {};
  return fail(Errc::kCorrupt, folder.snap + " has a snapshot at index " +
                                  std::to_string(snapshots.front().index.value) +
                                  ", but there is no WAL in " + folder.wal +
                                  " and the database is empty: " + kReplaceMember);
}

wal::Snapshot with_conf_state(const DataFolder& folder, wal::Snapshot snapshot) {
  if (snapshot.index == LogIndex(0) || !snapshot.conf_state.voters.empty()) return snapshot;
  for (raft::SnapshotMetadata& file : snap_files_in(folder)) {
    if (file.index == snapshot.index && file.term == snapshot.term)
      snapshot.conf_state = std::move(file.conf_state);
  }
  return snapshot;
}

Status replace_members_of_backup(const DataFolder& folder, const wal::Snapshot& snapshot) {
  if (snapshot.term != Term(1) || !snapshot.conf_state.voters.empty()) return {};
  const std::vector<cluster::Member> members = members_of_restore(folder, snapshot);
  if (members.empty()) return {};
  TRY_ASSIGN(const auto db, open_db_in(folder));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db->begin_read()));
  if (meta.index != snapshot.index) return {};
  TRY(apply::check_supported(meta));
  TRY_ASSIGN(const cluster::Cluster listed, cluster::Cluster::load(db->begin_read()));
  const std::vector<std::string> before = texts_of(listed.membership().list());
  if (before == texts_of(members) && listed.membership().removed().empty()) return {};
  TRY_ASSIGN(bolt::WriteTx tx, db->begin_write());
  TRY(apply::replace_members(tx, members));
  TRY(tx.commit());
  folder.logger.warn("replaced the members that an old etcdctl had left in the restored database",
                     {{"old-members", before}, {"members", texts_of(members)}});
  return {};
}

}  // namespace etcd::node
