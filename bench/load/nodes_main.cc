// etcd_nodes_load: the traffic of a large Kubernetes cluster: every node has a Node, a Lease that
// its kubelet renews, and a Pod. Prints a line of JSON for each phase. See --help.
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/whole_number.h"
#include "bench/load/clients.h"
#include "bench/load/flags.h"
#include "bench/load/object_writes.h"
#include "bench/load/process.h"
#include "bench/load/watch_connection.h"

namespace etcd::bench {
namespace {

constexpr const char* kUsage = R"(etcd_nodes_load [--name=value ...]
  --endpoint=127.0.0.1:2379  --connections=20  --streams=50 (calls in flight on each)
  --nodes=10000  --node-bytes=2000  --pod-bytes=2000 (about; a Lease has 500)
  --rate=0[,N...] (renewals a second, a phase for each; 0: as they are answered)
  --seconds=10 (of each such phase)
  --watch=1 (all prefixes, as the API server does)  --compact=300 (seconds between two compactions)
  --pid=N[,N...] (of the server: CPU and memory; of other members: CPU)
The objects are created first; those that exist stay.
)";

struct Settings {
  std::string host = "127.0.0.1";
  int port = 2379;
  std::int64_t connections = 20;
  std::int64_t streams = 50;
  std::int64_t nodes = 10000;
  std::int64_t node_bytes = 2000;
  std::int64_t pod_bytes = 2000;
  std::int64_t seconds = 10;
  std::vector<int> rates = {0};
  std::int64_t watch = 1;
  std::int64_t compact = 300;
  std::vector<int> pids;
};

bool read_numbers(const std::string& list, std::vector<int>& numbers) {
  numbers.clear();
  std::istringstream words(list);
  for (std::string word; std::getline(words, word, ',');) {
    const auto number = base::whole_number<int>(word);
    if (!number) return false;
    numbers.push_back(*number);
  }
  return true;
}

bool parse(int argc, char** argv, Settings& settings) {
  const auto read_list = [&](const std::string& name, const std::string& value) {
    if (name == "pid") return read_numbers(value, settings.pids);
    return name == "rate" && read_numbers(value, settings.rates);
  };
  const bool are_read = read_flags(argc, argv,
                                   {.host = settings.host,
                                    .port = settings.port,
                                    .numbers = {{"connections", &settings.connections},
                                                {"streams", &settings.streams},
                                                {"nodes", &settings.nodes},
                                                {"node-bytes", &settings.node_bytes},
                                                {"pod-bytes", &settings.pod_bytes},
                                                {"seconds", &settings.seconds},
                                                {"watch", &settings.watch},
                                                {"compact", &settings.compact}},
                                    .other = read_list});
  return are_read && settings.connections > 0 && settings.streams > 0 && settings.nodes > 0 &&
         settings.node_bytes >= 0 && settings.pod_bytes >= 0 && settings.compact > 0;
}

// Compacts as the API server does: up to the revision that was the newest one a pause ago.
class Compactor : public CallSource {
 public:
  explicit Compactor(std::int64_t pause_s) : pause_ns_(pause_s * 1'000'000'000) {}

  bool is_due(std::int64_t now_ns, std::int64_t revision) {
    if (due_ns_ != 0 && now_ns < due_ns_) return false;
    const bool is_first = due_ns_ == 0;
    due_ns_ = now_ns + pause_ns_;
    compacted_ = newest_;
    newest_ = revision;
    return !is_first;
  }
  bool next(std::string& request, std::uint64_t&) override {
    request.clear();
    base::WireWriter(request).int64(1, compacted_);
    return true;
  }
  void ended(const Ended& call) override { call.status == 0 ? ++done : ++failed; }

  std::int64_t done = 0;
  std::int64_t failed = 0;

 private:
  std::int64_t pause_ns_;
  std::int64_t due_ns_ = 0;
  std::int64_t newest_ = 0;     // when the last one was due
  std::int64_t compacted_ = 0;  // what the next request asks for
};

class Cluster {
 public:
  explicit Cluster(const Settings& settings)
      : settings_(settings), leases_(static_cast<std::size_t>(settings.nodes)) {}

  // Each prints its figures.
  Status create();
  Status renew(int rate);

 private:
  Connection::Options connection(const char* path, std::int64_t streams) const;
  Result<Clients> clients(CallSource& source, std::int64_t rate) const;
  Result<std::vector<WatchConnection>> watch_all();
  std::vector<ProcessUsage> usages() const;
  void print(const char* phase, Writes& writes, const std::vector<ProcessUsage>& before,
             std::int64_t began_ns);
  void sample_memory(Report& report);

