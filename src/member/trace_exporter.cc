#include "member/trace_exporter.h"

#include <algorithm>
#include <utility>

#include "base/random_number.h"

namespace etcd::member {

namespace {

constexpr std::chrono::nanoseconds kExportInterval = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kExportTimeout = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kLastExportTimeout = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kFirstExportBackoff = std::chrono::milliseconds(200);

struct ExportRequest {
  using Response = trace::ExportResponse;
  // The client's own retries would come every 25 ms.
  static constexpr client::Method kMethod{trace::kExportPath, false};

  std::string encoded;
};

// Client::call() finds this by its argument.
std::string encode(const ExportRequest& request) {
  return request.encoded;
}

// These are the codes that OTLP calls retryable, except for those of this side's own making.
bool is_retryable(client::Code code) {
  using enum client::Code;
  return code == kUnavailable || code == kAborted || code == kOutOfRange || code == kDataLoss;
}

}  // namespace

Result<std::unique_ptr<TraceExporter>> TraceExporter::open(const MonitoringConfig& config,
                                                           base::Metrics& metrics,
                                                           base::Logger& logger) {
  if (!config.enable_distributed_tracing) return nullptr;
  std::unique_ptr<TraceExporter> exporter(new TraceExporter(config, metrics, logger));
  auto collector = client::Client::open(
      exporter->loop_,
      {.endpoints = {config.tracing_address},
       .run_apart = [&names = exporter->names_](auto job) { names.push(std::move(job)); }});
  if (!collector)
    return fail(Errc::kInvalid, "--distributed-tracing-address: " + collector.error().message);
  exporter->collector_ = std::move(*collector);
  logger.info("distributed tracing setup enabled");
  return exporter;
}

TraceExporter::TraceExporter(const MonitoringConfig& config, base::Metrics& metrics,
                             base::Logger& logger)
    : logger_(logger),
      address_(config.tracing_address),
      dropped_(metrics.counter("etcdpp_trace_spans_dropped_total",
                               "Spans that were dropped, because the collector was slow or away.")),
      resource_{{"service.name", config.tracing_service_name}},
      tracer_({.samples_per_million = config.tracing_sampling_rate_per_million,
               .seed = base::random_number(),
               .dropped = dropped_,
               .on_full_batch = [this] { thread_.wakeup().notify(); }}) {
  if (!config.tracing_instance_id.empty())
    resource_.push_back({"service.instance.id", config.tracing_instance_id});
}

void TraceExporter::start() {
  thread_.add([this](std::int64_t now_ns) {
    const bool has_more = !is_stopping_ && send_batch(kExportTimeout);
    return has_more ? now_ns : now_ns + kExportInterval.count();
  });
  names_.start();
  thread_.start();
}

void TraceExporter::stop() {
  is_stopping_ = true;
  loop_.interrupt();
  thread_.stop();
  // This consumes the interruption if no call was under way.
  (void)loop_.run_for(std::chrono::milliseconds(1));
  while (send_batch(kLastExportTimeout)) {
  }
}

// The pauses double, and vary so that the members of a cluster do not retry together.
client::Result<trace::ExportResponse> TraceExporter::export_with_backoff(
    std::chrono::nanoseconds timeout) {
  const ExportRequest request{trace::encode_spans(resource_, batch_)};
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (auto backoff = kFirstExportBackoff;; backoff *= 2) {
    auto sent = collector_->call(request, {.timeout = timeout});
    if (sent || !is_retryable(sent.error().code)) return sent;
    const auto pause = backoff * static_cast<std::int64_t>(75 + base::random_number() % 51) / 100;
    timeout = deadline - std::chrono::steady_clock::now() - pause;
    if (timeout.count() <= 0 || !loop_.run_for(pause)) return sent;
  }
}

// OTLP forbids sending rejected spans again.
void TraceExporter::note_rejections(const trace::ExportResponse& response, std::size_t spans) {
  const auto rejected =
      std::clamp<std::int64_t>(response.rejected_spans, 0, static_cast<std::int64_t>(spans));
  dropped_.add(static_cast<double>(rejected));
  const bool is_partial = rejected > 0 || !response.message.empty();
  if (is_partial && !was_partial_) {
    logger_.warn(
        "the collector accepted traces only in part",
        {{"address", address_}, {"rejected-spans", rejected}, {"error", response.message}});
  }
  was_partial_ = is_partial;
}

bool TraceExporter::send_batch(std::chrono::nanoseconds timeout) {
  const bool is_left_over = !batch_.empty();
  if (!is_left_over) batch_ = tracer_.take_batch();
  if (batch_.empty()) return false;
  const auto sent = export_with_backoff(timeout);
  if (!sent && is_stopping_) return false;  // stop() sends an interrupted batch again.
  const std::size_t count = std::exchange(batch_, {}).size();
  if (!sent) dropped_.add(static_cast<double>(count));
  if (!sent && !is_failing_)
    logger_.warn("failed to send traces", {{"address", address_}, {"error", sent.error().text()}});
  is_failing_ = !sent;
  if (sent) note_rejections(*sent, count);
  return sent && (is_left_over || count == trace::kSpansInBatch);
}

}  // namespace etcd::member
