#include "cli/spool.h"

#include <filesystem>

#include "base/random_number.h"

namespace etcd::cli {

namespace {

constexpr std::size_t kSpoolMemoryBytes = std::size_t{16} << 20;

tl::unexpected<Error> spool_failure(const Error& error) {
  return fail(Errc::kIo, "cannot use a temporary file: " + error.detail +
                             "; set TMPDIR to a directory with space for the values");
}

}  // namespace

std::string temporary_path(std::string_view suffix) {
  std::error_code is_missing;  // An image may have nothing but the program.
  std::filesystem::path folder = std::filesystem::temp_directory_path(is_missing);
  if (is_missing) folder = "/tmp";  // The error names it if a file is needed.
  // Containers that share the folder have equal process ids.
  return folder / ("etcdutl-" + std::to_string(base::random_number()) + std::string(suffix));
}

Status Spool::store(std::string_view value, Place& place) {
  place.size = static_cast<std::uint32_t>(value.size());
  if (value.empty()) return {};
  if (place.size <= place.capacity) {
    if (place.offset < file_bytes_) return write(place.offset, value);
    tail_.replace(place.offset - file_bytes_, value.size(), value);
    return {};
  }
  if (tail_.size() + value.size() > kSpoolMemoryBytes) {
    TRY(write(file_bytes_, tail_));
    file_bytes_ += tail_.size();
    tail_.clear();
  }
  place.offset = file_bytes_ + tail_.size();
  place.capacity = place.size;
  tail_.reserve(kSpoolMemoryBytes);
  tail_ += value;
  return {};
}

Result<std::string> Spool::read(const Place& place) const {
  if (place.offset >= file_bytes_) return tail_.substr(place.offset - file_bytes_, place.size);
  std::string value(place.size, '\0');
  const auto got = file_->pread(place.offset, value.data(), value.size());
  if (!got) return spool_failure(got.error());
  if (*got != value.size()) return fail(Errc::kIo, "a temporary file was truncated");
  return value;
}

Status Spool::write(std::uint64_t offset, std::string_view bytes) {
  if (!file_) {
    const auto files = base::posix_file_system();
    const std::string path = temporary_path(".values");
    auto opened = files->open(path, base::OpenMode::kCreateNew);
    if (!opened) return spool_failure(opened.error());
    TRY(files->remove(path));
    file_ = std::move(*opened);
  }
  const Status written = file_->pwrite(offset, bytes);
  return written ? written : spool_failure(written.error());
}

}  // namespace etcd::cli
