#include "api/requests/describe.h"

#include <algorithm>
#include <array>

#include "api/request_stats.h"
#include "apply/check.h"
#include "apply/request.h"
#include "base/url.h"
#include "base/wire.h"
#include "cluster/member.h"
#include "mvcc/changes.h"
#include "mvcc/key_value.h"

namespace etcd::api {

namespace {

// It says what the first fields of a request are.
enum class Leads : std::uint8_t {
  kNothing,
  kUser,
  kUserAndRole,
  kRole,
  kMember,
  kPeerUrl,
  kRevision,
  kLease,
  kLockName,
  kLockKey,
  kLeaderKey,
};

struct MethodRow {
  std::string_view name;
  MethodClass kind;
  Leads leads = Leads::kNothing;
};

// A method without a row only reads. A login has none, because users mistype passwords as names.
constexpr std::array<MethodRow, 30> kMethodRows = {{
    {"Put", MethodClass::kWrite},
    {"Txn", MethodClass::kDeletion},
    {"DeleteRange", MethodClass::kDeletion},
    {"LeaseGrant", MethodClass::kWrite},
    {"LeaseRevoke", MethodClass::kRemoval, Leads::kLease},
    {"LeaseTimeToLive", MethodClass::kRead, Leads::kLease},
    {"Compact", MethodClass::kRemoval, Leads::kRevision},
    {"Lock", MethodClass::kWait, Leads::kLockName},
    {"Unlock", MethodClass::kDeletion, Leads::kLockKey},
    {"Campaign", MethodClass::kWait, Leads::kLockName},
    {"Proclaim", MethodClass::kWrite},
    {"Resign", MethodClass::kDeletion, Leads::kLeaderKey},
    {"MemberAdd", MethodClass::kRemoval, Leads::kPeerUrl},
    {"MemberRemove", MethodClass::kRemoval, Leads::kMember},
    {"MemberUpdate", MethodClass::kRemoval, Leads::kMember},
    {"MemberPromote", MethodClass::kRemoval, Leads::kMember},
    {"MoveLeader", MethodClass::kWrite, Leads::kMember},
    {"Defragment", MethodClass::kWrite},
    {"Downgrade", MethodClass::kWrite},
    {"AuthEnable", MethodClass::kRemoval},
    {"AuthDisable", MethodClass::kRemoval},
    {"UserAdd", MethodClass::kRemoval, Leads::kUser},
    {"UserDelete", MethodClass::kRemoval, Leads::kUser},
    {"UserChangePassword", MethodClass::kRemoval, Leads::kUser},
    {"UserGrantRole", MethodClass::kRemoval, Leads::kUserAndRole},
    {"UserRevokeRole", MethodClass::kRemoval, Leads::kUserAndRole},
    {"RoleAdd", MethodClass::kRemoval, Leads::kRole},
    {"RoleDelete", MethodClass::kRemoval, Leads::kRole},
    {"RoleGrantPermission", MethodClass::kRemoval, Leads::kRole},
    {"RoleRevokePermission", MethodClass::kRemoval, Leads::kRole},
}};

MethodRow row_of(std::string_view method) {
  const auto* const row = std::ranges::find(kMethodRows, method, &MethodRow::name);
  return row == kMethodRows.end() ? MethodRow{method, MethodClass::kRead} : *row;
}

base::WireField last_field(std::string_view message, std::uint32_t number) {
  base::WireField last;
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == number) last = *field;
  }
  return last;
}

void add_operation(RequestRecord& record, RecordedOperation::Type type, std::string_view key,
                   std::string_view range_end, LeaseId lease = {}) {
  if (record.operations.size() == kMaxRecordedOperations) {
    ++record.omitted_operations;
    return;
  }
  record.operations.push_back(
      {type, std::string(recorded_part(key)), std::string(recorded_part(range_end)), lease});
}

void add_operation(RequestRecord& record, const apply::RangeRequest& range) {
  add_operation(record, RecordedOperation::Type::kRange, range.key, range.range_end);
}

void add_operation(RequestRecord& record, const apply::PutRequest& put) {
  add_operation(record, RecordedOperation::Type::kPut, put.key, {}, put.lease);
}

void add_operation(RequestRecord& record, const apply::DeleteRangeRequest& deletion) {
  add_operation(record, RecordedOperation::Type::kDelete, deletion.key, deletion.range_end);
}

template <typename Request>
void add_decoded(RequestRecord& record, const Result<Request>& request) {
  if (request) add_operation(record, *request);
}

void describe_txn(const apply::TxnRequest& txn, const base::Rope* response, RequestRecord& record) {
  if (response == nullptr) {
    for (const auto& deletion : txn.deletes) add_operation(record, deletion);
    for (const auto& put : txn.puts) add_operation(record, put);
    for (const auto& range : txn.ranges) add_operation(record, range);
    return;
  }
  if (!record.succeeded) record.succeeded = leading_number(*response, 2) != 0;
  const apply::TxnRequest::Slice taken =
      *record.succeeded ? txn.parts[0].success : txn.parts[0].failure;
  for (std::uint32_t i = taken.begin; i < taken.end; ++i) {
    const apply::TxnOp& op = txn.ops[i];
    switch (op.kind) {
      case apply::TxnOp::Kind::kRange: add_operation(record, txn.ranges[op.place]); break;
      case apply::TxnOp::Kind::kPut: add_operation(record, txn.puts[op.place]); break;
      case apply::TxnOp::Kind::kDeleteRange: add_operation(record, txn.deletes[op.place]); break;
      case apply::TxnOp::Kind::kTxn:
        add_operation(record, RecordedOperation::Type::kTxn, {}, {});
        break;
      case apply::TxnOp::Kind::kNone: break;
    }
  }
}

