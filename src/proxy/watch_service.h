// WatchService: serves Watch streams, and connects their shared watches to the cluster.
//
// Owner: the proxy, on its loop.
#pragma once

#include "base/metrics.h"
#include "proxy/shared_watches.h"
#include "proxy/upstream.h"
#include "rpc/service.h"

namespace etcd::proxy {

class WatchService {
 public:
  // The references must outlive it.
  WatchService(Upstream& upstream, base::Metrics& metrics);
  void register_methods(rpc::ServiceTable& services);

 private:
  void refresh();

  rpc::Loop& loop_;
  SharedWatches watches_;
  rpc::Timer refresh_timer_{[this] { refresh(); }};
};

}  // namespace etcd::proxy
