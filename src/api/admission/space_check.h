// Refuses a request that would take the database over its quota before it is proposed, and raises
// the alarm. This is the member's own estimate: the state machine checks again. On the loops.
#pragma once

#include <cstdint>

#include "api/lane.h"

namespace etcd::api {

// apply/check.h has the cost of each request.
bool fits_quota(Lane& lane, std::int64_t cost);
// Returns kNoSpaceQuota once the alarm is raised.
rpc::Task<Result<base::Rope>> refuse_for_quota(Lane& lane, std::int64_t deadline_ns);

}  // namespace etcd::api
