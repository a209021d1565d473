// The pages below /etcdpp/ that a running member serves on its peer port for repairs.
#pragma once

#include <atomic>

#include "node/local_node.h"
#include "rpc/http.h"

namespace etcd::member {

rpc::HttpResponse state_page(const node::MemberState& state);

// Passes other requests to `others`. `node` and `stopping` must outlive the handler.
rpc::HttpHandler with_repair_pages(node::LocalNode& node,
                                   const std::atomic<node::Stopping>& stopping,
                                   rpc::HttpHandler others);

}  // namespace etcd::member
