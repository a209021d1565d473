// etcd_load: a gRPC load generator for KV.Put, KV.Range and leases; prints one line of JSON. See
// --help.
#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>

#include "base/clock.h"
#include "bench/load/clients.h"
#include "bench/load/process.h"
#include "bench/load/report.h"
#include "bench/load/workload.h"

namespace etcd::bench {
namespace {

std::atomic<bool> interrupted{false};  // by SIGINT: no more calls are started, and the figures so far are printed

constexpr const char* kUsage = R"(etcd_load [--name=value ...]
  --endpoint=127.0.0.1:2379  --connections=50  --streams=20 (calls in flight on each)
  --op=put | put-mixed | put-prev | txn | range | range-serializable | range-limit | range-page
       | range-all | count | lease-grant | lease-keepalive
  --keys=100000 (or leases)  --sequential=0|1  --step=1  --value-bytes=256
  --limit=500  --ttl=60 (seconds)  --seed=1
  --calls=N (stop after N)  --seconds=5 (or after this time, or at SIGINT)  --pid=N (of the server: CPU and memory)
  --rate=0 (calls a second; 0: as they are answered)  --random-times=0|1 (with a rate)
  --histogram=0|1 (also print the latencies, as pairs of microseconds and calls)
)";

struct Settings {
  Connection::Options connection{.host = "127.0.0.1", .port = 2379, .path = {}, .streams = 20, .bidirectional = false};
  int connections = 50;
  WorkloadOptions workload;
  std::int64_t calls = INT64_MAX;
  bool histogram = false;
  double seconds = 5;
  double rate = 0;
  bool random_times = false;
  int pid = 0;
};

bool parse(int argc, char** argv, Settings& settings) {
  std::map<std::string, std::string> values;
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    const auto equals = argument.find('=');
    if (argument.rfind("--", 0) != 0 || equals == std::string::npos) return false;
    values[argument.substr(2, equals - 2)] = argument.substr(equals + 1);
  }
  for (const auto& [name, value] : values) {
    const std::int64_t number = std::atoll(value.c_str());
    if (name == "endpoint") {
      const auto colon = value.rfind(':');
      if (colon == std::string::npos) return false;
      settings.connection.host = value.substr(0, colon);
      settings.connection.port = std::atoi(value.c_str() + colon + 1);
    } else if (name == "connections") settings.connections = static_cast<int>(number);
    else if (name == "streams") settings.connection.streams = static_cast<int>(number);
    else if (name == "op") settings.workload.op = value;
    else if (name == "keys") settings.workload.keys = number;
    else if (name == "sequential") settings.workload.sequential = number != 0;
    else if (name == "value-bytes") settings.workload.value_bytes = number;
    else if (name == "step")
      settings.workload.step = number;
    else if (name == "limit") settings.workload.limit = number;
    else if (name == "ttl") settings.workload.ttl_s = number;
    else if (name == "seed") settings.workload.seed = static_cast<std::uint64_t>(number);
    else if (name == "calls") settings.calls = number;
    else if (name == "histogram") settings.histogram = number != 0;
    else if (name == "seconds") settings.seconds = std::atof(value.c_str());
    else if (name == "rate") settings.rate = std::atof(value.c_str());
    else if (name == "random-times")
      settings.random_times = number != 0;
    else if (name == "pid") settings.pid = static_cast<int>(number);
    else return false;
  }
  return settings.connections > 0 && settings.connection.streams > 0 && settings.workload.keys > 0;
}

// Hands out the workload's requests up to the limit of calls and time, and gathers the outcomes.
class Run : public CallSource {
 public:
  Run(Workload& workload, const Settings& settings, std::int64_t end_ns)
      : workload_(workload), left_(settings.calls), end_ns_(end_ns) {}

  bool next(std::string& request, std::uint64_t&) override {
    if (left_ <= 0 || interrupted.load(std::memory_order_relaxed) || base::system_clock().monotonic_ns() >= end_ns_) return false;
    --left_;
    workload_.next(request);
    return true;
  }
  void ended(const Ended& call) override {
    report.latencies.add(call.latency_ns);
    report.errors += call.status != 0;
    report.response_bytes += static_cast<std::int64_t>(call.bytes);
  }

  Report report;

 private:
  Workload& workload_;
  std::int64_t left_;
  std::int64_t end_ns_;
};

Status drive(const Settings& settings, Run& run) {
  ClientsOptions options{.connection = settings.connection,
                         .connections = settings.connections,
                         .rate = settings.rate};
  if (settings.random_times && settings.rate > 0)
    options.random_times.emplace(settings.workload.seed);
  const int wait_ms = settings.rate > 0 ? 1 : settings.pid != 0 ? 3 : 100;
  TRY_ASSIGN(Clients clients, Clients::open(options, run));
  std::int64_t sampled_ns = 0;
  while (!clients.is_done()) {
    TRY(clients.step(wait_ms));
    const std::int64_t now_ns = base::system_clock().monotonic_ns();
    if (settings.pid != 0 && now_ns - sampled_ns > 3'000'000) {
      sampled_ns = now_ns;
      run.report.peak_anonymous_kib = std::max(run.report.peak_anonymous_kib, anonymous_kib(settings.pid));
    }
  }
  return {};
}

int main(int argc, char** argv) {
  Settings settings;
  if (!parse(argc, argv, settings)) {
    std::cerr << kUsage;
    return 2;
  }
  auto workload = Workload::make(settings.workload);
  if (!workload) {
    std::cerr << workload.error().detail << '\n';
    return 2;
  }
  settings.connection.path = workload->path();
  settings.connection.bidirectional = workload->is_bidirectional();
  base::Clock& clock = base::system_clock();
  const std::int64_t start_ns = clock.monotonic_ns();
  Run run(*workload, settings, start_ns + static_cast<std::int64_t>(settings.seconds * 1e9));
  std::signal(SIGINT, [](int) { interrupted.store(true); });
  const ProcessUsage before = process_usage(settings.pid);
  const Status status = drive(settings, run);
  const ProcessUsage after = process_usage(settings.pid);
  run.report.seconds = static_cast<double>(clock.monotonic_ns() - start_ns) / 1e9;
  run.report.server_cpu_us = static_cast<double>(after.cpu_us - before.cpu_us);
  run.report.rss_kib = after.rss_kib;
  run.report.private_dirty_kib = after.private_dirty_kib;
  std::cout << to_json(run.report, settings.histogram) << '\n';
  if (!status) std::cerr << status.error().detail << '\n';
  return status && run.report.errors == 0 ? 0 : 1;
}

}  // namespace
}  // namespace etcd::bench

int main(int argc, char** argv) { return etcd::bench::main(argc, argv); }
