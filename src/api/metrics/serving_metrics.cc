#include "api/metrics/serving_metrics.h"

#include <string>
#include <utility>

#include "rpc/status.h"

namespace etcd::api {

ServingMetrics::ServingMetrics(base::Metrics& metrics, std::vector<double> handling_buckets)
    : metrics_(metrics), handling_buckets_(std::move(handling_buckets)) {
  add_process_series();
}

void ServingMetrics::observe(const rpc::Server& server) {
  const std::size_t methods = sample_->servers.emplace_back(server.counters()).methods.size();
  for (std::size_t method = 0; method < methods; ++method)
    add_method_series(servers_.size(), method);
  servers_.push_back(&server);
}

const ServingMetrics::Sample& ServingMetrics::update() {
  sample_->process = read_process_stats();
  for (std::size_t i = 0; i < servers_.size(); ++i) sample_->servers[i] = servers_[i]->counters();
  return *sample_;
}

void ServingMetrics::add_process_series() {
  using Field = double ProcessStats::*;
  const auto reader = [this](Field field) {
    return [sample = sample_, field] { return sample->process.*field; };
  };
  const auto gauge = [&](const char* name, const char* help, Field field) {
    metrics_.gauge_function(name, help, reader(field));
  };
  const auto counter = [&](const char* name, const char* help, Field field) {
    metrics_.counter_function(name, help, reader(field));
  };
  gauge("os_fd_limit", "The file descriptor limit.", &ProcessStats::descriptor_limit);
  gauge("os_fd_used", "The number of used file descriptors.", &ProcessStats::open_descriptors);
  counter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.",
          &ProcessStats::cpu_seconds);
  gauge("process_max_fds", "Maximum number of open file descriptors.",
        &ProcessStats::descriptor_limit);
  gauge("process_open_fds", "Number of open file descriptors.", &ProcessStats::open_descriptors);
  counter("process_network_receive_bytes_total",
          "Number of bytes received by the process over the network.",
          &ProcessStats::received_bytes);
  counter("process_network_transmit_bytes_total",
          "Number of bytes sent by the process over the network.", &ProcessStats::sent_bytes);
  gauge("process_resident_memory_bytes", "Resident memory size in bytes.",
        &ProcessStats::resident_bytes);
  gauge("process_start_time_seconds", "Start time of the process since unix epoch in seconds.",
        &ProcessStats::start_unix_seconds);
  gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.",
        &ProcessStats::virtual_bytes);
  gauge("process_virtual_memory_max_bytes", "Maximum amount of virtual memory available in bytes.",
        &ProcessStats::virtual_limit_bytes);
}

void ServingMetrics::add_method_series(std::size_t server, std::size_t method) {
  const rpc::Method& described = *sample_->servers[server].methods[method].method;
  const base::Metrics::Labels labels = {{"grpc_method", described.name},
                                        {"grpc_service", described.service},
                                        {"grpc_type", std::string(described.kind())}};
  const auto add = [&](const char* name, const char* help, auto read,
                       const base::Metrics::Labels& with) {
    metrics_.counter_function(
        name, help,
        [sample = sample_, server, method, read] {
          return static_cast<double>(read(sample->servers[server].methods[method]));
        },
        with);
  };
  add(
      "grpc_server_started_total", "Total number of RPCs started on the server.",
      [](const rpc::MethodCounters& counters) { return counters.started; }, labels);
  add(
      "grpc_server_msg_received_total",
      "Total number of RPC stream messages received on the server.",
      [](const rpc::MethodCounters& counters) { return counters.messages_received; }, labels);
  add(
      "grpc_server_msg_sent_total", "Total number of gRPC stream messages sent by the server.",
      [](const rpc::MethodCounters& counters) { return counters.messages_sent; }, labels);
  if (!handling_buckets_.empty()) {
    metrics_.histogram_function(
        "grpc_server_handling_seconds",
        "Histogram of response latency (seconds) of gRPC that had been application-level handled "
        "by the server.",
        handling_buckets_,
        [sample = sample_, server, method] {
          const rpc::MethodCounters& counters = sample->servers[server].methods[method];
          return base::HistogramSample{counters.handling, counters.handling_seconds};
        },
        labels);
  }
  for (std::size_t code = 0; code < rpc::kGrpcCodes; ++code) {
    base::Metrics::Labels with_code = labels;
    with_code.emplace_back("grpc_code", std::string(name_of(static_cast<rpc::GrpcCode>(code))));
    add(
        "grpc_server_handled_total",
        "Total number of RPCs completed on the server, regardless of success or failure.",
        [code](const rpc::MethodCounters& counters) { return counters.handled[code]; }, with_code);
  }
}

}  // namespace etcd::api
