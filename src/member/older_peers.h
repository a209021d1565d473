// The check of the other members' versions, between opening the node and starting it.
#pragma once

#include "base/result.h"
#include "node/local_node.h"

namespace etcd::member {

// Blocks for at most a second for each URL of a member, and only in a cluster below 3.7. A member
// that does not answer is judged when it connects. Errors: those of cluster::check_peers().
Status check_older_peers(node::LocalNode& node, const node::AskPeer& ask);

// Returns the server's version from the answer to /version.
std::optional<cluster::Version> server_version_in(const Result<node::PeerResponse>& response);

}  // namespace etcd::member
