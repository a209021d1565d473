// Hints for the system's page cache about bytes of a mapping. They do not change the bytes, and
// cannot fail in a way that matters.
#pragma once

#include <sys/mman.h>

#include <cstdint>
#include <string_view>

namespace etcd::bolt {

enum class CacheHint : int {
  kWillRead = MADV_WILLNEED,  // the disk begins to read them; the caller does not wait for that
  kNotUsed = MADV_COLD,       // they leave the cache first, unless they are read again (Linux 5.4)
};

inline void give_hint(CacheHint hint, std::string_view bytes) {
  constexpr std::uintptr_t kSystemPage = 4096;
  const std::size_t before = reinterpret_cast<std::uintptr_t>(bytes.data()) % kSystemPage;
  (void)::madvise(const_cast<char*>(bytes.data() - before), before + bytes.size(),
                  static_cast<int>(hint));
}

}  // namespace etcd::bolt
