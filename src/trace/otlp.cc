#include "trace/otlp.h"

#include "base/go_text.h"
#include "base/overloaded.h"
#include "base/wire_fields.h"

// The field numbers are those of opentelemetry/proto/trace/v1/trace.proto and common.proto.
namespace etcd::trace {

namespace {

using base::WireWriter;

std::string as_utf8(std::string_view text) {
  return base::is_utf8(text) ? std::string(text) : base::go_quote(text);
}

std::string id_bytes(std::uint64_t id) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(id >> shift);
  return bytes;
}

void append_time(std::string& out, std::uint32_t field, std::int64_t wall_ns) {
  base::put_varint(out, field << 3 | static_cast<std::uint32_t>(base::WireType::kFixed64));
  for (int shift = 0; shift < 64; shift += 8) out += static_cast<char>(wall_ns >> shift);
}

std::string encode_attribute(const Attribute& attribute) {
  std::string value;
  std::visit(
      base::Overloaded{[&](const std::string& text) { WireWriter(value).bytes(1, as_utf8(text)); },
                       [&](bool flag) { WireWriter(value).varint(2, flag ? 1 : 0); },
                       [&](std::int64_t number) { WireWriter(value).int64(3, number); }},
      attribute.value);
  std::string out;
  WireWriter(out).bytes(1, attribute.name);
  WireWriter(out).bytes(2, value);
  return out;
}

std::string encode_event(const Event& event) {
  std::string out;
  append_time(out, 1, event.wall_ns);
  WireWriter(out).bytes(2, event.name);
  return out;
}

std::string encode_error(std::string_view message) {
  constexpr std::uint64_t kStatusError = 2;
  std::string out;
  WireWriter(out).bytes_if(2, as_utf8(message));
  WireWriter(out).varint(3, kStatusError);
  return out;
}

std::string encode_span(const Span& span) {
  std::string out;
  WireWriter writer(out);
  writer.bytes(1, id_bytes(span.context.trace.high) + id_bytes(span.context.trace.low));
  writer.bytes(2, id_bytes(span.context.id));
  writer.bytes_if(3, span.context.state);
  if (span.context.parent != 0) writer.bytes(4, id_bytes(span.context.parent));
  writer.bytes(5, span.name);
  writer.varint(6, static_cast<std::uint64_t>(span.kind));
  append_time(out, 7, span.start_wall_ns);
  append_time(out, 8, span.end_wall_ns);
  for (const Attribute& attribute : span.attributes) writer.bytes(9, encode_attribute(attribute));
  for (const Event& event : span.events) writer.bytes(11, encode_event(event));
  if (span.error) writer.bytes(15, encode_error(*span.error));
  return out;
}

// Queries and dashboards that were made for Go's etcd select spans by the names of these scopes.
std::string encode_scope(SpanKind kind, const std::vector<Span>& spans) {
  std::string scope;
  WireWriter(scope).bytes(
      1, kind == SpanKind::kServer
             ? "go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
             : "go.etcd.io/etcd");
  std::string out;
  WireWriter(out).bytes(1, scope);
  for (const Span& span : spans) {
    if (span.kind == kind) WireWriter(out).bytes(2, encode_span(span));
  }
  return out;
}

}  // namespace

std::string encode_spans(const std::vector<Attribute>& resource, const std::vector<Span>& spans) {
  std::string attributes;
  for (const Attribute& attribute : resource)
    WireWriter(attributes).bytes(1, encode_attribute(attribute));
  std::string resource_spans;
  WireWriter(resource_spans).bytes(1, attributes);
  for (const SpanKind kind : {SpanKind::kServer, SpanKind::kInternal})
    WireWriter(resource_spans).bytes(2, encode_scope(kind, spans));
  std::string request;
  WireWriter(request).bytes(1, resource_spans);
  return request;
}

bool decode(std::string_view bytes, ExportResponse& response) {
  std::string_view partial;
  std::string_view message;
  const Status outer = base::read_message("response", bytes, [&](const base::WireField& field) {
    if (field.number == 1) base::set(partial, field);
  });
  const Status inner = base::read_message("response", partial, [&](const base::WireField& field) {
    if (field.number == 1) base::set(response.rejected_spans, field);
    if (field.number == 2) base::set(message, field);
  });
  response.message = message;
  return outer && inner;
}

}  // namespace etcd::trace
