// KeepAlives: serves LeaseKeepAlive streams.
//
// Each renewal is a call of its own to the cluster, shared by the clients that renew the same lease
// at the same time. So an error reaches only the streams that asked for that lease, and a renewal
// can be retried like a read: renewing a lease twice does no harm.
//
// Owner: the proxy, on its loop.
#pragma once

#include "proxy/shared_calls.h"
#include "proxy/upstream.h"
#include "rpc/service.h"

namespace etcd::proxy {

inline constexpr client::Method kKeepAliveMethod{"/etcdserverpb.Lease/LeaseKeepAlive", true};

class KeepAlives {
 public:
  // `upstream` must outlive it.
  explicit KeepAlives(Upstream& upstream) : upstream_(upstream) {}
  void register_methods(rpc::ServiceTable& services);

 private:
  class Stream;

  void renew(const SharedCalls::Key& renewal, SharedCalls::Waiter waiter);

  Upstream& upstream_;
  SharedCalls renewals_{[this](SharedCalls::Id call) { upstream_.cancel(call); }};
};

}  // namespace etcd::proxy
