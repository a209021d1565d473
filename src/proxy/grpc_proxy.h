// GrpcProxy: serves etcd's API in front of a cluster. Its clients share watches, reads and lease
// renewals; all other calls are forwarded. Each call reaches the cluster with the client's token.
//
// Owner: one event loop, on which everything runs.
#pragma once

#include <chrono>
#include <string>

#include "base/log.h"
#include "base/metrics.h"
#include "proxy/endpoint_sync.h"
#include "proxy/keep_alives.h"
#include "proxy/kv_service.h"
#include "proxy/members.h"
#include "proxy/membership.h"
#include "proxy/pages.h"
#include "proxy/watch_service.h"
#include "rpc/http.h"
#include "rpc/service.h"

namespace etcd::proxy {

class GrpcProxy {
 public:
  struct Options {
    std::string key_prefix = {};  // This is --namespace.
    KvService::Options kv = {};
    Membership::Options membership = {};
    Pages::Options pages = {};
    std::chrono::nanoseconds sync_interval{0};  // With zero, the endpoints never change.
  };
  // The references must outlive the proxy, and the proxy must outlive the server that uses it.
  GrpcProxy(Members& members, Options options, base::Metrics& metrics, base::Logger& log);

  const rpc::ServiceTable& services() const { return services_; }
  rpc::HttpHandler http_handler();
  // Serves only metrics and health, for --metrics-addr.
  rpc::HttpHandler monitoring_handler();

 private:
  Upstream upstream_;
  KvService kv_;
  WatchService watches_;
  KeepAlives keep_alives_;
  Membership membership_;
  Pages pages_;
  EndpointSync sync_;
  rpc::ServiceTable services_;
};

}  // namespace etcd::proxy
