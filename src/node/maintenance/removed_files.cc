#include "node/maintenance/removed_files.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

void RemovedFiles::add(std::unique_ptr<base::File> file, std::int64_t within_ns) {
  const std::uint64_t size = file->size().value_or(0);
  if (size <= Throttle::kMinSliceBytes || within_ns <= 0 || !file->is_private()) return;
  files_.push_back({std::move(file), size});
  deadline_ns_ = clock_.monotonic_ns() + within_ns;
  bytes_per_ns_ = static_cast<double>(bytes_left()) / static_cast<double>(within_ns);
}

std::int64_t RemovedFiles::step() {
  if (files_.empty()) return kAllFreed;
  if (!throttle_.is_due()) return throttle_.due().count();
  const std::int64_t ns_left = std::max<std::int64_t>(deadline_ns_ - clock_.monotonic_ns(), 0);
  const auto may_stay = static_cast<std::uint64_t>(bytes_per_ns_ * static_cast<double>(ns_left));
  const std::uint64_t left = bytes_left();
  std::uint64_t due =
      std::max(throttle_.begin_slice(bytes_per_ns_ * 1e9), left - std::min(left, may_stay));
  while (due > 0 && !files_.empty()) {
    Removed& last = files_.back();
    const std::uint64_t slice = std::min(due, last.size);
    due -= slice;
    last.size -= slice;
    if (last.size == 0 || !last.file->truncate(last.size)) files_.pop_back();
  }
  throttle_.end_slice(left - bytes_left());
  return files_.empty() ? kAllFreed : throttle_.due().count();
}

std::uint64_t RemovedFiles::bytes_left() const {
  std::uint64_t bytes = 0;
  for (const Removed& removed : files_) bytes += removed.size;
  return bytes;
}

}  // namespace etcd::node
