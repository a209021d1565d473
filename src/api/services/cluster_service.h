// etcd's Cluster service.
#pragma once

#include "api/calls/methods.h"
#include "api/services/membership_changes.h"

namespace etcd::api {

// `changes` must outlive the calls.
void register_cluster_service(Methods& methods, MembershipChanges& changes);

}  // namespace etcd::api
