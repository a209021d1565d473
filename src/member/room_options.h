// What the operator wants, in the terms of each room: Config -> its options. Pure, but for the
// metrics of the node, which are made here.
//
// 0 means etcd's default wherever etcd takes it so. Errors: kInvalid with etcd's text for tokens
// that can't be read; what validate.h has passed holds no other.
#pragma once

#include "api/api.h"
#include "api/auth/tokens.h"
#include "base/metrics.h"
#include "base/result.h"
#include "member/settings.h"
#include "node/node_options.h"
#include "rpc/options.h"

namespace etcd::member {

Result<node::NodeOptions> node_options(const Config& config, base::Metrics& metrics);
Result<api::Tokens::Options> token_options(const SecurityConfig& security);
api::Options api_options(const Config& config);
// Of --grpc-keepalive-interval and --grpc-keepalive-timeout. As their help says, 0 in either of
// them means no pings. (etcd means it, too, but then grpc-go's own default holds: two hours.)
rpc::KeepalivePings keepalive_pings(Duration interval, Duration timeout);
// Of the ports for clients.
rpc::Options rpc_options(const Config& config);

}  // namespace etcd::member
