#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "raft/codec.h"
#include "wal/log_contents.h"
#include "wal/read_entries.h"
#include "wal/replay.h"
#include "wal/wal.h"

namespace etcd::wal {

namespace {

Result<std::vector<OpenSegment>> open_all(base::FileSystem& files, const std::string& folder) {
  TRY_ASSIGN(auto names, list_segments(files, folder));
  if (names.empty()) return fail(Errc::kNotExist, "wal: file not found");
  return open_segments(files, folder, without_gap(std::move(names)), base::OpenMode::kRead);
}

// The snapshots of some part of the log, and the commit index that it ends with.
struct Found {
  std::vector<Snapshot> snapshots;
  std::optional<LogIndex> committed;

  Status take(const Record& record) {
    if (record.is(RecordType::kSnapshot)) {
      TRY_ASSIGN(snapshots.emplace_back(), decode_snapshot(record.data));
    } else if (record.is(RecordType::kHardState)) {
      const auto state = raft::decode_hard_state(record.data);
      if (!state) return fail(Errc::kCorrupt, "wal: hard state: " + state.error().detail);
      committed = state->commit;
    }
    return {};
  }
  // A later segment begins there. What is not below counted for nothing then - a crash came before its commit index was durable -, and the log went on
  // without it: the entries behind it are not where a reader that begins with it would look.
  void drop_from(LogIndex segment_begins) {
    std::erase_if(snapshots, [&](const Snapshot& snapshot) { return snapshot.index >= segment_begins; });
  }
};

std::vector<Snapshot> up_to(LogIndex committed, std::vector<Snapshot> snapshots) {
  std::erase_if(snapshots, [&](const Snapshot& snapshot) { return snapshot.index > committed; });
  return snapshots;
}

Result<LogContents> read_contents_from(base::FileSystem& files, const std::string& folder,
                                       const Snapshot& begin) {
  TRY_ASSIGN(const auto all, list_segments(files, folder));
  TRY_ASSIGN(const auto names, segments_from(all, begin.index));
  TRY_ASSIGN(const auto segments, open_segments(files, folder, names, base::OpenMode::kRead));
  Replay replay(begin);
  TRY_ASSIGN(const LogEnd end,
             read_log(segments, [&](const Record& record) { return replay.take(record); }));
  if (!replay.found_snapshot()) return fail(Errc::kCorrupt, "wal: snapshot not found");
  return LogContents{.metadata = end.metadata,
                     .hard_state = replay.hard_state(),
                     .snapshot = begin,
                     .begin = begin,
                     .entries = std::move(replay.entries()),
                     .later_snapshots = std::move(replay.later_snapshots()),
                     .is_of_go = end.is_of_go || has_segments_prepared_by_go(files, folder)};
}

}  // namespace

Result<std::vector<Snapshot>> valid_snapshots(base::FileSystem& files, const std::string& folder) {
  TRY_ASSIGN(const auto segments, open_all(files, folder));
  Found found;
  std::size_t begun = 0;
  TRY(read_log(segments, [&](const Record& record) {
    if (record.is(RecordType::kMetadata)) found.drop_from(segments[begun++].name.first_index);  // each segment has it once, before all that counts here
    return found.take(record);
  }));
  return up_to(found.committed.value_or(LogIndex(0)), std::move(found.snapshots));
}

Result<Snapshot> newest_snapshot(base::FileSystem& files, const std::string& folder) {
  TRY_ASSIGN(const auto segments, open_all(files, folder));
  return newest_snapshot(segments);
}

// From the newest segment back, since what it looks for is most often in there.
Result<Snapshot> newest_snapshot(const std::vector<OpenSegment>& segments) {
  Found behind;
  LogIndex later_begin(std::numeric_limits<std::uint64_t>::max());  // the lowest index that a later segment begins with
  for (std::size_t i = segments.size(); i-- > 0;) {
    Found found;
    const auto visit = [&](const Record& record) { return found.take(record); };
    TRY(i + 1 == segments.size() ? read_last_segment(segments[i], visit) : read_whole_segment(segments[i], visit));
    found.drop_from(later_begin);
    later_begin = std::min(later_begin, segments[i].name.first_index);
    if (!behind.committed) behind.committed = found.committed;
    behind.snapshots.insert(behind.snapshots.begin(), found.snapshots.begin(), found.snapshots.end());
    if (!behind.committed) continue;
    const auto valid = up_to(*behind.committed, behind.snapshots);
    if (!valid.empty()) return valid.back();
  }
  return Snapshot{};
}

Result<std::vector<raft::Entry>> read_entries(base::FileSystem& files, const std::string& folder,
                                              const Snapshot& from) {
  TRY_ASSIGN(const auto segments, open_all(files, folder));
  Replay replay(from);
  TRY(read_log(segments, [&](const Record& record) { return replay.take(record); }));
  return std::move(replay.entries());
}

Result<std::vector<raft::Entry>> read_entries_so_far(base::FileSystem& files,
                                                     const std::string& folder,
                                                     const Snapshot& from) {
  TRY_ASSIGN(const auto segments, open_all(files, folder));
  Replay replay(from);
  std::size_t begun = 0;
  const auto end = read_log(segments, [&](const Record& record) {
    if (record.is(RecordType::kMetadata)) ++begun;
    return replay.take(record);
  });
  if (!end && (end.error().code != Errc::kCorrupt || begun < segments.size()))
    return fail(end.error());
  return std::move(replay.entries());
}

Result<LogContents> read_contents(base::FileSystem& files, const std::string& folder,
                                  std::uint64_t earlier_entries) {
  TRY_ASSIGN(const Snapshot newest, newest_snapshot(files, folder));
  if (earlier_entries == 0) return read_contents_from(files, folder, newest);
  const auto snapshots = valid_snapshots(files, folder).value_or(std::vector<Snapshot>());
  const LogIndex wanted(newest.index.value - std::min(newest.index.value, earlier_entries));
  auto begin = std::ranges::find_if(snapshots, [&](auto& one) { return one.index > wanted; });
  if (begin != snapshots.begin()) --begin;
  for (; begin != snapshots.end() && begin->index < newest.index; ++begin) {
    auto contents = read_contents_from(files, folder, *begin);
    // A snapshot that came from a leader has made the entries before it void.
    const auto is_passed = [&](auto& one) { return contents->term_at(one.index) == one.term; };
    if (!contents || !std::all_of(begin, snapshots.end(), is_passed)) continue;
    contents->snapshot = newest;
    return contents;
  }
  return read_contents_from(files, folder, newest);
}

}  // namespace etcd::wal
