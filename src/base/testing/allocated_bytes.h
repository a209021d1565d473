// How much memory the process has allocated and not freed: for tests of what is kept too long.
#pragma once

#include <malloc.h>

#include <cstddef>

// Exists only under a sanitizer, whose heap mallinfo2() does not see.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" __attribute__((weak)) std::size_t __sanitizer_get_current_allocated_bytes();

namespace etcd::base {

inline std::size_t allocated_bytes() {
  if (__sanitizer_get_current_allocated_bytes != nullptr)
    return __sanitizer_get_current_allocated_bytes();
  return mallinfo2().uordblks;
}

}  // namespace etcd::base
