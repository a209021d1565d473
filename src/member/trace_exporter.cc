#include "member/trace_exporter.h"

#include <random>
#include <utility>

#include "trace/otlp.h"

namespace etcd::member {

namespace {

constexpr std::chrono::nanoseconds kExportInterval = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kExportTimeout = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kLastExportTimeout = std::chrono::seconds(1);

struct ExportResponse {};
struct ExportRequest {
  using Response = ExportResponse;
  // A collector that has restarted has closed the connection, so the call must be retried.
  static constexpr client::Method kMethod{trace::kExportPath, true};

  std::string encoded;
};

// Client::call() finds these two by their arguments.
std::string encode(const ExportRequest& request) {
  return request.encoded;
}
bool decode(std::string_view, ExportResponse&) {
  return true;
}

std::uint64_t random_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device();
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
               .seed = random_seed(),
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

bool TraceExporter::send_batch(std::chrono::nanoseconds timeout) {
  const bool is_left_over = !batch_.empty();
  if (!is_left_over) batch_ = tracer_.take_batch();
  if (batch_.empty()) return false;
  const auto sent =
      collector_->call(ExportRequest{trace::encode_spans(resource_, batch_)}, {.timeout = timeout});
  if (!sent && is_stopping_) return false;  // stop() sends an interrupted batch again.
  const std::size_t count = std::exchange(batch_, {}).size();
  if (!sent) dropped_.add(static_cast<double>(count));
  if (!sent && !is_failing_)
    logger_.warn("failed to send traces", {{"address", address_}, {"error", sent.error().text()}});
  is_failing_ = !sent;
  return sent && (is_left_over || count == trace::kSpansInBatch);
}

}  // namespace etcd::member
