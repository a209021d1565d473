// The field lists (base/proto_fields.h) of the messages in messages.h. The client, etcdctl's JSON
// and the server's services all use them.
#pragma once

#include "base/field_list.h"
#include "client/messages.h"

namespace etcd::client {

using base::Is;

void each_field(Is<ResponseHeader> auto& m, auto&& visit) {
  visit(1, "cluster_id", m.cluster_id);
  visit(2, "member_id", m.member_id);
  visit(3, "revision", m.revision);
  visit(4, "raft_term", m.raft_term);
}

void each_field(Is<KeyValue> auto& m, auto&& visit) {
  visit.bytes(1, "key", m.key);
  visit(2, "create_revision", m.create_revision);
  visit(3, "mod_revision", m.mod_revision);
  visit(4, "version", m.version);
  visit.bytes(5, "value", m.value);
  visit(6, "lease", m.lease);
}

// Responses without fields of their own.
void each_field(
    Is<CompactionResponse, LeaseRevokeResponse, DefragmentResponse, MoveLeaderResponse,
       AuthEnableResponse, AuthDisableResponse, AuthUserAddResponse, AuthUserDeleteResponse,
       AuthUserChangePasswordResponse, AuthUserGrantRoleResponse, AuthUserRevokeRoleResponse,
       AuthRoleAddResponse, AuthRoleDeleteResponse, AuthRoleGrantPermissionResponse,
       AuthRoleRevokePermissionResponse> auto& m,
    auto&& visit) {
  visit(1, "header", m.header);
}

void each_field(
    Is<WatchProgressRequest, LeaseLeasesRequest, DefragmentRequest, AuthEnableRequest,
       AuthDisableRequest, AuthStatusRequest, AuthUserListRequest, AuthRoleListRequest> auto&,
    auto&&) {}

// ---- Keys

void each_field(Is<RangeResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "kvs", m.kvs);
  visit(3, "more", m.more);
  visit(4, "count", m.count);
}

void each_field(Is<RangeRequest, RangeStreamRequest> auto& m, auto&& visit) {
  visit.bytes(1, "key", m.key);
  visit.bytes(2, "range_end", m.range_end);
  visit(3, "limit", m.limit);
  visit(4, "revision", m.revision);
  visit(5, "sort_order", m.sort_order);
  visit(6, "sort_target", m.sort_target);
  visit(7, "serializable", m.serializable);
  visit(8, "keys_only", m.keys_only);
  visit(9, "count_only", m.count_only);
  visit(10, "min_mod_revision", m.min_mod_revision);
  visit(11, "max_mod_revision", m.max_mod_revision);
  visit(12, "min_create_revision", m.min_create_revision);
  visit(13, "max_create_revision", m.max_create_revision);
}

void each_field(Is<RangeStreamResponse> auto& m, auto&& visit) {
  visit(1, "range_response", m.range_response);
}

void each_field(Is<PutResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "prev_kv", m.prev_kv);
}

void each_field(Is<PutRequest> auto& m, auto&& visit) {
  visit.bytes(1, "key", m.key);
  visit.bytes(2, "value", m.value);
  visit(3, "lease", m.lease);
  visit(4, "prev_kv", m.prev_kv);
  visit(5, "ignore_value", m.ignore_value);
  visit(6, "ignore_lease", m.ignore_lease);
}

void each_field(Is<DeleteRangeResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "deleted", m.deleted);
  visit(3, "prev_kvs", m.prev_kvs);
}

void each_field(Is<DeleteRangeRequest> auto& m, auto&& visit) {
  visit.bytes(1, "key", m.key);
  visit.bytes(2, "range_end", m.range_end);
  visit(3, "prev_kv", m.prev_kv);
}

void each_field(Is<Compare> auto& m, auto&& visit) {
  visit(1, "result", m.result);
  visit(2, "target", m.target);
  visit.bytes(3, "key", m.key);
  if (m.target == CompareTarget::kVersion) visit(4, "version", m.number);
  if (m.target == CompareTarget::kCreate) visit(5, "create_revision", m.number);
  if (m.target == CompareTarget::kMod) visit(6, "mod_revision", m.number);
  if (m.target == CompareTarget::kValue) visit.bytes(7, "value", m.value);
  if (m.target == CompareTarget::kLease) visit(8, "lease", m.number);
  visit.bytes(64, "range_end", m.range_end);
}

void each_field(Is<RequestOp> auto& m, auto&& visit) {
  visit(1, "request_range", m.request_range);
  visit(2, "request_put", m.request_put);
  visit(3, "request_delete_range", m.request_delete_range);
  visit(4, "request_txn", m.request_txn);
}

