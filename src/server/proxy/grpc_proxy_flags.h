// The flags of `etcd grpc-proxy start`, and what they mean for its connections.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "client/client.h"
#include "config/config.h"
#include "rpc/options.h"
#include "server/proxy/found_endpoints.h"
#include "tls/settings.h"

namespace etcd::server {

struct GrpcProxyFlags {
  std::string listen_address = "127.0.0.1:23790";
  std::string metrics_address;
  std::string advertised_url = "127.0.0.1:23790";
  std::string resolver_prefix;
  std::int64_t resolver_ttl = 0;
  std::string key_prefix;
  bool orders_reads = false;
  std::string data_folder = "default.proxy";
  bool logs_debug = false;
  std::uint64_t memory_budget = 0;

  // These flags concern the connections to members.
  std::vector<std::string> endpoints = {"127.0.0.1:2379"};
  SrvDiscovery discovery;
  client::TlsFiles tls;
  base::Duration sync_interval{0};
  base::Duration ping_after{0};
  base::Duration ping_timeout = std::chrono::seconds(20);
  std::int64_t max_request_bytes = 0;
  std::int64_t max_answer_bytes = std::numeric_limits<std::int32_t>::max();

  // These flags concern the connections of clients.
  tls::Settings listen_tls;
  config::SecurityConfig security;
  bool auto_tls = false;
  std::uint64_t years = 1;
  std::uint64_t max_streams = rpc::kUnlimitedStreams;
  base::Duration client_min_time = std::chrono::seconds(5);
  base::Duration client_ping_after = std::chrono::hours(2);
  base::Duration client_ping_timeout = std::chrono::seconds(20);

  // These flags have no effect.
  bool pings_without_calls = false;
  bool has_profiles = false;
  bool logs_requests = false;
  std::string leasing_prefix;
};

// These return the options for connections to members and from clients. As in etcd, a limit of 0
// stands for its default.
client::Options client_options(const GrpcProxyFlags& flags, std::vector<std::string> endpoints);
rpc::Options server_options(const GrpcProxyFlags& flags);

}  // namespace etcd::server
