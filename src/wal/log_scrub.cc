#include "wal/log_scrub.h"

#include <utility>
#include <vector>

#include "wal/log_reader.h"
#include "wal/tail.h"

namespace etcd::wal {

LogScrub::LogScrub(base::FileSystem& files, std::string folder, LogIndex snapshot, Position end)
    : files_(files), folder_(std::move(folder)), snapshot_(snapshot), end_(end) {}

Result<std::uint64_t> LogScrub::step(std::uint64_t bytes) {
  if (!std::exchange(has_begun_, true)) TRY(begin());
  std::uint64_t checked = 0;
  while (checked < bytes && !names_.empty()) {
    if (!reader_) {
      TRY(open_segment());
      continue;
    }
    const std::uint64_t before = reader_->offset();
    Result<std::optional<Record>> record;
    if (before < reader_->size()) record = reader_->next();
    if (!record) return fail(Errc::kCorrupt, "wal: " + describe(record.error()));
    checked += reader_->offset() - before;
    if (!*record) TRY(end_segment());
  }
  return checked;
}

Status LogScrub::begin() {
  TRY_ASSIGN(std::vector<SegmentName> all, list_segments(files_, folder_));
  std::erase_if(all, [&](const SegmentName& name) { return name.sequence > end_.sequence; });
  if (all.empty() || all.back().sequence != end_.sequence) {
    return fail(Errc::kCorrupt, "wal: the newest segment is missing in " + folder_);
  }
  TRY_ASSIGN(const std::vector<SegmentName> needed, segments_from(all, snapshot_));
  names_.assign(needed.begin(), needed.end());
  return {};
}

// A segment may have been purged since the pass began. The chain of checksums then begins anew.
Status LogScrub::open_segment() {
  auto file = files_.open(base::join_path(folder_, names_.front().text()), base::OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotExist) {
    names_.pop_front();
    crc_ = 0;
    return {};
  }
  TRY_ASSIGN(file_, std::move(file));
  TRY_ASSIGN(const std::uint64_t size, file_->size());
  const bool is_last = names_.front().sequence == end_.sequence;
  reader_.emplace(*file_, is_last ? end_.offset : size, crc_, ReadWindow::From::kDisk);
  return {};
}

// If zeros end an earlier segment too early, the next one does not continue its checksums.
Status LogScrub::end_segment() {
  const bool is_last = names_.front().sequence == end_.sequence;
  if (reader_->stop_reason() != StopReason::kEnd || !reader_->has_head() ||
      (is_last && reader_->offset() < end_.offset)) {
    return fail(damage(*file_, *reader_));
  }
  crc_ = reader_->crc();
  reader_.reset();
  file_.reset();
  names_.pop_front();
  return {};
}

}  // namespace etcd::wal
