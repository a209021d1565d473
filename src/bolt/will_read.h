// will_read(): the system begins to read bytes of a mapping from the disk.
#pragma once

#include <sys/mman.h>

#include <cstdint>
#include <string_view>

namespace etcd::bolt {

// Does not wait for the bytes. This is a hint, and cannot fail in a way that matters.
inline void will_read(std::string_view bytes) {
  constexpr std::uintptr_t kSystemPage = 4096;
  const std::size_t before = reinterpret_cast<std::uintptr_t>(bytes.data()) % kSystemPage;
  (void)::madvise(const_cast<char*>(bytes.data() - before), before + bytes.size(), MADV_WILLNEED);
}

}  // namespace etcd::bolt
