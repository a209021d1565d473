#include "wal/blank_segments.h"

#include <algorithm>

#include "wal/log_reader.h"
#include "wal/replay.h"
#include "wal/segment_reader.h"
#include "wal/tail.h"

namespace etcd::wal {

namespace {

// A segment is named after the index that follows the entries before it.
Status check_follows(const SegmentName& blank, const SegmentName& before, LogIndex last_index) {
  const std::string subject = "wal: damaged: segment " + blank.text() + " has no records, and ";
  if (blank.sequence != before.sequence + 1) {
    return fail(Errc::kCorrupt, subject + describe_gap(before, blank));
  }
  if (blank.first_index <= last_index.next()) return {};
  return fail(Errc::kCorrupt, subject + "entries " + std::to_string(last_index.next().value) +
                                  " to " + std::to_string(blank.first_index.value - 1) +
                                  " before it are lost");
}

Result<BlankSegments> read_log_before(base::FileSystem& files, const std::string& folder,
                                      const std::vector<SegmentName>& names) {
  TRY_ASSIGN(const auto segments,
             open_segments(files, folder, without_gap(names), base::OpenMode::kRead));
  TRY_ASSIGN(const Snapshot snapshot, newest_snapshot(segments));
  TRY_ASSIGN(const auto needed, segments_from(names, snapshot.index));
  TRY_ASSIGN(const auto opened, open_segments(files, folder, needed, base::OpenMode::kRead));
  Replay replay(snapshot);
  TRY(read_log(opened, [&](const Record& record) { return replay.take(record); }));
  return BlankSegments{.paths = {}, .snapshot = snapshot, .last_index = replay.last_index()};
}

}  // namespace

Result<bool> is_blank(base::FileSystem& files, const std::string& folder, const SegmentName& name) {
  TRY_ASSIGN(const auto file,
             files.open(base::join_path(folder, name.text()), base::OpenMode::kRead));
  return ends_within_head(*file);
}

Result<BlankSegments> find_blank_segments(base::FileSystem& files, const std::string& folder) {
  TRY_ASSIGN(const std::vector<SegmentName> all, list_segments(files, folder));
  std::vector<SegmentName> written = all;
  for (; !written.empty(); written.pop_back()) {
    TRY_ASSIGN(const bool blank, is_blank(files, folder, written.back()));
    if (!blank) break;
  }
  if (written.size() == all.size()) return BlankSegments{};
  if (written.empty()) {
    return fail(Errc::kCorrupt, "wal: damaged: no segment in " + folder + " has any records");
  }
  TRY_ASSIGN(BlankSegments blank, read_log_before(files, folder, written));
  for (std::size_t i = written.size(); i < all.size(); ++i) {
    TRY(check_follows(all[i], all[i - 1], blank.last_index));
    blank.paths.push_back(base::join_path(folder, all[i].text()));
  }
  std::ranges::reverse(blank.paths);
  return blank;
}

Status remove_blank_segments(base::FileSystem& files, const BlankSegments& blank) {
  for (const std::string& path : blank.paths) {
    TRY(files.remove(path));
    TRY(files.sync_directory(base::parent_path(path)));  // one by one, to leave no gap
  }
  return {};
}

}  // namespace etcd::wal
