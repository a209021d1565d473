#include "node/disk_space/reserve.h"

#include <algorithm>

namespace etcd::node {

namespace {

constexpr std::int64_t kPieceBytes = std::int64_t{256} << 10;

}  // namespace

Reserve::Reserve(base::FileSystem& files, std::string path)
    : files_(files),
      path_(std::move(path)),
      bytes_(files.exists(path_) ? static_cast<std::int64_t>(files.file_size(path_).value_or(0))
                                 : 0) {}

std::int64_t Reserve::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

// Each piece becomes an extent of its own, since btrfs frees only whole extents. A call that fails
// may have taken a part of the space.
void Reserve::grow_to(std::int64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (bytes <= bytes_) return;
  const auto file = files_.open(path_, base::OpenMode::kCreate);
  if (!file) return;
  while (bytes_ < bytes) {
    const std::int64_t next = std::min(bytes_ + kPieceBytes, bytes);
    if (!(*file)->allocate(static_cast<std::uint64_t>(next))) {
      (void)(*file)->truncate(static_cast<std::uint64_t>(bytes_));
      return;
    }
    bytes_ = next;
  }
}

void Reserve::release_all() {
  release(bytes());
}

bool Reserve::release(std::int64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (bytes_ == 0) return false;
  const auto file = files_.open(path_, base::OpenMode::kReadWrite);
  if (!file && file.error().code == Errc::kNotExist) bytes_ = 0;  // A person has removed it.
  if (!file) return false;
  // A recovery may have taken a part of the file.
  bytes_ = static_cast<std::int64_t>((*file)->size().value_or(static_cast<std::uint64_t>(bytes_)));
  const std::int64_t kept = std::max<std::int64_t>(bytes_ - bytes, 0);
  const Status truncated = (*file)->truncate(static_cast<std::uint64_t>(kept));
  // At its quota, btrfs refuses to truncate a file, but it still removes one.
  if (!truncated && (!lacks_space(truncated) || !files_.remove(path_))) return false;
  bytes_ = truncated ? kept : 0;
  return true;
}

Status Reserve::retry(Status outcome, const std::function<Status()>& attempt) {
  for (std::int64_t bytes = kPieceBytes; lacks_space(outcome) && release(bytes); bytes *= 2)
    outcome = attempt();
  return outcome;
}

}  // namespace etcd::node
