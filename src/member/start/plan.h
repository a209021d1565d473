// plan_start: the one place that decides how a member starts. Pure.
//
// Invariants, which plan_test.cc checks for all combinations of facts:
//  - An empty member with --restore-from restores, joins a cluster, or is refused. It never
//    bootstraps, and never restores another state than the requested one.
//  - A member that has had data, or has restarted itself, never bootstraps.
//  - A member with an archive reads it before it begins a cluster. It does not bootstrap beside its
//    cluster's data, unless a peer runs that cluster, and does not repeat a restore that has later
//    writes.
//  - Files are given up only for a fault, after a confirmed removal or with a person's consent, and
//    a sound db only after the cluster has been asked whether its history contains that db.
#pragma once

#include "member/start/facts.h"
#include "member/start/steps.h"

namespace etcd::member {

Step plan_start(const Intent& intent, const Disk& disk, const Peers& peers);

}  // namespace etcd::member
