// How etcd times out a unary call, and whether the client then retries it. Pure.
#pragma once

#include "rpc/call.h"
#include "rpc/status.h"

namespace etcd::api {

// Returns whether Go's client and ours retry the method after any UNAVAILABLE.
bool is_repeatable(const rpc::CallInfo& call);

// Returns whether the call is a read that Go's client does not retry after a timeout.
bool is_unrepeated_read(const rpc::UnaryCall& call);

// Returns the answer to a call that has had no effect, and has waited for a leader in vain.
rpc::GrpcStatus timeout_without_leader(const rpc::UnaryCall& call);

// Returns whether the client retries after that answer, so that its application keeps waiting.
bool is_retried_without_leader(const rpc::UnaryCall& call);

}  // namespace etcd::api
