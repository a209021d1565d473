// The first start of a member by --initial-cluster and --initial-cluster-state, with etcd's rules
// and texts. Such a member never changes the membership. Pure.
#pragma once

#include <vector>

#include "cluster/bootstrap.h"
#include "member/start/facts.h"
#include "member/start/steps.h"

namespace etcd::member {

// Returns null if no peer has listed any members.
const node::PeerProbe* first_list(const Probes& probes);

// `peers` has `first_members`.
Step plan_by_initial_cluster(const Intent& intent, const Peers& peers);

// As cluster::match_existing(), but a host's name and its address are the same.
Result<cluster::Bootstrap> match_resolved(const std::vector<cluster::InitialMember>& initial,
                                          const node::PeerProbe& list, const std::string& name,
                                          const cluster::ResolveUrls& resolve);

}  // namespace etcd::member
