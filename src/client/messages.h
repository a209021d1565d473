// The requests and responses of etcd's API as plain values, with the protocol's names. Each request
// knows its gRPC method, so that Client::call(request) can send it.
//
// Zero values are the protocol's defaults. A std::optional is a field that may be missing. A
// std::string can hold any bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::client {

struct Method {
  std::string_view path;
  // The request may be sent again after a lost connection, because a second execution changes
  // nothing.
  bool is_repeatable = false;
};

struct ResponseHeader {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;  // of the member that responded
  std::int64_t revision = 0;    // of the key space; 0 if it does not apply
  std::uint64_t raft_term = 0;
  friend bool operator==(const ResponseHeader&, const ResponseHeader&) = default;
};

struct KeyValue {
  std::string key;
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0;  // 1 when the key is created; each change increments it
  std::string value;
  std::int64_t lease = 0;  // 0: none
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// The range_end for all keys that begin with `prefix`. If the prefix is empty, send "\0" as the
// key: servers reject an empty one.
std::string end_of_prefix(std::string_view prefix);
// The range_end for all keys from the given one on. It is also the key to begin with for all keys.
inline const std::string kToTheEnd = std::string(1, '\0');

// ---- Keys

enum class SortOrder : std::int32_t { kNone, kAscend, kDescend };
enum class SortTarget : std::int32_t { kKey, kVersion, kCreate, kMod, kValue };

struct RangeResponse {
  ResponseHeader header;
  std::vector<KeyValue> kvs;
  bool more = false;       // `limit` cut the response
  std::int64_t count = 0;  // of all keys in the range
};
struct RangeRequest {
  using Response = RangeResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/Range", true};

  std::string key;
  std::string range_end;  // empty: only `key`
  std::int64_t limit = 0;
  std::int64_t revision = 0;  // 0: the newest
  SortOrder sort_order = SortOrder::kNone;
  SortTarget sort_target = SortTarget::kKey;
  bool serializable = false;  // read the member's own state, which may be old
  bool keys_only = false;
  bool count_only = false;
  std::int64_t min_mod_revision = 0;
  std::int64_t max_mod_revision = 0;
  std::int64_t min_create_revision = 0;
  std::int64_t max_create_revision = 0;
};

// Like RangeRequest, but with a stream of responses, for Client::read(). Needs etcd 3.7.
struct RangeStreamResponse {
  RangeResponse range_response;
};
struct RangeStreamRequest : RangeRequest {
  using Response = RangeStreamResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/RangeStream", true};
};

struct PutResponse {
  ResponseHeader header;
  std::optional<KeyValue> prev_kv;
};
struct PutRequest {
  using Response = PutResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/Put"};

  std::string key;
  std::string value;
  std::int64_t lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
};

struct DeleteRangeResponse {
  ResponseHeader header;
  std::int64_t deleted = 0;
  std::vector<KeyValue> prev_kvs;
};
struct DeleteRangeRequest {
  using Response = DeleteRangeResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/DeleteRange"};

  std::string key;
  std::string range_end;
  bool prev_kv = false;
};

enum class CompareResult : std::int32_t { kEqual, kGreater, kLess, kNotEqual };
enum class CompareTarget : std::int32_t { kVersion, kCreate, kMod, kValue, kLease };

struct Compare {
  CompareResult result = CompareResult::kEqual;
  CompareTarget target = CompareTarget::kVersion;
  std::string key;
  std::int64_t number = 0;  // to compare a version, revision or lease with
  std::string value;        // to compare a value with
  std::string range_end;    // the comparison must hold for all keys of the range
};

struct TxnRequest;
struct TxnResponse;

// Exactly one of the fields is set.
struct RequestOp {
  std::optional<RangeRequest> request_range = {};
  std::optional<PutRequest> request_put = {};
  std::optional<DeleteRangeRequest> request_delete_range = {};
  std::vector<TxnRequest> request_txn;  // at most one
};
struct ResponseOp {
  std::optional<RangeResponse> response_range = {};
  std::optional<PutResponse> response_put = {};
  std::optional<DeleteRangeResponse> response_delete_range = {};
  std::vector<TxnResponse> response_txn;  // at most one
};

struct TxnResponse {
  ResponseHeader header;
  bool succeeded = false;  // all comparisons held
  std::vector<ResponseOp> responses;
};
struct TxnRequest {
  using Response = TxnResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/Txn"};

