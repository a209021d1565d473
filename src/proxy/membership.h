// Membership: answers MemberList with the proxy itself, or with all proxies that have registered.
//
// A proxy registers under a lease that it keeps alive, with the key PREFIX/ADDRESS and the value
// {"Op":0,"Addr":ADDRESS,"Metadata":"{\"name\":HOST}"}. Go's proxies and its name resolver use the
// same format.
//
// Owner: the proxy, on its loop.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "proxy/upstream.h"
#include "rpc/service.h"

namespace etcd::proxy {

struct Registered {
  std::string address;
  std::string name;
};
std::string registration_json(const Registered& proxy);
// Returns nothing if the text is not a proxy's registration.
std::optional<Registered> parse_registration(std::string_view json);

class Membership {
 public:
  struct Options {
    std::string advertised_url = {};  // If it is empty, MemberList is forwarded to the cluster.
    std::string prefix = {};          // If it is empty, the proxy does not register.
    std::int64_t ttl_s = 0;
    std::string host_name = {};
  };
  // Registers the proxy, and does so again whenever its lease has expired. The references must
  // outlive it.
  Membership(Upstream& upstream, Options options, base::Logger& log);
  void register_methods(rpc::ServiceTable& services);

 private:
  void list(rpc::UnaryCall call);
  void respond_with_proxies(rpc::UnaryCall call) const;
  void grant_lease();
  void put_registration(std::int64_t lease);
  void retry_registration(const rpc::GrpcStatus& error);
  void renew_lease();

  Upstream& upstream_;
  const Options options_;
  base::Logger& log_;
  std::vector<Registered> proxies_;  // This is the result of the last successful read.
  std::int64_t lease_ = 0;
  rpc::Timer register_timer_{[this] { grant_lease(); }};
  rpc::Timer renew_timer_{[this] { renew_lease(); }};
};

}  // namespace etcd::proxy
