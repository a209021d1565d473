// Endpoint: a client URL of a member, as users write it: "host:port", "http://...", "https://...",
// "unix:path", "unix://path", "unixs:...".
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "rpc/proxy_choice.h"

namespace etcd::client {

struct Endpoint {
  enum class Tls : std::uint8_t { kIfSet, kNever, kAlways };

  std::string text;       // as given
  std::string address;    // "host:port" or "unix:path"
  std::string authority;  // for the :authority header: host:port, or the name of the socket's file
  Tls tls = Tls::kIfSet;
  std::optional<rpc::ForwardProxy> proxy = {};

  // The address that a socket is connected to.
  const std::string& next_hop() const { return proxy ? proxy->address : address; }
  // The host name that the server's certificate must have.
  std::string host() const;
};

// Never fails: any other text is taken for host:port, so that the resolver rejects it.
Endpoint parse_endpoint(std::string text);

}  // namespace etcd::client
