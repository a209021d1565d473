#include "policy/repair/member_log.h"

#include <algorithm>
#include <map>

#include "cluster/v2_store.h"
#include "raft/codec.h"
#include "wal/snap_file.h"

namespace etcd::policy {

namespace {

using UrlsById = std::map<MemberId, std::vector<std::string>>;

// Returns the newest .snap file that can be read and is not after `limit`.
std::optional<raft::Snapshot> newest_snap_file(base::FileSystem& files, const std::string& folder,
                                               LogIndex limit) {
  const auto names = wal::list_snap_files(files, folder);
  if (!names) return std::nullopt;
  for (const std::string& name : *names) {
    auto snapshot = wal::read_snap_file(files, base::join_path(folder, name));
    if (snapshot && snapshot->metadata.index <= limit) return std::move(*snapshot);
  }
  return std::nullopt;
}

// An entry may be uncommitted or refused. That costs at most a question to a wrong URL.
void follow_member_change(const raft::Entry& entry, UrlsById& members) {
  if (entry.type != raft::EntryType::kConfChange) return;
  const auto change = raft::decode_conf_change(entry.data);
  if (!change) return;
  if (change->type == raft::ConfChangeType::kRemoveNode) {
    members.erase(change->node_id);
  } else if (const auto described = cluster::parse_member_change(change->context.view())) {
    if (!described->is_promote) members[change->node_id] = described->member.peer_urls;
  }
}

}  // namespace

bool MemberLog::is_learner(MemberId id) const {
  return is_learner_after(snapshot, opened.entries, id);
}

bool is_learner_after(const wal::Snapshot& snapshot, const std::vector<raft::Entry>& entries,
                      MemberId id) {
  bool is_learner = std::ranges::count(snapshot.conf_state.learners, id) > 0;
  for (const raft::Entry& entry : entries) {
    if (entry.type != raft::EntryType::kConfChange) continue;
    const auto change = raft::decode_conf_change(entry.data);
    if (!change || change->node_id != id) continue;
    if (change->type == raft::ConfChangeType::kAddNode) is_learner = false;
    if (change->type == raft::ConfChangeType::kAddLearnerNode) is_learner = true;
  }
  return is_learner;
}

std::vector<std::string> MemberLog::announced_urls() const {
  std::vector<std::string> urls;
  for (const raft::Entry& entry : opened.entries) {
    UrlsById changed;
    follow_member_change(entry, changed);
    for (const auto& [id, of_member] : changed)
      urls.insert(urls.end(), of_member.begin(), of_member.end());
  }
  return urls;
}

Result<MemberLog> MemberLog::read(base::FileSystem& files, const node::StartOptions& start) {
  const std::string folder = start.paths().wal;
  if (!wal::exists(files, folder)) return fail(Errc::kCorrupt, "there is no WAL in " + folder);
  TRY_ASSIGN(wal::Snapshot snapshot, wal::newest_snapshot(files, folder));
  TRY_ASSIGN(wal::Opened opened, wal::Wal::open(files, folder, snapshot, start.wal));
  return MemberLog{std::move(snapshot), std::move(opened)};
}

std::optional<std::vector<std::string>> other_members(base::FileSystem& files,
                                                      const datadir::Paths& paths, MemberId self,
                                                      const MemberLog* log) {
  const LogIndex start = log != nullptr ? log->snapshot.index : LogIndex(UINT64_MAX);
  const auto file = newest_snap_file(files, paths.snap, start);
  const bool fits_log = file ? file->metadata.index == start : start == LogIndex(0);
  if (log != nullptr && !fits_log) return std::nullopt;
  UrlsById members;
  if (file) {
    const auto listed = cluster::parse_v2_store(file->data.view());
    if (!listed) return std::nullopt;
    for (const cluster::Member& member : listed->members) members[member.id] = member.peer_urls;
  }
  if (log != nullptr) {
    for (const raft::Entry& entry : log->opened.entries) follow_member_change(entry, members);
  }
  if (members.empty()) return std::nullopt;
  members.erase(self);
  std::vector<std::string> urls;
  for (const auto& [id, of_member] : members)
    urls.insert(urls.end(), of_member.begin(), of_member.end());
  return urls;
}

}  // namespace etcd::policy
