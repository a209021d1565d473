// The pages below /etcdpp/ that a running member serves on its peer port for repairs.
#pragma once

#include "node/local_node.h"
#include "rpc/http.h"

namespace etcd::server {

rpc::HttpResponse state_page(const node::MemberState& state);

// Passes other requests to `others`. `node` must outlive the handler.
rpc::HttpHandler with_repair_pages(node::LocalNode& node, rpc::HttpHandler others);

}  // namespace etcd::server
