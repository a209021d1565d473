// ProxyTunnel: asks a forward proxy for a connection to a server (CONNECT, RFC 9110, 9.3.6).
//
// Owner: a Dialing, on the loop's thread. `done` is called once, never from within the constructor,
// and must destroy the tunnel. It reads no byte after the proxy's response: those are the server's.
#pragma once

#include <string>

#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/loop.h"
#include "rpc/proxy_choice.h"

namespace etcd::rpc {

class ProxyTunnel {
 public:
  // Errors: kIo.
  using Done = base::UniqueFunction<void(Status)>;

  // `socket` is connected to the proxy, and must stay open as long as this object exists. `server`
  // is "host:port".
  ProxyTunnel(Loop& loop, int socket, const ForwardProxy& proxy, const std::string& server,
              Done done);
  ~ProxyTunnel() { loop_.unwatch(socket_); }
  ProxyTunnel(const ProxyTunnel&) = delete;
  ProxyTunnel& operator=(const ProxyTunnel&) = delete;

 private:
  void send_request();
  void read_response();
  void end(Status outcome);

  Loop& loop_;
  const int socket_;
  std::string unsent_;
  std::string response_;
  Done done_;
};

}  // namespace etcd::rpc
