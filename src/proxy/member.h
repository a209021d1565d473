// Member: the gRPC proxy's connection to one endpoint, and what it knows of that member's health.
//
// The calls of all users share the connection, because each call carries its own token. The probe
// is a client::HealthCheck.
//
// Owner: Members and the calls in flight on it, on the proxy's loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>

#include "client/connections.h"
#include "client/health_check.h"
#include "proxy/timing.h"
#include "rpc/grpc_connection.h"

namespace etcd::proxy {

class Member {
 public:
  // `settings` has one endpoint. The loop calls `on_change` when the member's health may differ.
  Member(rpc::Loop& loop, client::Connections::Settings settings, std::function<void()> on_change);

  const client::Endpoint& endpoint() const { return settings_.endpoints.front(); }
  // Returns null while there is no connection, and starts to connect.
  rpc::GrpcConnection* connection() { return connections_->pick(); }

  // Sends a probe, unless one is in flight or there is no connection.
  void probe();
  // True if the last probe found the member able to serve.
  bool is_ready() const { return is_ready_.value_or(false); }
  // True from when the member is found unready until it has passed several probes in a row.
  bool is_recovering() const { return probes_to_recover_ > 0; }
  // True until the first probe has ended, or the first connection has failed or is slow.
  bool is_new() const { return !is_ready_.has_value(); }
  // Returns for how long the member has owed the answer to a probe and sent no other byte either.
  // The time does not count while the link is still delivering the output ahead of the probe.
  std::chrono::nanoseconds silence();
  void note_unready();

  // Closes the connection. Its calls get no event: they notice that disconnects() has grown.
  void disconnect();
  std::uint64_t disconnects() const { return disconnects_; }

 private:
  void make_connections();

  rpc::Loop& loop_;
  const client::Connections::Settings settings_;
  const std::function<void()> on_change_;
  std::optional<client::Connections> connections_;
  std::optional<client::HealthCheck> probe_;
  Time heard_at_{};
  std::optional<bool> is_ready_;
  int probes_to_recover_ = 0;
  std::uint64_t disconnects_ = 0;
};

}  // namespace etcd::proxy
