// Api: etcd's gRPC services and HTTP pages over one node. What a server registers and serves.
//
// Owner: the server; lives until its rpc::Server is gone. Handlers run on the loops; each loop has a Proposer of its own, whose proposals leave at the
// end of the pass.
#pragma once

#include <memory>
#include <vector>

#include "api/options.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "node/node.h"
#include "rpc/http.h"
#include "rpc/loop.h"
#include "rpc/server.h"
#include "rpc/service.h"

namespace etcd::api {

class Api {
 public:
  // `node`, `loops`, `metrics`, `clock` and `logger` must outlive it. Call before the loops run.
  Api(node::Node& node, Options options, std::vector<rpc::Loop*> loops, base::Metrics& metrics, base::Clock& clock, base::Logger& logger);
  ~Api();

  // KV, Watch, Lease, Lock, Election, Cluster, Maintenance, Auth, grpc.health.v1.Health. Once.
  void register_services(rpc::ServiceTable& table);
  // /version, /health, /livez, /readyz, /metrics, /debug/vars, /v3/. `metrics_and_health_only`: what --listen-metrics-urls serve.
  rpc::HttpHandler http_handler(bool metrics_and_health_only = false);
  // Answers a request for /metrics or for a page of debug_page.h as http_handler() does, but
  // without the host whitelist and CORS. Call it on a loop; `done` may run on another one.
  void read_page(const rpc::HttpRequest& request,
                 base::UniqueFunction<void(rpc::HttpResponse)> done);
  // What other members ask over the peer port: /members, /version, /leases and the like. Once. `loop`: the one that serves it, which does not run yet.
  rpc::HttpHandler peer_handler(rpc::Loop& loop);
  // Where grpc_server_* and client byte counts are read when /metrics is asked for, and the clients
  // of /debug/clients. Once, before the loops run.
  void observe(const rpc::Server& server);
  // The node is stopping: ends streams, health answers NOT_SERVING.
  void stop();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace etcd::api
