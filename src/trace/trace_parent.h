// Reads the header `traceparent` of W3C Trace Context. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "trace/span.h"

namespace etcd::trace {

struct TraceParent {
  TraceId trace;
  std::uint64_t span = 0;
  bool is_sampled = false;
};

// Reads "00-TRACE-SPAN-FLAGS". Returns nothing if the text is not valid.
std::optional<TraceParent> parse_trace_parent(std::string_view text);

}  // namespace etcd::trace