// A refused transaction may have any number of operations. If it has many, they are only counted.
void describe_encoded_txn(std::string_view request, const base::Rope* response,
                          RequestRecord& record) {
  constexpr std::size_t kMaxDecodedItems = 10'000;
  if (response == nullptr) {
    const auto survey = apply::survey_txn(request, 0);
    if (!survey) return;
    if (survey->compares + survey->ops > kMaxDecodedItems) {
      record.omitted_operations = survey->ranges + survey->puts + survey->deletes;
      return;
    }
  }
  if (const auto txn = apply::decode_txn(request)) describe_txn(*txn, response, record);
}

// A URL may contain a password, so a record has only its host and port.
std::string address_in(const std::string& url) {
  return base::Url::parse(url).value_or(base::Url{}).host;
}

std::string_view method_of(apply::ChangedMember::Kind kind) {
  switch (kind) {
    case apply::ChangedMember::Kind::kAdded: return "MemberAdded";
    case apply::ChangedMember::Kind::kRemoved: return "MemberRemoved";
    case apply::ChangedMember::Kind::kPromoted: return "MemberPromoted";
    case apply::ChangedMember::Kind::kUpdated: return "MemberUpdated";
  }
  return {};
}

void describe_leading_fields(std::string_view request, RequestRecord& record) {
  const Leads leads = row_of(record.method).leads;
  if (leads == Leads::kNothing) return;
  const base::WireField first = last_field(request, 1);
  const std::string text(recorded_part(first.bytes));
  switch (leads) {
    case Leads::kUser: record.subject = "user " + text; break;
    case Leads::kUserAndRole:
      record.subject =
          "user " + text + " role " + std::string(recorded_part(last_field(request, 2).bytes));
      break;
    case Leads::kRole: record.subject = "role " + text; break;
    case Leads::kMember: record.subject = "member " + cluster::to_hex(first.varint); break;
    case Leads::kPeerUrl: record.subject = "member at " + address_in(text); break;
    case Leads::kRevision: record.subject = "revision " + std::to_string(first.as_int64()); break;
    case Leads::kLease: record.lease = LeaseId(first.as_int64()); break;
    case Leads::kLockName: record.subject = "name " + text; break;
    case Leads::kLockKey: add_operation(record, RecordedOperation::Type::kDelete, text, {}); break;
    case Leads::kLeaderKey:
      add_operation(record, RecordedOperation::Type::kDelete, last_field(first.bytes, 2).bytes, {});
      break;
    case Leads::kNothing: break;
  }
}

}  // namespace

MethodClass class_of(std::string_view method, std::string_view request) {
  if (method != "Alarm") return row_of(method).kind;
  return last_field(request, 1).varint == 0 ? MethodClass::kRead : MethodClass::kWrite;
}

void describe_request(std::string_view request, const base::Rope* response, RequestRecord& record) {
  const std::string_view method = record.method;
  if (method == "Range" || method == "RangeStream") {
    add_decoded(record, apply::decode_range(request));
  } else if (method == "Put") {
    add_decoded(record, apply::decode_put(request));
  } else if (method == "DeleteRange") {
    add_decoded(record, apply::decode_delete_range(request));
  } else if (method == "Txn") {
    describe_encoded_txn(request, response, record);
  } else if (method == "LeaseGrant") {
    if (response != nullptr) record.lease = LeaseId(leading_number(*response, 2));
  } else {
    describe_leading_fields(request, record);
  }
}

void describe_hidden_puts(const mvcc::ReadView& view, RequestRecord& record) {
  const Revision revision = record.revision;
  for (auto cursor = mvcc::changes(view, revision, revision); const auto change = cursor.next();) {
    const auto kv = mvcc::decode_key_value(change->kv);
    if (change->id.tombstone || !kv) continue;
    const auto is_same = [&](const RecordedOperation& operation) {
      return operation.type == RecordedOperation::Type::kPut &&
             operation.key == recorded_part(kv->key);
    };
    if (std::ranges::none_of(record.operations, is_same))
      add_operation(record, RecordedOperation::Type::kPut, kv->key, {}, kv->lease);
  }
}

void describe_member_change(const apply::ChangedMember& changed, RequestRecord& record) {
  const cluster::Member& member = changed.member;
  std::string subject = (member.is_learner ? "learner " : "member ") + cluster::to_hex(member.id);
  for (const std::string& url : member.peer_urls) subject += " at " + address_in(url);
  if (member.is_started()) subject += " named " + member.name;
  record.method = method_of(changed.kind);
  record.subject = recorded_part(subject);
}

}  // namespace etcd::api
