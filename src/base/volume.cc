#include "base/volume.h"

#include <fcntl.h>
#include <linux/btrfs.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>

#include "base/disk_of.h"
#include "base/system_call.h"

namespace etcd::base {

namespace {

constexpr std::int64_t kMebibyte = 1 << 20;
// ext4 reports so much as unused that even root does not get.
constexpr std::int64_t kFileSystemsOwnBytes = 16 * kMebibyte;
// A quota that leaves so much is found again when an allocation fails.
constexpr std::int64_t kMaxTrialBytes = 1024 * kMebibyte;
constexpr std::chrono::seconds kMinTrialPause{1};

// Returns how many of the `wanted` bytes a new file gets, and frees them again. Returns nothing if
// the file system cannot say. The steps grow with the sum, which bounds the error to a quarter.
std::optional<std::int64_t> try_to_allocate(const std::string& folder, std::int64_t wanted) {
  const int file = ::open(folder.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  std::int64_t got = 0;
  int error = file < 0 ? errno : 0;
  while (error == 0 && got < wanted) {
    const std::int64_t step = std::min(std::max(got / 4, kMebibyte / 4), wanted - got);
    if (retry_interrupted([&] { return ::fallocate(file, 0, got, step); }) != 0) {
      error = errno;
    } else {
      got += step;
    }
  }
  if (file >= 0) ::close(file);
  if (error != 0 && code_of(error) != Errc::kNoSpace) return std::nullopt;
  return got;
}

// btrfs shows freed space only after a commit, which it makes each 30 seconds. Unlike syncfs(),
// this does not wait for the data of other programs. Other file systems reject the request.
void commit_btrfs(const std::string& folder) {
  const int directory = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return;
  std::uint64_t transaction = 0;
  if (::ioctl(directory, BTRFS_IOC_START_SYNC, &transaction) == 0)
    (void)::ioctl(directory, BTRFS_IOC_WAIT_SYNC, &transaction);
  ::close(directory);
}

// In a user namespace, root may be any user of the host.
bool is_root_of_host() {
  std::int64_t inside = 0;
  std::int64_t outside = 0;
  std::ifstream("/proc/self/uid_map") >> inside >> outside;
  return ::geteuid() == 0 && inside == 0 && outside == 0;
}

}  // namespace

std::optional<VolumeSpace> Volume::measure() {
  const std::lock_guard lock(mutex_);
  struct statvfs reported {};
  if (::statvfs(folder_.c_str(), &reported) != 0 || reported.f_blocks == 0) return std::nullopt;
  const auto bytes = [&](std::uint64_t blocks) {
    const std::uint64_t block_bytes = std::max<std::uint64_t>(reported.f_frsize, 1);
    return static_cast<std::int64_t>(std::min(blocks, INT64_MAX / 8 / block_bytes) * block_bytes);
  };
  const std::int64_t free = with_blocks_of_root(bytes(reported.f_bavail), bytes(reported.f_bfree));
  return VolumeSpace{.free_bytes = within_quota(free), .size_bytes = bytes(reported.f_blocks)};
}

void Volume::note_freed_space() {
  const std::lock_guard lock(mutex_);
  if (copies_on_write(folder_)) commit_btrfs(folder_);
  if (quota_) tried_at_.reset();
}

// A trial for these blocks takes all other blocks for a moment, and other programs would fail. So
// the host's root counts on them until an allocation fails. A file system may also name another
// user, who finds that out once nothing else is left.
std::int64_t Volume::with_blocks_of_root(std::int64_t available_bytes, std::int64_t unused_bytes) {
  const std::int64_t for_root = unused_bytes - kFileSystemsOwnBytes;
  if (for_root <= available_bytes) return available_bytes;
  if (!has_blocks_of_root_) {
    if (!is_local(folder_) || copies_on_write(folder_)) {
      has_blocks_of_root_ = false;
    } else if (is_root_of_host()) {
      has_blocks_of_root_ = true;
    } else if (available_bytes == 0) {
      const bool has_got = try_to_allocate(folder_, kMebibyte) == kMebibyte;
      // Another program may have freed space meanwhile.
      struct statvfs after {};
      if (::statvfs(folder_.c_str(), &after) == 0 && after.f_bavail == 0)
        has_blocks_of_root_ = has_got;
    }
  }
  return has_blocks_of_root_.value_or(false) ? for_root : available_bytes;
}

// A trial asks for half of the reported space at most, and leaves the other half to other programs.
// In a tmpfs it would take memory.
std::int64_t Volume::within_quota(std::int64_t reported_bytes) {
  if (needs_trial(reported_bytes) && !is_in_memory(folder_)) {
    known_failures_ = files_.space_failures(folder_);
    const std::int64_t wanted = std::min(reported_bytes / 2, kMaxTrialBytes);
    const std::int64_t got = try_to_allocate(folder_, wanted).value_or(wanted);
    // Otherwise the trial's own blocks would look like writes, and halve the next estimate.
    if (copies_on_write(folder_)) commit_btrfs(folder_);
    quota_ = got < wanted ? std::optional(Quota{got, reported_bytes}) : std::nullopt;
    tried_at_ = now();
  }
  if (!quota_) return reported_bytes;
  const std::int64_t allocated = quota_->allocated_bytes;
  return std::clamp(estimate(reported_bytes), allocated / 2, allocated + allocated / 2);
}

// Assumes that the quota has changed by as much as the reported space since the last trial. Writes
// outside the quota make the estimate too low.
std::int64_t Volume::estimate(std::int64_t reported_bytes) const {
  return quota_->allocated_bytes + reported_bytes - quota_->reported_bytes;
}

// A trial that fails is slow on btrfs. So a change of the quota is looked for more rarely the more
// space is left.
bool Volume::needs_trial(std::int64_t reported_bytes) const {
  if (tried_at_ && now() < *tried_at_ + kMinTrialPause) return false;
  if (files_.space_failures(folder_) != known_failures_) return true;
  if (!quota_) return false;
  if (!tried_at_) return true;
  const std::int64_t allocated = quota_->allocated_bytes;
  return std::abs(estimate(reported_bytes) - allocated) > std::max(allocated / 4, kMebibyte) ||
         now() > *tried_at_ + kMinTrialPause * (2 + allocated / (4 * kMebibyte));
}

std::uint64_t free_bytes_in(const std::string& folder) {
  const auto files = posix_file_system();
  const std::optional<VolumeSpace> space = Volume(folder, *files, system_clock()).measure();
  return space ? static_cast<std::uint64_t>(space->free_bytes) : UINT64_MAX;
}

}  // namespace etcd::base
