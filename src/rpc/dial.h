// Dial: a connection to a server on its way, ready for messages: a socket to any of the server's
// addresses (see Dialing), and TLS on it if that is wanted.
//
// Owner: its maker, on the loop's thread. It begins at once and ends with exactly one call of the
// handler, never from within the constructor, unless it is destroyed before: that gives the
// connection up.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/channel.h"
#include "rpc/dialing.h"
#include "rpc/loop.h"
#include "rpc/socket_address.h"
#include "tls/context.h"

namespace etcd::rpc {

class Dial {
 public:
  struct Target {
    std::vector<SocketAddress> servers;      // not empty
    std::shared_ptr<tls::Context> tls = {};  // none: in the clear
    std::string server_name = {};            // for which the server must have a certificate
    std::optional<ForwardProxy> proxy = {};  // With a proxy, `servers` are its addresses,
    std::string address = {};                // and it connects to this "host:port".
  };
  // kRefused, kIo, kTimeout with Go's text ("connect: connection refused"); kInvalid if the two
  // ends can't agree on TLS, which will not change by trying again; kUnsupported if the server
  // hangs up during the handshake, as a port without TLS does. The handler may destroy the Dial.
  using Handler = base::UniqueFunction<void(Result<std::unique_ptr<Channel>>)>;

  Dial(Loop& loop, Target target, std::int64_t limit_ns, Handler handler);
  ~Dial();
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

 private:
  void on_reached(Result<Dialing::Reached> reached);
  void shake_hands();
  void watch(std::uint32_t interest);
  void end(Result<std::unique_ptr<Channel>> outcome);

  Loop& loop_;
  Target target_;
  Handler handler_;
  Descriptor socket_;
  std::unique_ptr<tls::Session> session_;
  Timer timer_;
  std::uint32_t interest_ = 0;  // 0: the socket is not watched
  std::optional<Dialing> dialing_;
};

}  // namespace etcd::rpc
