// Client: a name and a host. Counters and fair shares are kept for each client.
//
// The port does not count: Kubernetes' API server has many connections and is one client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace etcd::rpc {

// The client chooses its name, so longer names are truncated.
inline constexpr std::size_t kMaxClientNameBytes = 200;

struct Client {
  // The user of a valid token, else the common name of a verified certificate, else empty. It may
  // contain any bytes.
  std::string name;
  std::string host;      // "10.0.0.7", "::1", or "unix" for a unix socket
  std::uint64_t id = 0;  // a hash of both, so it is the same on all loops

  static Client of(std::string_view name, std::string_view host);
  // Returns "alice@10.0.0.7", or the host alone, with the name escaped (base/escaped_text.h).
  std::string text() const;
};

// These return the parts of a Peer::address. The port of a unix socket is 0.
std::string_view host_of_peer(std::string_view address);
std::uint16_t port_of_peer(std::string_view address);

}  // namespace etcd::rpc