void each_field(Is<ResponseOp> auto& m, auto&& visit) {
  visit(1, "response_range", m.response_range);
  visit(2, "response_put", m.response_put);
  visit(3, "response_delete_range", m.response_delete_range);
  visit(4, "response_txn", m.response_txn);
}

void each_field(Is<TxnRequest> auto& m, auto&& visit) {
  visit(1, "compare", m.compare);
  visit(2, "success", m.success);
  visit(3, "failure", m.failure);
}

void each_field(Is<TxnResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "succeeded", m.succeeded);
  visit(3, "responses", m.responses);
}

void each_field(Is<CompactionRequest> auto& m, auto&& visit) {
  visit(1, "revision", m.revision);
  visit(2, "physical", m.physical);
}

// ---- Watches

void each_field(Is<Event> auto& m, auto&& visit) {
  visit(1, "type", m.type);
  visit(2, "kv", m.kv);
  visit(3, "prev_kv", m.prev_kv);
}

void each_field(Is<WatchCreateRequest> auto& m, auto&& visit) {
  visit.bytes(1, "key", m.key);
  visit.bytes(2, "range_end", m.range_end);
  visit(3, "start_revision", m.start_revision);
  visit(4, "progress_notify", m.progress_notify);
  visit(5, "filters", m.filters);
  visit(6, "prev_kv", m.prev_kv);
  visit(7, "watch_id", m.watch_id);
  visit(8, "fragment", m.fragment);
}

void each_field(Is<WatchCancelRequest> auto& m, auto&& visit) {
  visit(1, "watch_id", m.watch_id);
}

void each_field(Is<WatchRequest> auto& m, auto&& visit) {
  visit(1, "create_request", m.create_request);
  visit(2, "cancel_request", m.cancel_request);
  visit(3, "progress_request", m.progress_request);
}

void each_field(Is<WatchResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "watch_id", m.watch_id);
  visit(3, "created", m.created);
  visit(4, "canceled", m.canceled);
  visit(5, "compact_revision", m.compact_revision);
  visit(6, "cancel_reason", m.cancel_reason);
  visit(7, "fragment", m.fragment);
  visit(11, "events", m.events);
}

// ---- Leases

void each_field(Is<LeaseGrantRequest> auto& m, auto&& visit) {
  visit(1, "TTL", m.TTL);
  visit(2, "ID", m.ID);
}

void each_field(Is<LeaseGrantResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "ID", m.ID);
  visit(3, "TTL", m.TTL);
  visit(4, "error", m.error);
}

void each_field(Is<LeaseRevokeRequest, LeaseKeepAliveRequest, LeaseStatus> auto& m, auto&& visit) {
  visit(1, "ID", m.ID);
}

void each_field(Is<LeaseKeepAliveResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "ID", m.ID);
  visit(3, "TTL", m.TTL);
}

void each_field(Is<LeaseTimeToLiveRequest> auto& m, auto&& visit) {
  visit(1, "ID", m.ID);
  visit(2, "keys", m.keys);
}

void each_field(Is<LeaseTimeToLiveResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "ID", m.ID);
  visit(3, "TTL", m.TTL);
  visit(4, "grantedTTL", m.grantedTTL);
  visit.bytes(5, "keys", m.keys);
}

void each_field(Is<LeaseLeasesResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "leases", m.leases);
}

// ---- Members

void each_field(Is<Member> auto& m, auto&& visit) {
  visit(1, "ID", m.ID);
  visit(2, "name", m.name);
  visit(3, "peerURLs", m.peerURLs);
  visit(4, "clientURLs", m.clientURLs);
  visit(5, "isLearner", m.isLearner);
}

void each_field(Is<MemberListRequest> auto& m, auto&& visit) {
  visit(1, "linearizable", m.linearizable);
}

void each_field(Is<MemberListResponse, MemberRemoveResponse, MemberUpdateResponse,
                   MemberPromoteResponse> auto& m,
                auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "members", m.members);
}

void each_field(Is<MemberAddRequest> auto& m, auto&& visit) {
  visit(1, "peerURLs", m.peerURLs);
  visit(2, "isLearner", m.isLearner);
}

void each_field(Is<MemberAddResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "member", m.member);
  visit(3, "members", m.members);
}

void each_field(Is<MemberRemoveRequest, MemberPromoteRequest> auto& m, auto&& visit) {
  visit(1, "ID", m.ID);
}

void each_field(Is<MemberUpdateRequest> auto& m, auto&& visit) {
  visit(1, "ID", m.ID);
  visit(2, "peerURLs", m.peerURLs);
}

// ---- Maintenance

