// Any text is a time or an error.
#include "text/typed_time.h"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  (void)etcd::text::parse_typed_time({reinterpret_cast<const char*>(data), size}, {});
  return 0;
}
