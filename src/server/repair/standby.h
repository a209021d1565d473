// Standby: the process while it has no node. It serves /livez and /metrics on
// --listen-metrics-urls. The client ports stay closed, so that clients turn to other members.
//
// Owner: the server, on the main thread.
#pragma once

#include <memory>

#include "base/log.h"
#include "base/metrics.h"
#include "node/repair/repairer.h"
#include "rpc/server.h"
#include "server/config.h"
#include "server/threads.h"
#include "server/tls_side.h"

namespace etcd::server {

class Standby {
 public:
  // All must outlive it.
  Standby(const Config& config, const TlsSide& tls, base::Metrics& metrics, base::Logger& logger)
      : config_(config), tls_(tls), metrics_(metrics), logger_(logger) {}
  ~Standby() { loop_.stop(); }

  // Errors: those of listening.
  Status start();
  // Opens the peer port, and blocks until the Repairer has ended.
  Result<node::RepairOutcome> repair(const node::RepairSite& site, node::RepairNote note);

 private:
  rpc::HttpResponse page(const rpc::HttpRequest& request) const;

  const Config& config_;
  const TlsSide& tls_;
  base::Metrics& metrics_;
  base::Logger& logger_;
  ProcessClock clock_;
  LoopThread loop_{"standby", clock_};
  rpc::ServiceTable no_services_;
  std::unique_ptr<rpc::Server> monitors_;
};

}  // namespace etcd::server
