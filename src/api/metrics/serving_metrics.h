// ServingMetrics: the process_* and grpc_server_* series, which a member and the gRPC proxy share.
//
// Owner: its creator, which calls it and Metrics::text() from one thread at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "api/metrics/process_stats.h"
#include "base/metrics.h"
#include "rpc/counters.h"
#include "rpc/server.h"

namespace etcd::api {

class ServingMetrics {
 public:
  // The values of one scrape are taken at the same moment.
  struct Sample {
    ProcessStats process;
    std::vector<rpc::Counters> servers;
  };

  // `metrics` must outlive it. `handling_buckets` are those of the servers' options; if there are
  // none, there is no histogram.
  explicit ServingMetrics(base::Metrics& metrics, std::vector<double> handling_buckets = {});

  // Adds the series of the server's methods. The server must outlive the last call to update().
  void observe(const rpc::Server& server);
  // Takes the sample that the next Metrics::text() shows.
  const Sample& update();

 private:
  void add_process_series();
  void add_method_series(std::size_t server, std::size_t method);

  base::Metrics& metrics_;
  const std::vector<double> handling_buckets_;
  std::vector<const rpc::Server*> servers_;
  std::shared_ptr<Sample> sample_ = std::make_shared<Sample>();
};

}  // namespace etcd::api
