// What a starting server says of its quota and its ports: etcd's lines. Tools wait for the last
// one.
#pragma once

#include "base/log.h"
#include "member/settings.h"
#include "node/node.h"

namespace etcd::member {

void log_ports(const MemberConfig& member, base::Logger& logger);
// How much the db may hold.
void log_quota(std::int64_t quota_bytes, base::Logger& logger);
// Warns of requests that may be too large for the log and the other members.
void log_request_limit(std::uint64_t max_request_bytes, base::Logger& logger);
// The member takes part in its cluster from here on.
void log_member_starts(const node::NodeStatus& status, const std::string& cluster_version,
                       base::Logger& logger);
// "now serving peer/client/metrics"
void log_serving(const Config& config, MemberId member, base::Logger& logger);

}  // namespace etcd::member
