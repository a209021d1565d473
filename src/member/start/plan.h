// plan_start: the one place that decides how a member starts. Pure.
//
// Invariants, which plan_test.cc checks for all combinations of facts:
//  - An empty member with --restore-from restores, joins a cluster, or is refused. It never
//    bootstraps, and never restores another state than the requested one.
//  - A member that has had data, or has restarted itself, never bootstraps.
//  - Files are given up only for a fault, after a confirmed removal or with a person's consent, and
//    a sound db only after the cluster has been asked whether its history contains that db.
#pragma once

#include "member/start/facts.h"
#include "member/start/steps.h"

namespace etcd::member {

Step plan_start(const Intent& intent, const Disk& disk, const Peers& peers);

}  // namespace etcd::member
