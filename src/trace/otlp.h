// Encodes spans as OpenTelemetry's ExportTraceServiceRequest. Pure.
#pragma once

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

}  // namespace etcd::trace
