#include "sim/go_member.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/wire.h"
#include "bolt/db.h"
#include "bolt/schema.h"
#include "bolt/testing/foreign_writer.h"
#include "wal/testing/go_log.h"
#include "wal/wal.h"

namespace etcd::sim {

std::vector<cluster::Member> without_stranger(std::vector<cluster::Member> members) {
  std::erase_if(members, [](const cluster::Member& member) { return member.id == kStranger; });
  return members;
}

std::vector<MemberId> without_stranger(std::vector<MemberId> members) {
  std::erase(members, kStranger);
  return members;
}

void make_db_with_stranger(base::CrashFs& disk, const std::string& snap_folder) {
  CHECK(disk.make_directories(snap_folder));
  const auto db = bolt::Db::open(disk, base::join_path(snap_folder, "db"),
                                 {.map_bytes = 64 << 20, .growth_bytes = 64 << 10});
  CHECK(db);
  auto tx = (*db)->begin_write();
  CHECK(tx);
  const auto members = tx->create_bucket_if_missing(bolt::schema::kMembers);
  const cluster::Member stranger{.id = kStranger, .peer_urls = {"http://long-gone:2380"}};
  CHECK(members && (*members)->put(cluster::to_hex(kStranger), cluster::member_json(stranger)) &&
        tx->commit());
  disk.sync_all();
}

void drop_page_sums(base::CrashFs& disk, const std::string& db_path, base::Rng& rng) {
  constexpr std::size_t kPageBytes = 4096;
  const std::string before = disk.exists(db_path) ? disk.contents(db_path) : std::string();
  if (!bolt::is_whole(before) || bolt::newest_meta_of(before).root_sum == bolt::kNoSum) return;
  std::string after = before;
  bolt::drop_sums(after, rng.one_in(2) ? after.size() : rng.below(4));
  const auto file = disk.open(db_path, base::OpenMode::kReadWrite);
  if (!file || !(*file)->sync()) return;
  for (std::size_t at = 0; at < after.size(); at += kPageBytes) {
    const std::string_view page = std::string_view(after).substr(at, kPageBytes);
    if (before.compare(at, kPageBytes, page) != 0) disk.corrupt(db_path, at, page);
  }
}

raft::Message legacy_proposal(MemberId leader) {
  std::string data;
  base::WireWriter writer(data);
  writer.varint(1, 35);
  writer.bytes(2, "PUT");
  writer.bytes(3, "/0/members/57a6e8/attributes");
  writer.bytes(4, "{}");
  std::vector<raft::ProposedEntry> entries;
  entries.push_back({raft::EntryType::kNormal, base::SharedBytes(std::move(data))});
  return {
      .from = kStranger, .to = leader, .term = Term(0), .body = raft::Proposal{std::move(entries)}};
}

void shorten_log(base::CrashFs& disk, const std::string& wal_folder, std::uint64_t count) {
  const auto snapshot = wal::newest_snapshot(disk, wal_folder);
  CHECK(snapshot);
  auto opened =
      wal::Wal::open(disk, wal_folder, *snapshot, {.segment_bytes = 4096, .marker_key = 1});
  CHECK(opened);
  std::vector<raft::Entry>& entries = opened->entries;
  entries.resize(entries.size() - std::min<std::size_t>(count, entries.size()));
  raft::HardState& state = opened->hard_state;
  state.commit = std::min(state.commit, entries.empty() ? snapshot->index : entries.back().index);
  opened->wal.reset();
  const wal::GoLog log{
      .metadata = opened->metadata, .snapshot = *snapshot, .entries = entries, .hard_state = state};
  log.replace(disk, wal_folder);
  disk.sync_all();
}

}  // namespace etcd::sim
