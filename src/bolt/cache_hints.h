// Hints for the system's page cache about bytes of a mapping. They do not change the bytes, and
// cannot fail in a way that matters.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <string_view>

namespace etcd::bolt {

enum class CacheHint : int {
  kWillRead = MADV_WILLNEED,  // the disk begins to read them; the caller does not wait for that
  kNotUsed = MADV_COLD,       // they leave the cache first, unless they are read again (Linux 5.4)
};

// Extends the bytes back to the start of their first page, as madvise() demands.
inline std::string_view from_page_start(std::string_view bytes, std::size_t page_size) {
  const std::size_t before = reinterpret_cast<std::uintptr_t>(bytes.data()) % page_size;
  return {bytes.data() - before, before + bytes.size()};
}

inline void give_hint(CacheHint hint, std::string_view bytes) {
  const std::string_view pages =
      from_page_start(bytes, static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)));
  (void)::madvise(const_cast<char*>(pages.data()), pages.size(), static_cast<int>(hint));
}

}  // namespace etcd::bolt
