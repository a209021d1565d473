// Any client can send a `traceparent`.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "trace/trace_parent.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto parent = etcd::trace::parse_trace_parent({reinterpret_cast<const char*>(data), size});
  CHECK(!parent || parent->span != 0);
  return 0;
}
