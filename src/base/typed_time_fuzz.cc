// Any text is a time or an error.
#include "base/typed_time.h"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  (void)etcd::base::parse_typed_time({reinterpret_cast<const char*>(data), size}, {});
  return 0;
}
