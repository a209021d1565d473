// Dialing: a connection to a host by any of its addresses, as Go's dialer makes one (RFC 8305).
// They are tried in their order, the next when one fails; where one does not answer, an address of
// the other family joins in after 300 ms. The connection that comes about first counts. Where all
// are silent they are tried again every half second: the first packet may have been lost, and the
// system would repeat it after a second, then after two more.
//
// Owner: whoever made it, on the loop's thread. `done` is called once, never from within the
// constructor, and may destroy the Dialing. There is no limit of time but the owner's.
#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <vector>

#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/channel.h"
#include "rpc/loop.h"
#include "rpc/proxy_tunnel.h"
#include "rpc/socket_address.h"

namespace etcd::rpc {

class Dialing {
 public:
  struct Options {
    std::optional<SocketAddress> from = {};  // of this machine; none: the system's choice
    std::int64_t unacknowledged_ns = 0;      // see limit_unacknowledged(); 0: no limit
    // With a proxy, `servers` are its addresses. Its failures are never kRefused, which would mean
    // that the server is down.
    std::optional<ForwardProxy> proxy = {};
    std::string tunnel_to = {};  // The proxy connects to this "host:port", unless it is empty.
  };
  struct Reached {
    Descriptor socket;
    SocketAddress server;
  };
  // kRefused or kIo, with the first failure's text.
  using Done = base::UniqueFunction<void(Result<Reached>)>;

  // `servers` is not empty.
  Dialing(Loop& loop, std::vector<SocketAddress> servers, const Options& options, Done done);
  ~Dialing() { give_up(); }
  Dialing(const Dialing&) = delete;
  Dialing& operator=(const Dialing&) = delete;

 private:
  using Attempt = std::list<Reached>::iterator;
  enum class Family : std::uint8_t { kSame, kOther };

  void try_next(Family wanted);
  Status try_one(const SocketAddress& server);
  void on_ready(Attempt attempt);
  void open_tunnel(Reached proxy);
  void on_time();
  void wait();
  void note_failure(Error error);
  void give_up();
  void end(Result<Reached> outcome);

  Loop& loop_;
  std::vector<SocketAddress> servers_;
  std::vector<SocketAddress> waiting_;  // not tried yet, in this round
  Options options_;
  Done done_;
  std::list<Reached> attempts_;   // under way
  int family_;                    // of the last one
  std::optional<Error> failure_;  // the first
  Timer timer_;
  std::optional<Reached> proxy_;
  std::optional<ProxyTunnel> tunnel_;  // It uses the socket of proxy_.
};

}  // namespace etcd::rpc
