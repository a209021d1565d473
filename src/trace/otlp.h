// Encodes spans as OpenTelemetry's ExportTraceServiceRequest, and decodes the response. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "trace/span.h"

namespace etcd::trace {

inline constexpr std::string_view kExportPath =
    "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

// `resource` describes the process. A collector rejects a whole request for one text that is not
// UTF-8, so such texts get Go's quotes and escapes.
std::string encode_spans(const std::vector<Attribute>& resource, const std::vector<Span>& spans);

// This is the response's `partial_success`. A message without rejected spans is a warning.
struct ExportResponse {
  std::int64_t rejected_spans = 0;
  std::string message = {};
};
// Returns false for malformed bytes.
bool decode(std::string_view bytes, ExportResponse& response);

}  // namespace etcd::trace