  const Settings& settings_;
  std::vector<std::int64_t> leases_;  // their mod_revisions
  std::int64_t revision_ = 0;
  WatchCounts watched_;
  std::int64_t compactions_ = 0;
  std::int64_t sampled_ns_ = 0;
};

Connection::Options Cluster::connection(const char* path, std::int64_t streams) const {
  return {.host = settings_.host,
          .port = settings_.port,
          .path = path,
          .streams = static_cast<int>(streams),
          .keeps_answers = true};
}

Result<Clients> Cluster::clients(CallSource& source, std::int64_t rate) const {
  return Clients::open({.connection = connection(kTxnPath, settings_.streams),
                        .connections = static_cast<int>(settings_.connections),
                        .rate = static_cast<double>(rate)},
                       source);
}

Status Cluster::create() {
  const std::vector<ProcessUsage> before = usages();
  const std::int64_t began_ns = base::system_clock().monotonic_ns();
  Creations writes({.objects = settings_.nodes,
                    .node_bytes = static_cast<std::size_t>(settings_.node_bytes),
                    .pod_bytes = static_cast<std::size_t>(settings_.pod_bytes)},
                   leases_);
  TRY_ASSIGN(Clients creators, clients(writes, 0));
  while (!creators.is_done()) {
    TRY(creators.step(10));
    sample_memory(writes.report);
  }
  revision_ = writes.revision;
  print("create", writes, before, began_ns);
  return {};
}

// One watch a connection: each resource of the API server has a connection of its own.
Result<std::vector<WatchConnection>> Cluster::watch_all() {
  std::vector<WatchConnection> watches;
  if (settings_.watch == 0) return watches;
  watches.reserve(kObjectKinds.size());
  for (const ObjectKind kind : kObjectKinds) {
    TRY_ASSIGN(WatchConnection watch,
               WatchConnection::open(settings_.host, settings_.port, watched_));
    watches.push_back(std::move(watch));
    watches.back().watch_prefix(prefix_of(kind), revision_ + 1);
  }
  return watches;
}

Status Cluster::renew(int rate) {
  TRY_ASSIGN(std::vector<WatchConnection> watches, watch_all());
  watched_ = {};
  base::Clock& clock = base::system_clock();
  const std::vector<ProcessUsage> before = usages();
  const std::int64_t began_ns = clock.monotonic_ns();
  Renewals writes(leases_, began_ns + settings_.seconds * 1'000'000'000);
  writes.revision = revision_;
  Compactor compactor(settings_.compact);
  TRY_ASSIGN(Clients kubelets, clients(writes, rate));
  TRY_ASSIGN(Connection compaction,
             Connection::open(connection("/etcdserverpb.KV/Compact", 1), compactor));
  while (!kubelets.is_done()) {
    TRY(kubelets.step(1));
    const std::int64_t now_ns = clock.monotonic_ns();
    for (WatchConnection& watch : watches) {
      TRY(watch.receive(now_ns));
      TRY(watch.flush());
    }
    TRY(compaction.receive(now_ns));
    if (compactor.is_due(now_ns, writes.revision)) compaction.start_call(now_ns);
    TRY(compaction.flush());
    sample_memory(writes.report);
  }
  revision_ = writes.revision;
  compactions_ = compactor.done;
  writes.report.errors += compactor.failed;
  print("renew", writes, before, began_ns);
  return {};
}

void Cluster::sample_memory(Report& report) {
  constexpr std::int64_t kPauseNs = 20'000'000;
  const std::int64_t now_ns = base::system_clock().monotonic_ns();
  if (settings_.pids.empty() || now_ns < sampled_ns_ + kPauseNs) return;
  sampled_ns_ = now_ns;
  const std::int64_t used_kib = anonymous_kib(settings_.pids.front());
  report.peak_anonymous_kib = std::max(report.peak_anonymous_kib, used_kib);
}

std::vector<ProcessUsage> Cluster::usages() const {
  std::vector<ProcessUsage> usages;
  for (const int pid : settings_.pids) usages.push_back(process_usage(pid));
  return usages;
}

void Cluster::print(const char* phase, Writes& writes, const std::vector<ProcessUsage>& before,
                    std::int64_t began_ns) {
  const std::vector<ProcessUsage> after = usages();
  Report& report = writes.report;
  report.seconds = static_cast<double>(base::system_clock().monotonic_ns() - began_ns) / 1e9;
  if (!after.empty()) {
    report.server_cpu_us = static_cast<double>(after[0].cpu_us - before[0].cpu_us);
    report.rss_kib = after[0].rss_kib;
    report.private_dirty_kib = after[0].private_dirty_kib;
  }
  std::string line = to_json(report);
  line.pop_back();
  std::cout << line << R"(,"phase":")" << phase << R"(","conflicts":)" << writes.conflicts
            << R"(,"events":)" << watched_.events << R"(,"compactions":)" << compactions_
            << R"(,"cores":[)";
  for (std::size_t i = 0; i < after.size(); ++i) {
    const auto used_us = static_cast<double>(after[i].cpu_us - before[i].cpu_us);
    std::cout << (i == 0 ? "" : ",") << used_us / 1e6 / report.seconds;
  }
  std::cout << "]}" << std::endl;
}

int main(int argc, char** argv) {
  Settings settings;
  if (!parse(argc, argv, settings)) {
    std::cerr << kUsage;
    return 2;
  }
  Cluster cluster(settings);
  Status status = cluster.create();
  for (const int rate : settings.rates) {
    if (status && settings.seconds > 0) status = cluster.renew(rate);
  }
  if (!status) std::cerr << describe(status.error()) << '\n';
  return status ? 0 : 1;
}

}  // namespace
}  // namespace etcd::bench

int main(int argc, char** argv) {
  return etcd::bench::main(argc, argv);
}
