#include "ctl/maintenance/snapshot_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/big_endian.h"
#include "base/crc32c.h"
#include "cli/keep_owner.h"

namespace etcd::ctl {

namespace {

constexpr std::size_t kDigestBytes = 32;
constexpr std::uint64_t kSectorBytes = 512;
constexpr std::size_t kWriteBytes = 1 << 20;
constexpr int kMaxParts = 10;

// Whether the process that wrote the file was killed: it would have ended after two minutes without
// a byte from the server.
bool is_abandoned(const std::string& path) {
  std::error_code unknown;
  const auto written = std::filesystem::last_write_time(path, unknown);
  const auto now = std::filesystem::file_time_type::clock::now();
  return !unknown && now - written > std::chrono::minutes(3);
}

// Some shares cannot sync a folder, and a folder that may not be listed cannot be opened for it.
bool is_unsupported_sync(const Error& error) {
  return std::ranges::any_of(std::array{EINVAL, ENOTSUP, ENOSYS, EBADF, EACCES, EPERM},
                             [&](int code) { return error.error_number == code; });
}

}  // namespace

SnapshotFile::SnapshotFile(std::string path)
    : path_(std::move(path)), part_path_(path_ + ".part"), files_(base::posix_file_system()) {}

SnapshotFile::~SnapshotFile() {
  if (part_ == nullptr) return;
  write_back_.reset();
  part_.reset();
  (void)files_->remove(part_path());
}

Result<std::unique_ptr<SnapshotFile>> SnapshotFile::create(const std::string& path) {
  std::unique_ptr<SnapshotFile> file(new SnapshotFile(path));
  auto part = file->open_part();
  if (!part)
    return fail(part.error().code,
                "could not open " + file->part_path() + " (" + part.error().detail + ")");
  file->part_ = std::move(*part);
  // A backup often runs beside the server, whose db would have to make room for it in the cache.
  file->write_back_.emplace(*file->part_, base::SteadyWriteBack::Cache::kForget);
  return file;
}

// Two processes may save to one path, as when a cron job takes longer than its interval.
Result<std::unique_ptr<base::File>> SnapshotFile::open_part() {
  for (int number = 2;; ++number) {
    // A file that exists may be open to others, so it is never reused.
    if (is_abandoned(part_path_)) (void)files_->remove(part_path_);
    auto part = files_->open(part_path_, base::OpenMode::kCreateNew);
    if (part || part.error().code != Errc::kExists || number > kMaxParts) return part;
    part_path_ = path_ + "." + std::to_string(number) + ".part";
  }
}

Status SnapshotFile::append(const client::SnapshotResponse& part) {
  if (crc32c_ || !part.crc32c.empty()) TRY(check(part));
  size_ += part.blob.size();
  missing_ = part.remaining_bytes;
  waiting_ += part.blob;
  return waiting_.size() < kWriteBytes ? Status() : write_db();
}

Status SnapshotFile::check(const client::SnapshotResponse& part) {
  crc32c_ = base::crc32c(crc32c_.value_or(0), part.blob);
  if (part.crc32c == base::big_endian(*crc32c_)) return {};
  return fail(Errc::kCorrupt, "a part of the snapshot does not match its crc32c checksum");
}

Status SnapshotFile::check_size() const {
  const std::uint64_t digest_bytes = crc32c_ ? 0 : kDigestBytes;
  const bool is_whole = size_ >= kDigestBytes && size_ % kSectorBytes == digest_bytes;
  if (!is_whole) {
    return fail(Errc::kCorrupt, "sha256 checksum not found [bytes: " + std::to_string(size_) + "]");
  }
  if (crc32c_ && missing_ > 0) {
    return fail(Errc::kCorrupt,
                "the snapshot is incomplete [missing bytes: " + std::to_string(missing_) + "]");
  }
  return {};
}

// Writes and hashes all that is waiting, except for the last 32 bytes.
Status SnapshotFile::write_db() {
  const std::string last = waiting_.substr(waiting_.size() - kDigestBytes);
  waiting_.resize(waiting_.size() - kDigestBytes);
  TRY(write(waiting_));
  waiting_ = digest_.update(std::move(waiting_));
  waiting_.assign(last);
  return {};
}

Status SnapshotFile::write(std::string_view bytes) {
  Status done = part_->pwrite(written_, bytes);
  written_ += bytes.size();
  if (done) done = write_back_->note(written_);
  if (!done) return fail(done.error().code, "could not write snapshot: " + done.error().detail);
  return {};
}

// Verifies the digest that the server has sent, or adds it.
Status SnapshotFile::write_digest() {
  TRY(write(waiting_));
  if (crc32c_) {
    digest_.update(std::move(waiting_));
    return write(digest_.finish());
  }
  if (digest_.finish() == waiting_) return {};
  return fail(Errc::kCorrupt, "the snapshot's sha256 checksum does not match its content");
}

Status SnapshotFile::finish() {
  TRY(check_size());
  TRY(write_db());
  TRY(write_digest());
  Status synced = write_back_->finish();
  if (synced) synced = part_->sync();
  if (!synced)
    return fail(synced.error().code, "could not fsync snapshot: " + synced.error().detail);
  const Status kept =
      cli::keep_owner({.old_path = path_, .new_path = part_path_, .is_secret = true});
  if (!kept)
    warnings_.push_back("could not keep the owner of " + path_ + " (" + kept.error().detail + ")");
  const Status renamed = files_->rename(part_path(), path_);
  if (!renamed)
    return fail(renamed.error().code, "could not rename " + part_path() + " to " + path_ + " (" +
                                          renamed.error().detail + ")");
  part_.reset();
  const Status named = files_->sync_directory(base::parent_path(path_));
  if (named || !is_unsupported_sync(named.error())) return named;
  warnings_.push_back("the snapshot is complete, but its folder cannot be synced (" +
                      named.error().detail + ")");
  return {};
}

}  // namespace etcd::ctl
