#include "api/fence.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace etcd::api {

namespace {

// Logins and changes of the cluster are not among them: only the member that gets such a request
// checks the password or the permission, and its users may be wrong.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kMethodsOfFencedMembers = {{
    {"etcdserverpb.Cluster", "MemberList"},
    {"etcdserverpb.Maintenance", "Hash"},
    {"etcdserverpb.Maintenance", "HashKV"},
    {"etcdserverpb.Maintenance", "Status"},
}};

}  // namespace

Status check_not_fenced(node::Node& node) {
  if (!node.integrity().is_fenced()) return {};
  const std::string reason(describe_outage(node::Outage::kFenced, node.integrity()));
  return fail(Errc::kCannotServe, "etcdserver: " + reason);
}

std::string_view describe_outage(node::Outage outage, const node::Integrity& integrity) {
  if (outage == node::Outage::kFenced && is_rolled_back(integrity))
    return "this member's data directory was rolled back";
  return node::reason_of(outage);
}

bool is_rolled_back(const node::Integrity& integrity) {
  const auto fault = integrity.fault();
  return fault && fault->is_rollback();
}

bool passes_fence(const rpc::Method& method) {
  const std::pair<std::string_view, std::string_view> name(method.service, method.name);
  return method.service == "grpc.health.v1.Health" ||
         std::ranges::find(kMethodsOfFencedMembers, name) != kMethodsOfFencedMembers.end();
}

std::string describe_condition(const node::Integrity& integrity) {
  const node::Condition condition = integrity.condition();
  if (condition == node::Condition::kSound) return {};
  std::string text = "condition:" + std::string(node::name_of(condition));
  if (const auto fault = integrity.fault()) text += " (" + fault->detail + ")";
  return text;
}

}  // namespace etcd::api
