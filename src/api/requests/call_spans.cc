#include "api/requests/call_spans.h"

#include <array>
#include <bit>
#include <utility>

#include "api/requests/describe.h"
#include "apply/fields.h"
#include "base/proto_fields.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

using Attributes = std::vector<trace::Attribute>;

// The address tells the loops apart, which each number their own calls.
std::optional<trace::SpanContext> context_of(const trace::Tracer& tracer,
                                             const rpc::CallInfo& info) {
  return tracer.sample(
      {.number = std::rotl(std::uint64_t{std::bit_cast<std::uintptr_t>(&info)}, 32) + info.serial,
       .trace_parent = info.metadata.find("traceparent").value_or(""),
       .trace_state = info.metadata.find("tracestate").value_or("")});
}

std::string span_text(std::string_view bytes) {
  return std::string(recorded_part(bytes));
}

// OpenTelemetry spells the codes as gRPC's specification does.
std::string canonical_name(rpc::GrpcCode code) {
  if (code == rpc::GrpcCode::kOk) return "OK";
  if (code == rpc::GrpcCode::kCanceled) return "CANCELLED";
  std::string name;
  for (const char c : rpc::name_of(code)) {
    if (c <= 'Z' && !name.empty()) name += '_';
    name += c <= 'Z' ? c : static_cast<char>(c - 'a' + 'A');
  }
  return name;
}

// The other codes blame the client, so they do not make a server's span an error.
bool blames_server(rpc::GrpcCode code) {
  using Code = rpc::GrpcCode;
  return code == Code::kUnknown || code == Code::kDeadlineExceeded ||
         code == Code::kUnimplemented || code == Code::kInternal || code == Code::kUnavailable ||
         code == Code::kDataLoss;
}

Attributes range_attributes(const apply::RangeRequest& range) {
  return {{"range_begin", span_text(range.key)},
          {"range_end", span_text(range.range_end)},
          {"rev", range.revision},
          {"limit", range.limit},
          {"count_only", range.count_only}};
}

// Each "first" attribute is of the first compare or operation that has such a thing.
Attributes txn_attributes(const apply::TxnRequest& txn) {
  using Kind = apply::TxnOp::Kind;
  constexpr std::array<std::string_view, 5> kTypes = {"", "range", "put", "delete_range", "txn"};
  const apply::TxnRequest::Part& part = txn.parts[0];
  std::string_view compared;
  for (std::uint32_t i = part.compares.begin; i < part.compares.end && compared.empty(); ++i)
    compared = txn.compares[i].key;
  std::string_view key;
  std::string_view type;
  std::optional<LeaseId> lease;
  for (std::uint32_t i = part.success.begin; i < part.success.end; ++i) {
    const apply::TxnOp& op = txn.ops[i];
    if (type.empty()) type = kTypes[static_cast<std::size_t>(op.kind)];
    if (key.empty() && op.kind == Kind::kRange) key = txn.ranges[op.place].key;
    if (key.empty() && op.kind == Kind::kPut) key = txn.puts[op.place].key;
    if (key.empty() && op.kind == Kind::kDeleteRange) key = txn.deletes[op.place].key;
    if (!lease && op.kind == Kind::kPut) lease = txn.puts[op.place].lease;
  }
  return {{"compare_first_key", span_text(compared)},
          {"success_first_key", span_text(key)},
          {"success_first_type", std::string(type)},
          {"success_first_lease", lease.value_or(LeaseId(-1)).value},
          {"compare_len", std::int64_t{part.compares.size()}},
          {"success_len", std::int64_t{part.success.size()}},
          {"failure_len", std::int64_t{part.failure.size()}},
          {"read_only", txn.is_read_only()}};
}

// A request that has a type has been decoded before, so it is valid.
std::optional<trace::Span> operation_span(const FinishedRequest& finished) {
  const std::string_view bytes = finished.request;
  const auto span = [](const char* name, Attributes attributes) {
    return trace::Span{.name = name, .attributes = std::move(attributes)};
  };
  switch (finished.type) {
    case RequestType::kRange: {
      const apply::RangeRequest range = *apply::decode_range(bytes);
      Attributes attributes = range_attributes(range);
      attributes.push_back({"keys_only", range.keys_only});
      return span("range", std::move(attributes));
    }
    case RequestType::kPut: return span("put", {{"key", span_text(apply::decode_put(bytes)->key)}});
    case RequestType::kDeleteRange: {
      const apply::DeleteRangeRequest deletion = *apply::decode_delete_range(bytes);
      return span("delete_range", {{"range_begin", span_text(deletion.key)},
                                   {"range_end", span_text(deletion.range_end)}});
    }
    case RequestType::kTxn:
    case RequestType::kReadonlyTxn: return span("txn", txn_attributes(*apply::decode_txn(bytes)));
    case RequestType::kCompaction: {
      const apply::CompactionRequest compaction =
          *base::from_proto<apply::CompactionRequest>(bytes);
      return span("compact", {{"is_physical", compaction.physical}, {"rev", compaction.revision}});
    }
    case RequestType::kLeaseGrant: {
      const apply::LeaseGrantRequest grant = *base::from_proto<apply::LeaseGrantRequest>(bytes);
      const std::int64_t id =
          finished.response == nullptr ? grant.id.value : leading_number(*finished.response, 2);
      return span("lease_grant", {{"id", id}, {"ttl", grant.ttl_s}});
    }
    case RequestType::kLeaseRevoke:
      return span("lease_revoke",
                  {{"id", base::from_proto<apply::LeaseRevokeRequest>(bytes)->id.value}});
    case RequestType::kAlarm:
    case RequestType::kOther: break;
  }
  return std::nullopt;
}

