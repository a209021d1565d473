// TraceExporter: sends spans to an OpenTelemetry collector, over gRPC without TLS as etcd does.
//
// Owner: the server. Its thread sends every five seconds, and whenever a batch is full. While the
// collector is away, spans are dropped and counted; no request waits for it.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "client/client.h"
#include "member/settings.h"
#include "member/threads.h"
#include "member/worker_threads.h"
#include "trace/otlp.h"
#include "trace/tracer.h"

namespace etcd::member {

class TraceExporter {
 public:
  // Returns null without --enable-distributed-tracing. `logger` must outlive the exporter.
  static Result<std::unique_ptr<TraceExporter>> open(const MonitoringConfig& config,
                                                     base::Metrics& metrics, base::Logger& logger);

  trace::Tracer& tracer() { return tracer_; }
  void start();
  // Sends the spans that wait. It gives up on a collector that does not answer within a second.
  void stop();

 private:
  TraceExporter(const MonitoringConfig& config, base::Metrics& metrics, base::Logger& logger);
  // Returns whether it has sent a full batch, so that more may be waiting.
  bool send_batch(std::chrono::nanoseconds timeout);
  client::Result<trace::ExportResponse> export_with_backoff(std::chrono::nanoseconds timeout);
  void note_rejections(const trace::ExportResponse& response, std::size_t spans);

  base::Logger& logger_;
  const std::string address_;
  const base::Counter dropped_;
  std::vector<trace::Attribute> resource_;
  trace::Tracer tracer_;
  client::EventLoop loop_;
  std::unique_ptr<client::Client> collector_;
  std::vector<trace::Span> batch_;
  bool is_failing_ = false;
  bool was_partial_ = false;
  std::atomic<bool> is_stopping_ = false;
  WorkerThreads names_{"trace-names", 1, base::system_clock()};
  StageThread thread_{"trace", base::system_clock(), Share::kHalf};
};

}  // namespace etcd::member