  std::vector<Compare> compare;
  std::vector<RequestOp> success;
  std::vector<RequestOp> failure;
};

struct CompactionResponse {
  ResponseHeader header;
};
struct CompactionRequest {
  using Response = CompactionResponse;
  static constexpr Method kMethod{"/etcdserverpb.KV/Compact"};

  std::int64_t revision = 0;
  bool physical = false;  // respond only after the old revisions are removed from the database
};

// ---- Watches: see watch.h

enum class EventType : std::int32_t { kPut, kDelete };
struct Event {
  EventType type = EventType::kPut;
  KeyValue kv;
  std::optional<KeyValue> prev_kv;
};

struct WatchCreateRequest {
  std::string key;
  std::string range_end;
  std::int64_t start_revision = 0;  // 0: from now on
  bool progress_notify = false;
  std::vector<std::int32_t> filters;  // 0: no puts, 1: no deletes
  bool prev_kv = false;
  std::int64_t watch_id = 0;
  bool fragment = false;
};
struct WatchCancelRequest {
  std::int64_t watch_id = 0;
};
struct WatchProgressRequest {};
struct WatchRequest {
  std::optional<WatchCreateRequest> create_request = {};
  std::optional<WatchCancelRequest> cancel_request = {};
  std::optional<WatchProgressRequest> progress_request = {};
};
struct WatchResponse {
  ResponseHeader header;
  std::int64_t watch_id = 0;
  bool created = false;
  bool canceled = false;
  std::int64_t compact_revision = 0;
  std::string cancel_reason;
  bool fragment = false;
  std::vector<Event> events;
};

// ---- Leases

struct LeaseGrantResponse {
  ResponseHeader header;
  std::int64_t ID = 0;
  std::int64_t TTL = 0;
  std::string error;
};
struct LeaseGrantRequest {
  using Response = LeaseGrantResponse;
  static constexpr Method kMethod{"/etcdserverpb.Lease/LeaseGrant", true};

  std::int64_t TTL = 0;  // in seconds
  std::int64_t ID = 0;   // 0: the server chooses
};

struct LeaseRevokeResponse {
  ResponseHeader header;
};
struct LeaseRevokeRequest {
  using Response = LeaseRevokeResponse;
  static constexpr Method kMethod{"/etcdserverpb.Lease/LeaseRevoke", true};

  std::int64_t ID = 0;
};

struct LeaseKeepAliveRequest {
  std::int64_t ID = 0;
};
struct LeaseKeepAliveResponse {
  ResponseHeader header;
  std::int64_t ID = 0;
  std::int64_t TTL = 0;  // 0: the lease does not exist anymore
};

struct LeaseTimeToLiveResponse {
  ResponseHeader header;
  std::int64_t ID = 0;
  std::int64_t TTL = 0;  // -1: the lease does not exist
  std::int64_t grantedTTL = 0;
  std::vector<std::string> keys;
};
struct LeaseTimeToLiveRequest {
  using Response = LeaseTimeToLiveResponse;
  static constexpr Method kMethod{"/etcdserverpb.Lease/LeaseTimeToLive", true};

  std::int64_t ID = 0;
  bool keys = false;
};

struct LeaseStatus {
  std::int64_t ID = 0;
};
struct LeaseLeasesResponse {
  ResponseHeader header;
  std::vector<LeaseStatus> leases;
};
struct LeaseLeasesRequest {
  using Response = LeaseLeasesResponse;
  static constexpr Method kMethod{"/etcdserverpb.Lease/LeaseLeases", true};
};

// ---- Members

struct Member {
  std::uint64_t ID = 0;
  std::string name;  // empty until the member has started
  std::vector<std::string> peerURLs;
  std::vector<std::string> clientURLs;
  bool isLearner = false;
};

struct MemberListResponse {
  ResponseHeader header;
  std::vector<Member> members;
};
struct MemberListRequest {
  using Response = MemberListResponse;
  static constexpr Method kMethod{"/etcdserverpb.Cluster/MemberList", true};

