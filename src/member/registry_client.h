// The registry that --discovery-endpoints names, in the key space of a running cluster; see
// discovery.h.
//
// It is asked over gRPC and not through the JSON gateway: that can be switched off
// (--enable-grpc-gateway) or moved to another port (--listen-client-http-urls).
#pragma once

#include "member/discovery.h"
#include "member/settings.h"

namespace etcd::member {

// For the start of the server, on its thread: calls block. An error of a call means that none of
// the endpoints did it. kInvalid here if the files of TLS can't be used.
Result<Registry> open_registry(const DiscoveryConfig& config);

}  // namespace etcd::member
