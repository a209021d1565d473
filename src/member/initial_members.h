// The members that a new cluster begins with, or that a running one has when this member joins it.
#pragma once

#include <string>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "cluster/bootstrap.h"
#include "member/settings.h"
#include "member/srv_records.h"

namespace etcd::member {

// As --initial-cluster names them, or the DNS (--discovery-srv), or those that register at --discovery-endpoints. Asked only by a member without a log: once
// it has one these flags mean nothing, whatever they say. kInvalid with etcd's text if that can't be read or this member is not among them; also if it founds
// the cluster and has other URLs there than it advertises (names are looked up only if the URLs don't agree as they stand). Blocks: for
// names that are not in the DNS yet, and with --discovery-endpoints until all members are there.
Result<std::vector<cluster::InitialMember>> initial_members(const Config& config, const NameService& names, base::Logger& logger);

// What all members' certificates must be for, as long as this process runs; empty: each for the host that is dialled. As in etcd that is the domain
// in which they were found (--discovery-srv), if one of them has an https URL and no --peer-trusted-ca-file says whom to believe.
std::string expected_name(const Config& config, const std::vector<cluster::InitialMember>& members);

}  // namespace etcd::member
