// Enum values that etcd's API does not have. Protobuf lets them pass, and so does etcd; but an etcd
// that reads them in its log while the cluster is being downgraded ends. So nothing that goes into
// the log may have any.
#pragma once

#include <optional>

#include "apply/request.h"
#include "auth/request.h"
#include "rpc/status.h"

namespace etcd::api {

// Why the request is refused: kInvalidArgument, with the name of the field; nothing if all its
// values exist. A sort order is apply::check_range's to judge.
std::optional<rpc::GrpcStatus> refuse_unknown_values(const apply::TxnRequest& request);
std::optional<rpc::GrpcStatus> refuse_unknown_values(const apply::AlarmRequest& request);
std::optional<rpc::GrpcStatus> refuse_unknown_values(const auth::Request& request);

}  // namespace etcd::api
