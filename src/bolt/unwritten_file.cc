#include "bolt/unwritten_file.h"

#include <string_view>

#include "bolt/open_file.h"

namespace etcd::bolt {

namespace {

// Whether the file is what is left of `whole` after any of its bytes were lost.
Result<bool> is_remnant_of(std::string_view whole, base::File& file) {
  std::string chunk(std::size_t{64} << 10, '\0');
  bool lacks_bytes = false;
  for (std::uint64_t offset = 0;;) {
    TRY_ASSIGN(const std::size_t got, file.pread(offset, chunk.data(), chunk.size()));
    if (got == 0) return offset > 0 && (lacks_bytes || offset < whole.size());
    for (const char byte : std::string_view(chunk).substr(0, got)) {
      const char expected = offset < whole.size() ? whole[offset] : '\0';
      if (byte != expected && byte != '\0') return false;
      lacks_bytes = lacks_bytes || byte != expected;
      ++offset;
    }
  }
}

}  // namespace

Result<bool> clear_if_unwritten(base::FileSystem& files, const std::string& path,
                                std::uint32_t page_size) {
  if (!files.exists(path)) return false;
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kReadWrite));
  TRY(file->try_lock());
  TRY_ASSIGN(const bool is_unwritten, is_remnant_of(initial_pages(page_size), *file));
  if (!is_unwritten) return false;
  TRY(file->truncate(0));
  TRY(file->sync());
  return true;
}

}  // namespace etcd::bolt
