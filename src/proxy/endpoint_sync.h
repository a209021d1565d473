// EndpointSync: replaces the proxy's endpoints with the client URLs of the cluster's voting members
// (--endpoints-auto-sync-interval).
//
// Owner: the proxy, on its loop.
#pragma once

#include <chrono>

#include "base/log.h"
#include "client/messages.h"
#include "proxy/upstream.h"
#include "rpc/timer_wheel.h"

namespace etcd::proxy {

class EndpointSync {
 public:
  // An interval of zero turns it off. `upstream` and `log` must outlive it.
  EndpointSync(Upstream& upstream, std::chrono::nanoseconds interval, base::Logger& log);

 private:
  void list_members();
  void use(const client::MemberListResponse& list);

  Upstream& upstream_;
  const std::chrono::nanoseconds interval_;
  base::Logger& log_;
  rpc::Timer timer_{[this] { list_members(); }};
};

}  // namespace etcd::proxy
