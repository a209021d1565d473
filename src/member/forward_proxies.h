// Checks and logs the forward proxies that a member's environment names.
#pragma once

#include "base/log.h"
#include "base/result.h"
#include "member/settings.h"
#include "rpc/proxy_choice.h"

namespace etcd::member {

// Logs each proxy without its credentials. Errors: kUnsupported if a proxy that cannot be used
// applies to another member of --initial-cluster.
Status check_forward_proxies(const rpc::ProxyChoice& proxies, const Config& config,
                             base::Logger& logger);

}  // namespace etcd::member
