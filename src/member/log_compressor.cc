#include "member/log_compressor.h"

#include <sys/stat.h>
#include <unistd.h>

#include "rpc/gzip.h"

namespace etcd::member {

namespace {

constexpr std::size_t kPieceBytes = 64 * 1024;

}  // namespace

void copy_access(const std::string& from, const std::string& to) {
  constexpr mode_t kPermissions = 07777;
  struct stat info {};
  if (::stat(from.c_str(), &info) != 0 || ::chmod(to.c_str(), info.st_mode & kPermissions) != 0) return;
  [[maybe_unused]] const int refused = ::chown(to.c_str(), info.st_uid, info.st_gid);  // only the privileged may give a file away
}

bool LogCompressor::step() {
  if (waiting_.empty()) return false;
  Status done = source_ == nullptr ? begin() : Status();
  if (done.has_value()) done = compress_piece();
  if (!done.has_value()) give_up();
  return true;
}

Status LogCompressor::begin() {
  TRY_ASSIGN(source_, files_.open(waiting_.front(), base::OpenMode::kRead));
  TRY_ASSIGN(target_, files_.open(waiting_.front() + std::string(kSuffix), base::OpenMode::kCreateTruncate));
  copy_access(waiting_.front(), waiting_.front() + std::string(kSuffix));
  return {};
}

Status LogCompressor::compress_piece() {
  std::string piece(kPieceBytes, '\0');
  TRY_ASSIGN(const std::size_t got, source_->pread(read_, piece.data(), piece.size()));
  if (got > 0) {
    const std::string compressed = rpc::gzip(std::string_view(piece).substr(0, got));
    TRY(target_->pwrite(written_, compressed));
    read_ += got;
    written_ += compressed.size();
  }
  if (got == kPieceBytes) return {};
  TRY(files_.remove(waiting_.front()));
  end();
  return {};
}

void LogCompressor::give_up() {
  if (target_ != nullptr) (void)files_.remove(waiting_.front() + std::string(kSuffix));
  end();
}

void LogCompressor::end() {
  source_.reset();
  target_.reset();
  read_ = written_ = 0;
  waiting_.pop_front();
}

}  // namespace etcd::member
