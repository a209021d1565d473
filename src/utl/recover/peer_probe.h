// Asks members for their state page without certificates, in place of a server that is stopped.
#pragma once

#include <vector>

#include "cluster/member.h"
#include "node/peers/survey.h"

namespace etcd::utl {

// Blocks for a few seconds at most for each URL. A member that accepts the connection and gives no
// state, as each one with TLS, counts as reachable.
std::vector<node::MemberReport> probe_members(ClusterId cluster,
                                              const std::vector<cluster::Member>& members);

}  // namespace etcd::utl
