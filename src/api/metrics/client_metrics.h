// ClientMetrics: the etcdpp_client_* series.
//
// A client gets series of its own once it causes 1 % of the recent requests or busy time, and keeps
// them until SeriesNames gives its place to another client. All others together are `other`.
// Invariant: all work is counted once, under the label that its client has at the next update().
// Owner: NodeMetrics, which makes one call at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "api/metrics/series_names.h"
#include "base/metrics.h"
#include "rpc/accounts.h"

namespace etcd::api {

class ClientMetrics {
 public:
  static constexpr std::size_t kMaxNamed = 20;

  // `metrics` must outlive it.
  explicit ClientMetrics(base::Metrics& metrics);

  // Gives series to the busy clients, as far as there are places. Call it before update().
  void name_busy_clients(const rpc::ClientsUsage& usage, std::chrono::nanoseconds now);
  // Adds to the counters what was used since the last call.
  void update(const rpc::ClientsUsage& usage);

 private:
  rpc::Usage uncounted(const rpc::ClientUsage& client) const;
  void count(const std::string& label, const rpc::Usage& more);

  base::Metrics& metrics_;
  SeriesNames names_;
  std::unordered_map<std::uint64_t, rpc::Usage> counted_by_client_;  // by rpc::Client::id
  rpc::Usage counted_;                                               // in all series together
};

}  // namespace etcd::api
