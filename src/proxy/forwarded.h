// The methods that the proxy forwards without looking at their messages.
#pragma once

#include "proxy/kv_service.h"
#include "proxy/upstream.h"
#include "rpc/service.h"

namespace etcd::proxy {

// Adds all methods of a member that no other service of the proxy has. `upstream` and `kv` must
// outlive the table.
void register_forwarded(Upstream& upstream, KvService& kv, rpc::ServiceTable& services);

}  // namespace etcd::proxy