  bool linearizable = false;
};

struct MemberAddResponse {
  ResponseHeader header;
  std::optional<Member> member;
  std::vector<Member> members;
};
struct MemberAddRequest {
  using Response = MemberAddResponse;
  static constexpr Method kMethod{"/etcdserverpb.Cluster/MemberAdd"};

  std::vector<std::string> peerURLs;
  bool isLearner = false;
};

struct MemberRemoveResponse {
  ResponseHeader header;
  std::vector<Member> members;
};
struct MemberRemoveRequest {
  using Response = MemberRemoveResponse;
  static constexpr Method kMethod{"/etcdserverpb.Cluster/MemberRemove"};

  std::uint64_t ID = 0;
};

struct MemberUpdateResponse {
  ResponseHeader header;
  std::vector<Member> members;
};
struct MemberUpdateRequest {
  using Response = MemberUpdateResponse;
  static constexpr Method kMethod{"/etcdserverpb.Cluster/MemberUpdate"};

  std::uint64_t ID = 0;
  std::vector<std::string> peerURLs;
};

struct MemberPromoteResponse {
  ResponseHeader header;
  std::vector<Member> members;
};
struct MemberPromoteRequest {
  using Response = MemberPromoteResponse;
  static constexpr Method kMethod{"/etcdserverpb.Cluster/MemberPromote"};

  std::uint64_t ID = 0;
};

// ---- Maintenance

enum class AlarmType : std::int32_t { kNone, kNoSpace, kCorrupt };
enum class AlarmAction : std::int32_t { kGet, kActivate, kDeactivate };

struct AlarmMember {
  std::uint64_t memberID = 0;
  AlarmType alarm = AlarmType::kNone;
};
struct AlarmResponse {
  ResponseHeader header;
  std::vector<AlarmMember> alarms;
};
struct AlarmRequest {
  using Response = AlarmResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/Alarm", true};

  AlarmAction action = AlarmAction::kGet;
  std::uint64_t memberID = 0;
  AlarmType alarm = AlarmType::kNone;
};

struct DowngradeInfo {
  bool enabled = false;
  std::string targetVersion;
};
struct StatusResponse {
  ResponseHeader header;
  std::string version;
  std::int64_t dbSize = 0;
  std::uint64_t leader = 0;  // 0: none
  std::uint64_t raftIndex = 0;
  std::uint64_t raftTerm = 0;
  std::uint64_t raftAppliedIndex = 0;
  std::vector<std::string> errors;
  std::int64_t dbSizeInUse = 0;
  bool isLearner = false;
  std::string storageVersion;
  std::int64_t dbSizeQuota = 0;
  std::optional<DowngradeInfo> downgradeInfo;
  std::string etcdpp_version = {};  // It is empty unless it was requested from etcd++.
};
struct StatusRequest {
  using Response = StatusResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/Status", true};

  // Asks for `etcdpp_version` in the response. Go's etcd ignores it.
  bool wants_etcdpp_version = false;
};

struct DefragmentResponse {
  ResponseHeader header;
};
struct DefragmentRequest {
  using Response = DefragmentResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/Defragment"};
};

struct HashKVResponse {
  ResponseHeader header;
  std::uint32_t hash = 0;
  std::int64_t compact_revision = 0;
  std::int64_t hash_revision = 0;
};
struct HashKVRequest {
  using Response = HashKVResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/HashKV", true};

  std::int64_t revision = 0;
};

// For Client::read(). The blobs are the database, followed by its SHA-256.
struct SnapshotResponse {
  ResponseHeader header;
  std::uint64_t remaining_bytes = 0;
  std::string blob;
  std::string version;
  std::string crc32c;  // of all blobs so far, 8 bytes; empty if the server does not send it
};
struct SnapshotRequest {
  using Response = SnapshotResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/Snapshot", true};

  // Asks for `crc32c` in each response instead of the SHA-256 in the last blob. Go's etcd ignores
  // it.
  bool wants_crc32c = false;
};

struct MoveLeaderResponse {
  ResponseHeader header;
};
struct MoveLeaderRequest {
  using Response = MoveLeaderResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/MoveLeader", true};

  std::uint64_t targetID = 0;
};

enum class DowngradeAction : std::int32_t { kValidate, kEnable, kCancel };
struct DowngradeResponse {
  ResponseHeader header;
  std::string version;
};
struct DowngradeRequest {
  using Response = DowngradeResponse;
  static constexpr Method kMethod{"/etcdserverpb.Maintenance/Downgrade"};

