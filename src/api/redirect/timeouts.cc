#include "api/redirect/timeouts.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "api/client_kind.h"
#include "api/errors.h"
#include "apply/request.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr std::array<std::string_view, 11> kRepeatableMethods = {
    "Alarm", "LeaseGrant", "LeaseLeases", "LeaseRevoke", "LeaseTimeToLive", "MemberList",
    "Range", "RoleGet",    "RoleList",    "UserGet",     "UserList"};

}  // namespace

bool is_unrepeated_read(const rpc::UnaryCall& call) {
  const std::string_view method = call.info().method->name;
  if (method != "Txn") return method == "Authenticate" || method == "Leader";
  const auto txn = apply::decode_txn(call.request().view());
  return txn && txn->is_read_only();
}

bool is_repeatable(const rpc::CallInfo& call) {
  return std::ranges::find(kRepeatableMethods, call.method->name) != kRepeatableMethods.end();
}

rpc::GrpcStatus timeout_without_leader(const rpc::UnaryCall& call) {
  if (!is_repeatable(call.info()) && !is_unrepeated_read(call))
    return to_status(Error{Errc::kDeadlineExceeded});
  rpc::GrpcStatus status = to_status(Error{Errc::kTimeout});
  // etcd's election service passes on the text of an error, but not its code.
  if (call.info().method->name == "Leader") status.code = rpc::GrpcCode::kUnknown;
  return status;
}

// Go's client retries even a write after the server's DEADLINE_EXCEEDED.
bool is_retried_without_leader(const rpc::UnaryCall& call) {
  if (is_unrepeated_read(call)) return false;
  return is_repeatable(call.info()) || kind_of_client(call.info().metadata) == ClientKind::kGo;
}

}  // namespace etcd::api
