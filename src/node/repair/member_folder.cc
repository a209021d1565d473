#include "node/repair/member_folder.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>

#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/file_number.h"
#include "base/new_folders.h"
#include "base/plant.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/v2_store.h"
#include "raft/codec.h"
#include "wal/snap_file.h"

namespace etcd::node {

namespace {

constexpr std::string_view kKeptFolder = "damaged";
constexpr std::string_view kDamageReport = "damage.txt";
constexpr std::string_view kKeptByRestore = "before-repair";  // --repair=lossy keeps files there.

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

// Segments, snapshots and received dbs begin with a number of 16 hex digits.
bool is_name_of_ours(std::string_view name) {
  constexpr std::size_t kDigits = 16;
  constexpr std::array<std::string_view, 5> kNames = {"db", "recovery.db", "0.tmp", "1.tmp",
                                                      "next.tmp"};
  constexpr std::array<std::string_view, 6> kEndings = {".wal",  ".wal.broken",  ".snap.db",
                                                        ".snap", ".snap.broken", ".snap.tmp"};
  if (std::ranges::count(kNames, name) > 0 || apply::index_file_id(name)) return true;
  const std::string_view numbers = name.substr(0, name.find('.'));
  const auto is_number = [](std::string_view text) {
    return text.size() == kDigits && base::parse_file_number(text);
  };
  return std::ranges::count(kEndings, name.substr(numbers.size())) > 0 &&
         std::ranges::all_of(base::split(numbers, '-'), is_number);
}

std::vector<std::string> list_or_none(base::FileSystem& files, const std::string& folder) {
  return files.exists(folder) ? files.list(folder).value_or(std::vector<std::string>())
                              : std::vector<std::string>();
}

}  // namespace

bool MemberFolder::Log::is_learner(MemberId id) const {
  bool is_learner = std::ranges::count(snapshot.conf_state.learners, id) > 0;
  for (const raft::Entry& entry : opened.entries) {
    if (entry.type != raft::EntryType::kConfChange) continue;
    const auto change = raft::decode_conf_change(entry.data);
    if (!change || change->node_id != id) continue;
    if (change->type == raft::ConfChangeType::kAddNode) is_learner = false;
    if (change->type == raft::ConfChangeType::kAddLearnerNode) is_learner = true;
  }
  return is_learner;
}

MemberFolder::MemberFolder(base::FileSystem& files, const StartOptions& start)
    : files_(files), start_(start) {
  const std::string member = base::join_path(start.data_folder, "member");
  snap_ = base::join_path(member, "snap");
  wal_ = start.wal_folder.empty() ? base::join_path(member, "wal") : start.wal_folder;
  kept_ = base::join_path(member, kKeptFolder);
  kept_wal_ = start.wal_folder.empty() ? kept_ : base::join_path(wal_, kKeptFolder);
}

bool MemberFolder::has_data() const {
  if (has_log()) return true;
  const auto snapshots = wal::list_snap_files(files_, snap_);
  if (snapshots && !snapshots->empty()) return true;
  const std::string path = apply::db_path(snap_);
  if (!files_.exists(path) || files_.file_size(path).value_or(1) == 0) return false;
  const auto db = bolt::Db::open_existing(files_, path, start_.db);
  if (!db) return true;
  const auto meta = apply::read_db_meta((*db)->begin_read());
  return !meta || meta->index != LogIndex(0);
}

wal::Metadata MemberFolder::ids() const {
  const auto names = wal::list_segments(files_, wal_);
  if (!names) return {};
  wal::Metadata found;
  for (const wal::SegmentName& name : *names) {
    const auto segments = wal::open_segments(files_, wal_, {name}, base::OpenMode::kRead);
    if (!segments) continue;
    (void)wal::read_last_segment(segments->front(), [&](const wal::Record& record) -> Status {
      if (!record.is(wal::RecordType::kMetadata)) return {};
      found = wal::decode_metadata(record.data).value_or(wal::Metadata());
      return fail(Errc::kCanceled);
    });
    if (found.member != MemberId(0)) break;
  }
  return found;
}

Result<MemberFolder::Log> MemberFolder::read_log() const {
  if (!has_log()) return fail(Errc::kCorrupt, "there is no WAL in " + wal_);
  TRY_ASSIGN(wal::Snapshot snapshot, wal::newest_snapshot(files_, wal_));
  TRY_ASSIGN(wal::Opened opened, wal::Wal::open(files_, wal_, snapshot, start_.wal));
  return Log{std::move(snapshot), std::move(opened)};
}

std::optional<std::vector<std::string>> MemberFolder::other_members(MemberId self,
                                                                    const Log* log) const {
  const LogIndex start = log != nullptr ? log->snapshot.index : LogIndex(UINT64_MAX);
  const auto file = newest_snap_file(files_, snap_, start);
  const bool fits_log = file ? file->metadata.index == start : start == LogIndex(0);
  if (log != nullptr && !fits_log) return std::nullopt;
  UrlsById members;
  if (file) {
    const auto listed = cluster::members_in_v2_store(file->data.view());
    if (!listed) return std::nullopt;
    for (const cluster::Member& member : *listed) members[member.id] = member.peer_urls;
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

// The WAL first records how far the db may be ahead of it (log_and_state.h). A crash between the
// two renames leaves no db; the note is still pending then, and the repair is repeated.
Status MemberFolder::install_db(LogIndex index, const std::optional<std::string>& damage,
                                std::int64_t set) {
  TRY_ASSIGN(Log read, read_log());
  auto& [snapshot, log] = read;
  if (PLANTED(new_db_resets_the_vote)) {
    const raft::HardState& state = log.hard_state;
    TRY(log.wal->save(raft::HardState{.term = state.term, .vote = {}, .commit = state.commit}, {}));
  }
  snapshot.db_index = std::max(snapshot.db_index, index);
  TRY(log.wal->save_snapshot(snapshot));
  TRY(remove_damaged_dbs(set));
  TRY(keep_db(damage, set));
  TRY(files_.rename(new_db(), apply::db_path(snap_)));
  return files_.sync_directory(snap_);
}

Status MemberFolder::keep_db(const std::optional<std::string>& damage, std::int64_t set) {
  const std::string db = apply::db_path(snap_);
  if (!files_.exists(db)) return {};
  // After a crash, the db may be an empty one that a start has made since.
  const std::string kept = base::join_path(kept_path(set), "db");
  if (files_.exists(kept)) return {};
  TRY(base::make_durable_folder(files_, kept_path(set)));
  if (damage) {
    TRY_ASSIGN(const auto report, files_.open(base::join_path(kept_path(set), kDamageReport),
                                              base::OpenMode::kCreateTruncate));
    TRY(report->pwrite(0, *damage + "\n"));
  }
  TRY(files_.rename(db, kept));
  return files_.sync_directory(kept_path(set));
}

// The WAL goes last: as long as a part of it is there, the folder says which id it had.
Status MemberFolder::set_aside(std::int64_t set) {
  TRY(remove_damaged_dbs(set));
  TRY(move_files(snap_, base::join_path(kept_path(set), "snap")));
  return move_files(wal_, base::join_path(base::join_path(kept_wal_, std::to_string(set)), "wal"));
}

// The folder itself stays, since it may be a mount point.
Status MemberFolder::move_files(const std::string& from, const std::string& to) {
  if (!files_.exists(from)) return {};
  TRY_ASSIGN(std::vector<std::string> names, files_.list(from));
  std::erase_if(names, std::not_fn(is_name_of_ours));
  if (names.empty()) return {};
  TRY(base::make_durable_folder(files_, to));
  for (const std::string& name : names) {
    // After a crash, a file of that name may be one that the new member has begun.
    const std::string path = base::join_path(from, name);
    const std::string kept = base::join_path(to, name);
    TRY(files_.exists(kept) ? files_.remove(path) : files_.rename(path, kept));
  }
  TRY(files_.sync_directory(to));
  return files_.sync_directory(from);
}

std::string MemberFolder::kept_path(std::int64_t set) const {
  return base::join_path(kept_, std::to_string(set));
}

Result<bool> MemberFolder::remove_damaged_dbs(std::int64_t before_s) {
  bool has_removed = false;
  for (const std::string& name : list_or_none(files_, kept_)) {
    const auto set = base::whole_number<std::int64_t>(name);
    const std::string folder = base::join_path(kept_, name);
    const std::string report = base::join_path(folder, kDamageReport);
    if (!set || *set >= before_s || !files_.exists(report)) continue;
    if (const std::string db = base::join_path(folder, "db"); files_.exists(db))
      TRY(files_.remove(db));
    TRY(files_.remove(report));
    TRY_ASSIGN(const std::vector<std::string> others, files_.list(folder));
    if (others.empty()) TRY(files_.remove_all(folder));
    has_removed = true;
  }
  return has_removed;
}

std::vector<std::string> MemberFolder::kept_for_good() const {
  std::vector<std::string> paths;
  for (const std::string& folder : std::set{kept_, kept_wal_}) {
    for (const std::string& name : list_or_none(files_, folder)) {
      const std::string path = base::join_path(folder, name);
      const bool is_set = base::whole_number<std::int64_t>(name).has_value();
      if (is_set && !files_.exists(base::join_path(path, kDamageReport))) paths.push_back(path);
    }
  }
  for (const std::string& name : list_or_none(files_, start_.data_folder)) {
    if (name.starts_with(kKeptByRestore))
      paths.push_back(base::join_path(start_.data_folder, name));
  }
  return paths;
}

}  // namespace etcd::node
