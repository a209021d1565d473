// The field lists (base/proto_fields.h) of the small requests in request.h. Range, Put, DeleteRange
// and Txn are decoded by hand.
#pragma once

#include "apply/request.h"
#include "base/field_list.h"

namespace etcd::apply {

using base::Is;

void each_field(Is<CompactionRequest> auto& m, auto&& visit) {
  visit(1, "revision", m.revision);
  visit(2, "physical", m.physical);
}

void each_field(Is<LeaseGrantRequest> auto& m, auto&& visit) {
  visit(1, "TTL", m.ttl_s);
  visit(2, "ID", m.id);
}

void each_field(Is<LeaseRevokeRequest> auto& m, auto&& visit) {
  visit(1, "ID", m.id);
}

void each_field(Is<LeaseCheckpointRequest::Item> auto& m, auto&& visit) {
  visit(1, "ID", m.id);
  visit(2, "remaining_TTL", m.remaining_ttl_s);
}

void each_field(Is<LeaseCheckpointRequest> auto& m, auto&& visit) {
  visit(1, "checkpoints", m.checkpoints);
}

void each_field(Is<AlarmRequest> auto& m, auto&& visit) {
  visit(1, "action", m.action);
  visit(2, "memberID", m.member);
  visit(3, "alarm", m.alarm);
}

void each_field(Is<ClusterVersionSetRequest> auto& m, auto&& visit) {
  visit(1, "ver", m.version);
}

void each_field(Is<MemberAttributes> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "client_urls", m.client_urls);
}

void each_field(Is<ClusterMemberAttrSetRequest> auto& m, auto&& visit) {
  visit(1, "member_ID", m.member);
  visit(2, "member_attributes", m.attributes);
}

void each_field(Is<DowngradeInfoSetRequest> auto& m, auto&& visit) {
  visit(1, "enabled", m.enabled);
  visit(2, "ver", m.version);
}

// Calls visit(kind, request) with an empty request of each type above.
void each_small_request(auto&& visit) {
  visit(RequestKind::kCompaction, CompactionRequest());
  visit(RequestKind::kLeaseGrant, LeaseGrantRequest());
  visit(RequestKind::kLeaseRevoke, LeaseRevokeRequest());
  visit(RequestKind::kAlarm, AlarmRequest());
  visit(RequestKind::kLeaseCheckpoint, LeaseCheckpointRequest());
  visit(RequestKind::kClusterVersionSet, ClusterVersionSetRequest());
  visit(RequestKind::kClusterMemberAttrSet, ClusterMemberAttrSetRequest());
  visit(RequestKind::kDowngradeInfoSet, DowngradeInfoSetRequest());
}

}  // namespace etcd::apply