void each_field(Is<AlarmMember> auto& m, auto&& visit) {
  visit(1, "memberID", m.memberID);
  visit(2, "alarm", m.alarm);
}

void each_field(Is<AlarmRequest> auto& m, auto&& visit) {
  visit(1, "action", m.action);
  visit(2, "memberID", m.memberID);
  visit(3, "alarm", m.alarm);
}

void each_field(Is<AlarmResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "alarms", m.alarms);
}

void each_field(Is<DowngradeInfo> auto& m, auto&& visit) {
  visit(1, "enabled", m.enabled);
  visit(2, "targetVersion", m.targetVersion);
}

void each_field(Is<StatusResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "version", m.version);
  visit(3, "dbSize", m.dbSize);
  visit(4, "leader", m.leader);
  visit(5, "raftIndex", m.raftIndex);
  visit(6, "raftTerm", m.raftTerm);
  visit(7, "raftAppliedIndex", m.raftAppliedIndex);
  visit(8, "errors", m.errors);
  visit(9, "dbSizeInUse", m.dbSizeInUse);
  visit(10, "isLearner", m.isLearner);
  visit(11, "storageVersion", m.storageVersion);
  visit(12, "dbSizeQuota", m.dbSizeQuota);
  visit(13, "downgradeInfo", m.downgradeInfo);
  visit(100, "etcdpp_version", m.etcdpp_version);
}

void each_field(Is<StatusRequest> auto& m, auto&& visit) {
  visit(100, "wants_etcdpp_version", m.wants_etcdpp_version);
}

void each_field(Is<HashKVRequest> auto& m, auto&& visit) {
  visit(1, "revision", m.revision);
}

void each_field(Is<HashKVResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "hash", m.hash);
  visit(3, "compact_revision", m.compact_revision);
  visit(4, "hash_revision", m.hash_revision);
}

void each_field(Is<SnapshotRequest> auto& m, auto&& visit) {
  visit(100, "wants_crc32c", m.wants_crc32c);
}

void each_field(Is<SnapshotResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "remaining_bytes", m.remaining_bytes);
  visit.bytes(3, "blob", m.blob);
  visit(4, "version", m.version);
  visit.bytes(100, "crc32c", m.crc32c);
}

void each_field(Is<MoveLeaderRequest> auto& m, auto&& visit) {
  visit(1, "targetID", m.targetID);
}

void each_field(Is<DowngradeRequest> auto& m, auto&& visit) {
  visit(1, "action", m.action);
  visit(2, "version", m.version);
}

void each_field(Is<DowngradeResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "version", m.version);
}

// ---- Users and roles

void each_field(Is<Permission> auto& m, auto&& visit) {
  visit(1, "permType", m.permType);
  visit.bytes(2, "key", m.key);
  visit.bytes(3, "range_end", m.range_end);
}

void each_field(Is<AuthStatusResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "enabled", m.enabled);
  visit(3, "authRevision", m.authRevision);
}

void each_field(Is<AuthenticateResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "token", m.token);
}

void each_field(Is<AuthenticateRequest, AuthUserChangePasswordRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "password", m.password);
}

void each_field(Is<UserAddOptions> auto& m, auto&& visit) {
  visit(1, "no_password", m.no_password);
}

void each_field(Is<AuthUserAddRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "password", m.password);
  visit(3, "options", m.options);
}

void each_field(Is<AuthUserGetRequest, AuthUserDeleteRequest, AuthRoleAddRequest> auto& m,
                auto&& visit) {
  visit(1, "name", m.name);
}

void each_field(Is<AuthUserGetResponse, AuthRoleListResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "roles", m.roles);
}

void each_field(Is<AuthUserListResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "users", m.users);
}

void each_field(Is<AuthUserGrantRoleRequest> auto& m, auto&& visit) {
  visit(1, "user", m.user);
  visit(2, "role", m.role);
}

void each_field(Is<AuthUserRevokeRoleRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "role", m.role);
}

void each_field(Is<AuthRoleGetRequest, AuthRoleDeleteRequest> auto& m, auto&& visit) {
  visit(1, "role", m.role);
}

void each_field(Is<AuthRoleGetResponse> auto& m, auto&& visit) {
  visit(1, "header", m.header);
  visit(2, "perm", m.perm);
}

void each_field(Is<AuthRoleGrantPermissionRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "perm", m.perm);
}

void each_field(Is<AuthRoleRevokePermissionRequest> auto& m, auto&& visit) {
  visit(1, "role", m.role);
  visit.bytes(2, "key", m.key);
  visit.bytes(3, "range_end", m.range_end);
}

}  // namespace etcd::client
