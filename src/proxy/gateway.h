// Gateway: forwards TCP connections to the members of a cluster. It does not look at the bytes, so
// TLS passes through.
//
// A client is disconnected if no endpoint accepts its connection, or if its member freezes while
// another one answers. In the second case, the client reaches a working member by reconnecting.
//
// Owner: its creator, on the loop's thread.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <set>
#include <vector>

#include "base/log.h"
#include "proxy/connector.h"
#include "proxy/endpoint_monitor.h"
#include "proxy/relay.h"
#include "rpc/listener.h"
#include "rpc/loop.h"

namespace etcd::proxy {

class Gateway {
 public:
  using Options = EndpointMonitor::Options;

  // `listener` must be listening. All references must outlive the gateway.
  Gateway(rpc::Loop& loop, rpc::Listener& listener, const Options& options, base::Logger& log);
  ~Gateway();
  Gateway(const Gateway&) = delete;
  Gateway& operator=(const Gateway&) = delete;

  std::size_t connections() const { return connections_.size(); }

 private:
  // A client's connection has a connector until a member accepts, and a relay from then on.
  struct Connection {
    std::unique_ptr<rpc::Channel> client;
    std::size_t endpoint = 0;
    std::set<std::size_t> tried = {};
    std::unique_ptr<Connector> connector = {};
    std::unique_ptr<Relay> relay = {};
  };
  using Position = std::list<Connection>::iterator;

  void watch_listener();
  void accept_some();
  void connect(Position connection);
  void relay(Position connection, std::unique_ptr<rpc::Channel> server);
  void disconnect(std::size_t endpoint);

  rpc::Loop& loop_;
  rpc::Listener& listener_;
  const RunBlocking run_blocking_;
  base::Logger& log_;
  EndpointMonitor endpoints_;
  std::vector<char> scratch_;
  std::list<Connection> connections_;
  rpc::Timer accept_backoff_;  // This timer runs after the process has run out of descriptors.
};

}  // namespace etcd::proxy
