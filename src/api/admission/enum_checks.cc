#include "api/admission/enum_checks.h"

#include <string>

namespace etcd::api {

namespace {

template <typename Enum>
bool exists(Enum value, Enum last) {
  return value >= Enum{} && value <= last;
}

rpc::GrpcStatus invalid(const std::string& field) {
  return {rpc::GrpcCode::kInvalidArgument, "etcdserver: invalid " + field};
}

}  // namespace

std::optional<rpc::GrpcStatus> refuse_unknown_values(const apply::TxnRequest& request) {
  for (const apply::Compare& compare : request.compares) {
    if (!exists(compare.target, apply::CompareTarget::kLease)) return invalid("compare target");
    if (!exists(compare.result, apply::CompareResult::kNotEqual)) return invalid("compare result");
  }
  return std::nullopt;
}

std::optional<rpc::GrpcStatus> refuse_unknown_values(const apply::AlarmRequest& request) {
  if (!exists(request.action, apply::AlarmAction::kDeactivate)) return invalid("alarm action");
  if (!exists(request.alarm, cluster::AlarmType::kCorrupt)) return invalid("alarm type");
  return std::nullopt;
}

std::optional<rpc::GrpcStatus> refuse_unknown_values(const auth::Request& request) {
  const auto* const grant = std::get_if<auth::RoleGrantPermissionRequest>(&request);
  if (grant == nullptr || !grant->permission) return std::nullopt;
  if (!exists(grant->permission->type, auth::PermissionType::kReadWrite))
    return invalid("permission type");
  return std::nullopt;
}

}  // namespace etcd::api
