#include "api/request_stats.h"

#include <algorithm>
#include <array>

#include "apply/request.h"
#include "apply/request_text.h"
#include "base/go_text.h"
#include "base/wire.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

// What the line says of request and response; -1 where etcd has no figures for a method.
struct Figures {
  std::int64_t request_count = -1;
  std::int64_t request_size = -1;
  std::int64_t response_count = -1;
  std::int64_t response_size = -1;
  std::string content;
};

// Returns what a DeleteRange has deleted, or whether a Txn has succeeded; 0 without a response.
std::int64_t second_field_of(const base::Rope* response) {
  return response == nullptr ? 0 : leading_number(*response, 2);
}

std::size_t op_size(const apply::TxnRequest& request, const apply::TxnOp& op) {
  switch (op.kind) {
    case apply::TxnOp::Kind::kRange: return request.ranges[op.place].key.size() + request.ranges[op.place].range_end.size();
    case apply::TxnOp::Kind::kPut: return request.puts[op.place].key.size() + request.puts[op.place].value.size();
    case apply::TxnOp::Kind::kDeleteRange: return request.deletes[op.place].key.size() + request.deletes[op.place].range_end.size();
    case apply::TxnOp::Kind::kTxn:
    case apply::TxnOp::Kind::kNone: break;
  }
  return 0;
}

// Count and size of the operations of the branch that was taken.
void add_txn_request(const apply::TxnRequest& request, bool succeeded, Figures& figures) {
  const apply::TxnRequest::Part& part = request.parts[0];
  const apply::TxnRequest::Slice& taken = succeeded ? part.success : part.failure;
  figures.request_count = taken.size();
  figures.request_size = 0;
  for (std::uint32_t i = taken.begin; i < taken.end; ++i) {
    figures.request_size += static_cast<std::int64_t>(op_size(request, request.ops[i]));
  }
}

template <typename Request>
void add_content(const Result<Request>& request, Figures& figures) {
  if (request) figures.content = describe(*request);
}

bool has_figures(RequestType type) {
  switch (type) {
    case RequestType::kRange:
    case RequestType::kPut:
    case RequestType::kDeleteRange:
    case RequestType::kTxn:
    case RequestType::kReadonlyTxn: return true;
    default: return false;
  }
}

Figures figures_of(RequestType type, std::string_view request, const base::Rope* response, std::int64_t count) {
  Figures figures;
  if (!has_figures(type)) return figures;
  figures.request_count = 0;
  figures.request_size = static_cast<std::int64_t>(request.size());
  figures.response_count = 0;
  figures.response_size = response == nullptr ? 0 : static_cast<std::int64_t>(response->size());
  switch (type) {
    case RequestType::kRange:
      figures.response_count = std::max<std::int64_t>(count, 0);
      add_content(apply::decode_range(request), figures);
      break;
    case RequestType::kPut:
      figures.request_count = 1;
      add_content(apply::decode_put(request), figures);
      break;
    case RequestType::kDeleteRange:
      figures.response_count = second_field_of(response);
      add_content(apply::decode_delete_range(request), figures);
      break;
    default:
      if (const auto txn = apply::decode_txn(request)) {
        const bool succeeded = (count >= 0 ? count : second_field_of(response)) != 0;
        if (response != nullptr) add_txn_request(*txn, succeeded, figures);
        figures.content = describe(*txn);
      }
      break;
  }
  return figures;
}

std::string full_method(const rpc::CallInfo& info) {
  return info.method == nullptr ? "" : "/" + info.method->service + "/" + info.method->name;
}

}  // namespace

std::int64_t leading_number(const base::Rope& response, std::uint32_t field) {
  constexpr std::size_t kHeadBytes = 96;  // The largest header takes 46.
  std::string head;
  for (const base::SharedBytes& piece : response.sealed()) {
    if (head.size() == kHeadBytes) break;
    head += piece.view().substr(0, kHeadBytes - head.size());
  }
  head += response.tail().substr(0, kHeadBytes - head.size());
  base::WireReader reader(head);
  while (const auto next = reader.next()) {
    if (next->number == field) return next->as_int64();
  }
  return 0;
}

std::string_view name_of(RequestType type) {
  constexpr std::array<std::string_view, kRequestTypes> kNames = {"Range",      "Put",        "DeleteRange", "Txn",   "ReadonlyTxn",
                                                                  "Compaction", "LeaseGrant", "LeaseRevoke", "Alarm", ""};
  return kNames[static_cast<std::size_t>(type)];
}

RequestStats::RequestStats(std::int64_t warn_after_ns, base::Clock& clock, base::Logger& logger)
    : warn_after_ns_(warn_after_ns), logs_all_(logger.enabled(base::LogLevel::kDebug)), clock_(clock), logger_(logger) {}

Phases FinishedRequest::phases() const {
  base::RequestProgress reached = progress;
  // A request of a known type notes its own work. If it has not, it was still waiting for its turn.
  if (type != RequestType::kOther) reached.handled_ns = 0;
  return phases_of(reached, {info.started_ns, answered_ns});
}

void RequestStats::log(const FinishedRequest& finished) const {
  const Figures figures = figures_of(finished.type, finished.request, finished.response, finished.count);
  const rpc::CallInfo& info = finished.info;
  const std::int64_t took_ns = finished.took_ns();
  const Phases phases = finished.phases();
  const base::Logger::Fields fields = {
      {"start time", base::log_time(clock_.wall_ns() - took_ns)},
      {"time spent", base::format_duration(base::Duration(took_ns))},
      {"remote", info.peer ? info.peer->address : "No remote client info."},
      {"response type", full_method(info)},
      {"request count", figures.request_count},
      {"request size", figures.request_size},
      {"response count", figures.response_count},
      {"response size", figures.response_size},
      {"request content", figures.content},
      {"turn", base::format_duration(phases.turn)},
      {"raft", base::format_duration(phases.raft)},
      {"queue", base::format_duration(phases.queue)},
      {"work", base::format_duration(phases.work)}};
  logs_all_ ? logger_.debug("request stats", fields) : logger_.warn("request stats", fields);
}

}  // namespace etcd::api
