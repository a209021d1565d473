// The fence, as clients meet it. A member whose state differs from the majority's answers only the
// calls that an operator needs to examine it, and ends all streams that would pass its state on.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "node/node.h"
#include "rpc/service.h"

namespace etcd::api {

// Returns the error, UNAVAILABLE to clients, if the member is fenced. Any thread.
Status check_not_fenced(node::Node& node);
// Like node::reason_of(), but it names a rollback that has caused the fence.
std::string_view describe_outage(node::Outage outage, const node::Integrity& integrity);
bool is_rolled_back(const node::Integrity& integrity);
// Returns whether a fenced member still answers the method.
bool passes_fence(const rpc::Method& method);
// Returns the line for Status.errors; it is empty while the member is sound.
std::string describe_condition(const node::Integrity& integrity);

}  // namespace etcd::api