// The times of the events are monotonic. etcd has the two events that mention raft.
std::vector<trace::Event> events_of(const FinishedRequest& finished) {
  const base::RequestProgress& progress = finished.progress;
  const bool reads =
      finished.type == RequestType::kRange || finished.type == RequestType::kReadonlyTxn;
  std::vector<trace::Event> events = {
      {reads ? "Wait for read barrier" : "Send raft proposal", progress.raft_ns},
      {reads ? "Wait for read thread" : "Wait for apply", progress.queued_ns},
      {"Begin work", progress.work_ns},
      {"Receive raft result", reads ? 0 : progress.work_end_ns}};
  std::erase_if(events, [](const trace::Event& event) { return event.wall_ns == 0; });
  return events;
}

}  // namespace

void trace_call(trace::Tracer& tracer, base::Clock& clock, const rpc::CallInfo& info,
                const rpc::GrpcStatus& status) {
  auto context = context_of(tracer, info);
  if (!context) return;
  const std::int64_t took_ns = clock.monotonic_ns() - info.started_ns;
  const std::int64_t now_wall_ns = clock.wall_ns();
  const std::string method = info.method->service + "/" + info.method->name;
  trace::Span span{.context = std::move(*context),
                   .name = method,
                   .kind = trace::SpanKind::kServer,
                   .start_wall_ns = now_wall_ns - took_ns,
                   .end_wall_ns = now_wall_ns,
                   .attributes = {{"rpc.method", method},
                                  {"rpc.system.name", std::string("grpc")},
                                  {"rpc.response.status_code", canonical_name(status.code)}}};
  const std::string address = info.peer == nullptr ? "" : info.peer->local_address;
  const base::HostPort place = base::split_host_port(address).value_or(base::HostPort{address, ""});
  if (!address.empty()) span.attributes.push_back({"server.address", place.host});
  if (const auto port = base::whole_number<std::int64_t>(place.port))
    span.attributes.push_back({"server.port", *port});
  if (blames_server(status.code)) span.error = span_text(status.message);
  tracer.add(std::move(span));
}

void trace_operation(trace::Tracer& tracer, base::Clock& clock, const FinishedRequest& finished) {
  const auto context = context_of(tracer, finished.info);
  if (!context) return;
  std::optional<trace::Span> span = operation_span(finished);
  if (!span) return;
  const std::int64_t to_wall_ns = clock.wall_ns() - clock.monotonic_ns();
  span->context = tracer.child_of(*context);
  span->start_wall_ns = finished.info.started_ns + to_wall_ns;
  span->end_wall_ns = finished.answered_ns + to_wall_ns;
  span->events = events_of(finished);
  for (trace::Event& event : span->events) event.wall_ns += to_wall_ns;
  tracer.add(std::move(*span));
}

std::unique_ptr<StreamSpan> StreamSpan::begin(const Context& context, const rpc::CallInfo& info,
                                              const char* name) {
  trace::Tracer* const tracer = context.options.tracer;
  if (tracer == nullptr) return nullptr;
  const auto parent = context_of(*tracer, info);
  if (!parent) return nullptr;
  std::unique_ptr<StreamSpan> open(new StreamSpan(*tracer, context.clock));
  open->span_ = {
      .context = tracer->child_of(*parent), .name = name, .start_wall_ns = context.clock.wall_ns()};
  return open;
}

std::unique_ptr<StreamSpan> StreamSpan::of_range(const Context& context, const rpc::CallInfo& info,
                                                 const apply::RangeRequest& request) {
  auto open = begin(context, info, "range_streaming");
  if (open) open->span_.attributes = range_attributes(request);
  return open;
}

std::unique_ptr<StreamSpan> StreamSpan::of_renewal(const Context& context,
                                                   const rpc::CallInfo& info, LeaseId lease) {
  auto open = begin(context, info, "lease_renew");
  if (open) open->span_.attributes = {{"id", lease.value}};
  return open;
}

std::unique_ptr<StreamSpan> StreamSpan::of_watch(const Context& context, const rpc::CallInfo& info,
                                                 const watch::WatchRequest& request) {
  auto open = begin(context, info, "watch");
  if (!open) return nullptr;
  // etcd shows a range without an end like a single key.
  const bool has_no_end = request.range_end == std::string_view("\0", 1);
  open->span_.attributes = {{"key", span_text(request.key)},
                            {"range_end", span_text(has_no_end ? "" : request.range_end)},
                            {"start_rev", request.start.value},
                            {"progress_notify", request.progress_notify},
                            {"prev_kv", request.prev_kv},
                            {"fragment", request.fragment}};
  return open;
}

StreamSpan::~StreamSpan() {
  span_.end_wall_ns = clock_.wall_ns();
  tracer_.add(std::move(span_));
}

}  // namespace etcd::api
