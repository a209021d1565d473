// ClientMetrics: the etcdpp_client_* series.
//
// A client gets series of its own once it causes 1 % of the recent requests or busy time, and keeps
// them while the process runs. All others together are `other`. With auth enabled no client
// is named, because /metrics needs no login.
// Owner: NodeMetrics, which makes one call at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/metrics.h"
#include "rpc/accounts.h"

namespace etcd::api {

class ClientMetrics {
 public:
  static constexpr std::size_t kMaxNamed = 20;

  // `metrics` must outlive it.
  explicit ClientMetrics(base::Metrics& metrics) : metrics_(metrics) {}

  // Gives series to the busy clients that have none, while there are fewer than kMaxNamed.
  void name_busy_clients(const rpc::ClientsUsage& usage);
  // Removes the series of all named clients.
  void drop_names();
  // Adds to the counters what was used since the last call.
  void update(const rpc::ClientsUsage& usage);

 private:
  struct Series {
    std::string label;
    rpc::Usage counted = {};
  };

  void count(const std::string& label, const rpc::Usage& more);

  base::Metrics& metrics_;
  std::map<std::uint64_t, Series> named_;  // by rpc::Client::id
  rpc::Usage counted_;                     // in all series together
};

}  // namespace etcd::api
