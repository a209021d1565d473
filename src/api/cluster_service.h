// etcd's Cluster service.
#pragma once

#include "api/membership_changes.h"
#include "api/methods.h"

namespace etcd::api {

// `changes` must outlive the calls.
void register_cluster_service(Methods& methods, MembershipChanges& changes);

}  // namespace etcd::api
