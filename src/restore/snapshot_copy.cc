#include "restore/snapshot_copy.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string_view>
#include <utility>

#include "base/parallel_sha256.h"
#include "base/sha256.h"
#include "base/steady_write_back.h"
#include "bolt/foreign_file.h"

namespace etcd::restore {

namespace {

constexpr std::uint64_t kDigestBytes = 32;
constexpr std::uint64_t kSectorBytes = 512;  // every page size is a multiple of it
constexpr std::size_t kCopyBytes = 1 << 20;
constexpr std::uint64_t kForgetBytes = 16 * kCopyBytes;

bool has_digest(std::uint64_t file_size) {
  return file_size % kSectorBytes == kDigestBytes;
}

// Formats bytes like Go's %v: "[242 111 7]".
std::string numbers(std::string_view bytes) {
  std::string text = "[";
  for (const char byte : bytes) text += std::to_string(static_cast<unsigned char>(byte)) + ' ';
  text.back() = ']';
  return text;
}

// Reads into the memory of `spare`.
Result<std::string> read_exactly(base::File& file, std::uint64_t offset, std::size_t size,
                                 std::string spare = {}) {
  spare.resize(size);
  TRY_ASSIGN(const std::size_t got, file.pread(offset, spare.data(), size));
  if (got < size)
    return fail(Errc::kCorrupt,
                "read " + file.path() + ": the file became shorter while it was read");
  return spare;
}

// Copies the first `size` bytes. `digest` also takes them, unless it is null. One part is read,
// one written and one hashed at the same time.
//
// The copy takes the place of the original in the page cache: the server will read only the copy.
// So a restore takes less memory from other programs, and a virtual machine need not fetch as much
// from its host, which can take longer than all the rest.
Status copy_bytes(base::File& from, base::File& to, std::uint64_t size,
                  base::ParallelSha256* digest, const Progress& progress) {
  const auto begin_reading = [&](std::uint64_t offset, std::string spare) {
    const std::size_t count = std::min<std::uint64_t>(size - offset, kCopyBytes);
    return std::async(read_exactly, std::ref(from), offset, count, std::move(spare));
  };
  base::SteadyWriteBack write_back(to, base::SteadyWriteBack::Cache::kKeep);
  std::future<Result<std::string>> next = begin_reading(0, {});
  std::string spare;
  for (std::uint64_t offset = 0; next.valid();) {
    TRY(progress(offset, size));
    TRY_ASSIGN(std::string bytes, next.get());
    const std::uint64_t end = offset + bytes.size();
    if (end < size) next = begin_reading(end, std::move(spare));
    TRY(to.pwrite(offset, bytes));
    spare = digest != nullptr ? digest->update(std::move(bytes)) : std::move(bytes);
    offset = end;
    if (offset % kForgetBytes == 0) from.forget_cached(offset);
    TRY(write_back.note(offset));
  }
  return write_back.finish();
}

Status check_is_not_foreign(base::File& file) {
  TRY_ASSIGN(const std::string cause, bolt::describe_foreign_file(file));
  return cause.empty() ? Status() : fail(Errc::kInvalid, file.path() + ": " + cause);
}

Status compare_digest(base::File& file, std::uint64_t db_size, const std::string& found) {
  TRY_ASSIGN(const std::string expected, read_exactly(file, db_size, kDigestBytes));
  if (found == expected) return {};
  return fail(Errc::kInvalid, "expected sha256 " + numbers(expected) + ", got " + numbers(found));
}

}  // namespace

Status copy_db(base::FileSystem& files, const SnapshotCopy& copy, const Progress& progress) {
  TRY_ASSIGN(const auto from, files.open(copy.from, base::OpenMode::kRead));
  TRY(check_is_not_foreign(*from));
  TRY_ASSIGN(const std::uint64_t file_size, from->size());
  const bool is_digest_there = has_digest(file_size);
  if (!is_digest_there && copy.check_digest) {
    return fail(Errc::kInvalid, "snapshot missing hash but --skip-hash-check=false");
  }
  const std::uint64_t db_size = file_size - (is_digest_there ? kDigestBytes : 0);
  TRY_ASSIGN(const auto to, files.open(copy.to, base::OpenMode::kCreateNew));
  base::ParallelSha256 digest;
  TRY(copy_bytes(*from, *to, db_size, copy.check_digest ? &digest : nullptr, progress));
  if (copy.check_digest) TRY(compare_digest(*from, db_size, digest.finish()));
  return to->sync();
}

Status check_snapshot_digest(base::FileSystem& files, const std::string& path,
                             const Progress& progress) {
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kRead));
  TRY(check_is_not_foreign(*file));
  TRY_ASSIGN(const std::uint64_t file_size, file->size());
  if (file_size % kSectorBytes == 0) return {};
  if (!has_digest(file_size)) {
    return fail(Errc::kInvalid, "snapshot missing hash: a file of " + std::to_string(file_size) +
                                    " bytes is truncated, or has bytes appended");
  }
  const std::uint64_t db_size = file_size - kDigestBytes;
  base::ParallelSha256 digest;
  std::string spare;
  for (std::uint64_t offset = 0; offset < db_size; offset += kCopyBytes) {
    TRY(progress(offset, db_size));
    const std::size_t count = std::min<std::uint64_t>(db_size - offset, kCopyBytes);
    TRY_ASSIGN(std::string bytes, read_exactly(*file, offset, count, std::move(spare)));
    spare = digest.update(std::move(bytes));
  }
  return compare_digest(*file, db_size, digest.finish());
}

Result<std::string> snapshot_fingerprint(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kRead));
  TRY(check_is_not_foreign(*file));
  TRY_ASSIGN(const std::uint64_t size, file->size());
  const std::size_t count = std::min<std::uint64_t>(size, kCopyBytes);
  TRY_ASSIGN(const std::string beginning, read_exactly(*file, 0, count));
  TRY_ASSIGN(const std::string end, read_exactly(*file, size - count, count));
  return base::sha256(beginning + end);
}

}  // namespace etcd::restore
