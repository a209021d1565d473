// The members of a new cluster from DNS (--discovery-srv): SRV records of _etcd-server-ssl._tcp and _etcd-server._tcp in a domain.
#pragma once

#include <string>

#include "base/log.h"
#include "base/result.h"
#include "dns/name_service.h"
#include "member/settings.h"

namespace etcd::member {

using dns::NameService;
using dns::SrvRecord;

// What --initial-cluster would say: the record that is one of this member's advertised addresses has its name, the others have numbers. kInvalid with etcd's text if
// there are none, or none of them is this member.
Result<std::string> initial_cluster_from_dns(const Config& config, const NameService& names, base::Logger& logger);

}  // namespace etcd::member