  DowngradeAction action = DowngradeAction::kValidate;
  std::string version;
};

// ---- Users and roles

enum class PermissionType : std::int32_t { kRead, kWrite, kReadWrite };
struct Permission {
  PermissionType permType = PermissionType::kRead;
  std::string key;
  std::string range_end;
};

struct AuthEnableResponse {
  ResponseHeader header;
};
struct AuthEnableRequest {
  using Response = AuthEnableResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/AuthEnable"};
};

struct AuthDisableResponse {
  ResponseHeader header;
};
struct AuthDisableRequest {
  using Response = AuthDisableResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/AuthDisable"};
};

struct AuthStatusResponse {
  ResponseHeader header;
  bool enabled = false;
  std::uint64_t authRevision = 0;
};
struct AuthStatusRequest {
  using Response = AuthStatusResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/AuthStatus", true};
};

struct AuthenticateResponse {
  ResponseHeader header;
  std::string token;
};
struct AuthenticateRequest {
  using Response = AuthenticateResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/Authenticate", true};

  std::string name;
  std::string password;
};

struct UserAddOptions {
  bool no_password = false;
};
struct AuthUserAddResponse {
  ResponseHeader header;
};
struct AuthUserAddRequest {
  using Response = AuthUserAddResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserAdd"};

  std::string name;
  std::string password;
  std::optional<UserAddOptions> options;
};

struct AuthUserGetResponse {
  ResponseHeader header;
  std::vector<std::string> roles;
};
struct AuthUserGetRequest {
  using Response = AuthUserGetResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserGet", true};

  std::string name;
};

struct AuthUserListResponse {
  ResponseHeader header;
  std::vector<std::string> users;
};
struct AuthUserListRequest {
  using Response = AuthUserListResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserList", true};
};

struct AuthUserDeleteResponse {
  ResponseHeader header;
};
struct AuthUserDeleteRequest {
  using Response = AuthUserDeleteResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserDelete"};

  std::string name;
};

struct AuthUserChangePasswordResponse {
  ResponseHeader header;
};
struct AuthUserChangePasswordRequest {
  using Response = AuthUserChangePasswordResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserChangePassword"};

  std::string name;
  std::string password;
};

struct AuthUserGrantRoleResponse {
  ResponseHeader header;
};
struct AuthUserGrantRoleRequest {
  using Response = AuthUserGrantRoleResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserGrantRole"};

  std::string user;
  std::string role;
};

struct AuthUserRevokeRoleResponse {
  ResponseHeader header;
};
struct AuthUserRevokeRoleRequest {
  using Response = AuthUserRevokeRoleResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/UserRevokeRole"};

  std::string name;
  std::string role;
};

struct AuthRoleAddResponse {
  ResponseHeader header;
};
struct AuthRoleAddRequest {
  using Response = AuthRoleAddResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleAdd"};

  std::string name;
};

struct AuthRoleGetResponse {
  ResponseHeader header;
  std::vector<Permission> perm;
};
struct AuthRoleGetRequest {
  using Response = AuthRoleGetResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleGet", true};

  std::string role;
};

struct AuthRoleListResponse {
  ResponseHeader header;
  std::vector<std::string> roles;
};
struct AuthRoleListRequest {
  using Response = AuthRoleListResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleList", true};
};

struct AuthRoleDeleteResponse {
  ResponseHeader header;
};
struct AuthRoleDeleteRequest {
  using Response = AuthRoleDeleteResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleDelete"};

  std::string role;
};

struct AuthRoleGrantPermissionResponse {
  ResponseHeader header;
};
struct AuthRoleGrantPermissionRequest {
  using Response = AuthRoleGrantPermissionResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleGrantPermission"};

  std::string name;
  std::optional<Permission> perm;
};

struct AuthRoleRevokePermissionResponse {
  ResponseHeader header;
};
struct AuthRoleRevokePermissionRequest {
  using Response = AuthRoleRevokePermissionResponse;
  static constexpr Method kMethod{"/etcdserverpb.Auth/RoleRevokePermission"};

  std::string role;
  std::string key;
  std::string range_end;
};

}  // namespace etcd::client
