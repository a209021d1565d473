// Checks the members of a cluster that is restored.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/bootstrap.h"

namespace etcd::utl {

using MemberList = std::vector<cluster::InitialMember>;

struct MemberFlags {
  std::string name;
  std::string peer_urls;
  std::string initial_cluster;
};

// Checks the flags like a server that starts a new cluster, with the same error texts.
Result<MemberList> checked_members(const MemberFlags& flags, const cluster::ResolveUrls& resolve);

struct MemberLists {
  MemberList of_settings;
  MemberList of_backup;
};

// A server reads --initial-cluster only at its first start, so after members were added each host
// may have another list: kubeadm's first node names only itself. Restored by these lists, the hosts
// would form several clusters. kInvalid, with both lists, if the backup knows the member `name`,
// but with other peers.
Status check_same_members(const MemberLists& lists, const std::string& name);

}  // namespace etcd::utl
