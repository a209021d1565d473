// Connections: chooses the endpoint for each call. Keeps connections to one endpoint or to all, and
// switches to others when they fail or their members hang.
//
// Owner: one client core, on its loop's thread. Invariant: there is a pause before an endpoint is
// tried again, which grows to a second.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/unique_function.h"
#include "client/endpoint.h"
#include "client/health_monitor.h"
#include "rpc/grpc_connection.h"
#include "rpc/socket_address.h"
#include "tls/context.h"

namespace etcd::client {

class Connections {
 public:
  struct Settings {
    std::vector<Endpoint> endpoints;         // not empty
    std::shared_ptr<tls::Context> tls = {};  // null: no TLS
    bool uses_all = true;                    // false: one at a time
    std::size_t first = 0;                   // index of the endpoint for the first call
    std::int64_t patience_ns = 0;            // see is_hopeless()
    std::function<void(std::function<void()>)> run_apart = {};  // see client::Options
    rpc::GrpcConnection::Limits limits = {};
    std::int64_t connect_timeout_ns = 0;  // see client::Options
  };
  // The loop calls `on_change` when pick() may return something else, never from within a call to
  // this object.
  Connections(rpc::Loop& loop, Settings settings, base::UniqueFunction<void()> on_change);
  ~Connections();
  Connections(const Connections&) = delete;
  Connections& operator=(const Connections&) = delete;

  // Returns the connection for the next call; with `uses_all` the endpoints take turns. Null while
  // none is ready. It never returns that of a silent member, and that of a member that cannot serve
  // only if there is no other.
  rpc::GrpcConnection* pick();
  // Like pick(), but returns null unless the member is healthy.
  rpc::GrpcConnection* pick_healthy();
  // Returns true if a healthy member has just answered. If all are silent, the fault may be here.
  // It connects and checks as needed, so a later call may return true.
  bool verify_any();
  // Null with a single endpoint: there is nothing to choose, so no checks are sent.
  std::shared_ptr<HealthMonitor> monitor_of(const rpc::GrpcConnection& connection) const;
  // Makes the next pick() prefer another endpoint, because this one can't serve the call.
  void turn();
  // True if all endpoints have failed for longer than `patience_ns`, or in a way that can't change.
  bool is_hopeless() const;
  // Why no endpoint can be used: "127.0.0.1:2379: connect: connection refused". Can be empty.
  std::string trouble() const;
  bool has_ever_connected() const { return has_ever_connected_; }
  // Counts the connections that were established, except those begun before the first one was.
  std::uint64_t reconnections() const { return reconnections_; }
  std::size_t count() const { return slots_.size(); }
  const Settings& settings() const { return settings_; }

 private:
  struct Slot;

  rpc::GrpcConnection* pick_in_turn();
  rpc::GrpcConnection* pick_one();
  rpc::GrpcConnection* pick_unready() const;
  Slot& at_turn(std::size_t further) const;
  void begin_if_due(Slot& slot);
  void begin(Slot& slot);
  void look_up_apart(Slot& slot);
  void connect(Slot& slot, etcd::Result<std::vector<rpc::SocketAddress>> addresses);
  void replace_if_leaving(Slot& slot);
  void fail(Slot& slot, etcd::Error why);
  void on_closed(Slot& slot, std::uint64_t number, etcd::Error why);
  void wake_for_next_try();
  void change_at(std::int64_t when_ns);

  rpc::Loop& loop_;
  const Settings settings_;
  base::UniqueFunction<void()> on_change_;
  std::vector<std::unique_ptr<Slot>> slots_;
  // Those that take no more requests, but still have some under way; by number.
  std::map<std::uint64_t, std::unique_ptr<rpc::GrpcConnection>> leaving_;
  std::uint64_t begun_ = 0;  // connections; also the number of the last
  std::size_t turn_ = 0;
  bool has_ever_connected_ = false;
  std::uint64_t reconnections_ = 0;
  rpc::Timer timer_;
  std::int64_t timer_at_ns_ = 0;
  // For what comes back from the other thread.
  std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

}  // namespace etcd::client
