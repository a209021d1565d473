// Span: one operation of a trace, as OpenTelemetry defines it. These are plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace etcd::trace {

struct TraceId {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend bool operator==(const TraceId&, const TraceId&) = default;
};

// A span's place in its trace.
struct SpanContext {
  TraceId trace = {};
  std::uint64_t id = 0;
  std::uint64_t parent = 0;  // It is 0 for the root of a trace.
  std::string state = {};    // It is the caller's `tracestate`.
};

// Names of attributes and events must be literals. A text may contain any bytes.
struct Attribute {
  std::string_view name;
  std::variant<std::string, std::int64_t, bool> value;
};

struct Event {
  std::string_view name;
  std::int64_t wall_ns = 0;
};

// The numbers are those of OTLP.
enum class SpanKind : std::uint8_t { kInternal = 1, kServer = 2 };

struct Span {
  SpanContext context = {};
  std::string name = {};
  SpanKind kind = SpanKind::kInternal;
  std::int64_t start_wall_ns = 0;
  std::int64_t end_wall_ns = 0;
  std::vector<Attribute> attributes = {};
  std::vector<Event> events = {};
  std::optional<std::string> error = {};
};

}  // namespace etcd::trace
