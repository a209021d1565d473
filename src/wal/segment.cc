#include "wal/segment.h"

#include <algorithm>
#include <utility>

#include "base/data_files.h"
#include "base/file_number.h"

namespace etcd::wal {

namespace {

constexpr std::string_view kSuffix = data_files::kSegmentSuffix;
constexpr std::size_t kDigits = 16;

}  // namespace

std::string SegmentName::text() const {
  return base::file_number(sequence) + "-" + base::file_number(first_index.value) +
         std::string(kSuffix);
}

std::optional<SegmentName> SegmentName::parse(std::string_view name) {
  if (name.size() != 2 * kDigits + 1 + kSuffix.size() || name[kDigits] != '-' || !name.ends_with(kSuffix)) return std::nullopt;
  const auto sequence = base::parse_file_number(name.substr(0, kDigits));
  const auto first_index = base::parse_file_number(name.substr(kDigits + 1, kDigits));
  if (!sequence || !first_index) return std::nullopt;
  return SegmentName{*sequence, LogIndex(*first_index)};
}

Result<std::vector<SegmentName>> list_segments(base::FileSystem& files, const std::string& folder) {
  std::vector<SegmentName> segments;
  if (!files.exists(folder)) return segments;
  TRY_ASSIGN(const auto names, files.list(folder));
  for (const std::string& name : names) {
    if (const auto segment = SegmentName::parse(name)) segments.push_back(*segment);
  }
  std::sort(segments.begin(), segments.end(),
            [](const SegmentName& a, const SegmentName& b) { return a.sequence < b.sequence; });
  return segments;
}

Result<std::vector<std::string>> purge_segments(
    base::FileSystem& files, const std::string& folder, std::size_t keep,
    const std::function<void(std::unique_ptr<base::File>)>& take) {
  TRY_ASSIGN(const auto segments, list_segments(files, folder));
  std::vector<std::string> removed;
  for (std::size_t i = 0; i + keep < segments.size(); ++i) {
    const std::string path = base::join_path(folder, segments[i].text());
    TRY_ASSIGN(auto file, files.open(path, base::OpenMode::kReadWrite));
    const Status locked = file->try_lock();
    if (!locked && locked.error().code == Errc::kLocked) break;
    TRY(locked);
    TRY(files.remove(path));
    TRY(files.sync_directory(folder));  // one by one, so that a crash leaves no gap in the sequence
    removed.push_back(path);
    if (take) take(std::move(file));
  }
  return removed;
}

}  // namespace etcd::wal
