// ProxyChoice: decides by HTTP_PROXY, HTTPS_PROXY and NO_PROXY whether a connection goes through a
// forward proxy. Pure.
//
// The rules are those of Go's net/http. The upper-case variable wins over the lower-case one. A
// proxy is a URL or "host:port"; a value that is neither is ignored with a warning. NO_PROXY is
// "*", or a list of:
//   10.0.0.1, 10.0.0.0/8, [::2]:2379   addresses and networks
//   example.com                        this name and all below it
//   .example.com, *.example.com        only the names below it
// Addresses and names may have a port. Connections to this machine's loopback are always direct.
#pragma once

#include <array>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::rpc {

struct ForwardProxy {
  std::string address;  // "host:port"
  // This value of Proxy-Authorization is a secret. It may be empty.
  std::string authorization = {};
};

class ProxyChoice {
 public:
  // As in Go, kGrpc follows HTTPS_PROXY even without TLS, and takes "https://host:port" for a proxy
  // without TLS.
  enum class Scheme : std::uint8_t { kHttp, kHttps, kGrpc };
  using Variables = std::function<const char*(const char* name)>;

  // Makes all connections direct.
  ProxyChoice() = default;
  static ProxyChoice from_environment(const Variables& variable = std::getenv);

  // Returns the proxy for `address` ("host:port" or "unix:path"), or nothing for a direct
  // connection. Errors: kUnsupported if the proxy's URL has another scheme than http.
  Result<std::optional<ForwardProxy>> choose(Scheme scheme, std::string_view address) const;
  // Returns the proxy for the scheme regardless of NO_PROXY, with the same errors.
  const Result<std::optional<ForwardProxy>>& configured(Scheme scheme) const {
    return setting(scheme).proxy;
  }
  // Returns a warning if the scheme's variable is invalid, or else "". It never quotes the value.
  const std::string& warning(Scheme scheme) const { return setting(scheme).warning; }

 private:
  using Ip = std::array<unsigned char, 16>;  // IPv4 addresses are mapped to ::ffff:0:0/96.
  struct Network {
    Ip ip;
    std::size_t prefix_bits;
    std::string port;  // If it is empty, all ports match.
  };
  struct Domain {
    std::string suffix;  // It begins with a dot.
    bool includes_itself;
    std::string port;
  };
  struct Setting {
    Result<std::optional<ForwardProxy>> proxy = {};
    std::string warning = {};
  };

  static Setting read_setting(const Variables& variable, Scheme scheme);
  const Setting& setting(Scheme scheme) const {
    return settings_.at(static_cast<std::size_t>(scheme));
  }
  void add_exception(const std::string& entry);
  bool is_exempt(const std::string& host, const std::string& port) const;

  std::array<Setting, 3> settings_;
  bool exempts_all_ = false;
  std::vector<Network> networks_;
  std::vector<Domain> domains_;
};

}  // namespace etcd::rpc
