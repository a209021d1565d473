#include "rpc/client.h"

#include <charconv>
#include <functional>

#include "base/escaped_text.h"

namespace etcd::rpc {

Client Client::of(std::string_view name, std::string_view host) {
  Client client{std::string(name.substr(0, kMaxClientNameBytes)), std::string(host)};
  client.id = std::hash<std::string>()(client.host + ' ' + client.name);
  return client;
}

std::string Client::text() const {
  return name.empty() ? host : base::escaped_text(name) + '@' + host;
}

std::string_view host_of_peer(std::string_view address) {
  if (address == "@") return "unix";
  const std::string_view host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

std::uint16_t port_of_peer(std::string_view address) {
  std::uint16_t port = 0;
  const std::string_view digits = address.substr(address.rfind(':') + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), port);
  return port;
}

}  // namespace etcd::rpc
