// Hints for the system's page cache about bytes of a mapping. They do not change the bytes, and
// cannot fail in a way that matters.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "base/optional_calls.h"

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

// Returns false if a read of the bytes would wait for the disk, and true if that is unknown.
inline bool is_cached(std::string_view bytes) {
  if (bytes.empty() || !base::may_call(base::OptionalCall::kMincore)) return true;
  const auto page_size = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  const std::string_view pages = from_page_start(bytes, page_size);
  std::array<unsigned char, 64> states{};
  for (std::size_t at = 0; at < pages.size(); at += states.size() * page_size) {
    const std::string_view part = pages.substr(at, states.size() * page_size);
    states.fill(1);
    if (::mincore(const_cast<char*>(part.data()), part.size(), states.data()) != 0) return true;
    if (std::ranges::any_of(states, [](unsigned char state) { return (state & 1) == 0; }))
      return false;
  }
  return true;
}

}  // namespace etcd::bolt
