#include "apply/request.h"

#include <utility>

#include "apply/fields.h"
#include "base/proto_fields.h"
#include "base/wire_fields.h"
#include "raft/codec.h"

namespace etcd::apply {

namespace {

using base::malformed;
using base::read_message;
using base::WireField;
using base::WireReader;
using base::WireType;

// Where an entry has its id: etcd's old field in the entry itself, which wins if it is set, and the
// field in the header.
constexpr std::uint32_t kLegacyIdField = 1;
constexpr std::uint32_t kHeaderIdField = 1;

Status read_header(std::string_view bytes, InternalRaftRequest& out) {
  TRY(read_message("RequestHeader", bytes, [&](const WireField& field) {
    if (field.number == kHeaderIdField) set(out.id, field);
    if (field.number == 2) set(out.who.name, field);
    if (field.number == 3) set(out.who.revision, field);
  }));
  if (!base::is_utf8(out.who.name)) return malformed("RequestHeader");
  return {};
}

constexpr std::uint32_t kDowngradeVersionTest = 9900;

template <typename Request>
Result<AnyRequest> any(Result<Request> decoded) {
  if (!decoded) return fail(std::move(decoded).error());
  return AnyRequest(std::move(*decoded));
}

Result<AnyRequest> decode_by_field_list(std::uint32_t number, std::string_view bytes) {
  auto of_auth = auth::decode_request(number, bytes);
  if (of_auth || of_auth.error().code != Errc::kUnsupported) return any(std::move(of_auth));
  Result<AnyRequest> decoded = AnyRequest();
  each_small_request([&]<typename Request>(RequestKind kind, const Request&) {
    if (std::to_underlying(kind) == number) decoded = any(base::from_proto<Request>(bytes));
  });
  return decoded;
}

// The request in field `number`; monostate if this version knows no such field.
Result<AnyRequest> decode_any(std::uint32_t number, std::string_view bytes) {
  if (number == kDowngradeVersionTest) return AnyRequest(DowngradeVersionTestRequest{});
  switch (static_cast<RequestKind>(number)) {
    case RequestKind::kRange:
      return any(decode_range(bytes));
    case RequestKind::kPut:
      return any(decode_put(bytes));
    case RequestKind::kDeleteRange:
      return any(decode_delete_range(bytes));
    case RequestKind::kTxn:
      return any(decode_txn(bytes, bytes.size() + 1));  // whatever the cluster has taken
    default:
      return decode_by_field_list(number, bytes);
  }
}

}  // namespace

Result<RangeRequest> decode_range(std::string_view bytes) {
  RangeRequest out;
  TRY(read_message("RangeRequest", bytes, [&](const WireField& field) {
    switch (field.number) {
      case 1:
        return set(out.key, field);
      case 2:
        return set(out.range_end, field);
      case 3:
        return set(out.limit, field);
      case 4:
        return set(out.revision, field);
      case 5:
        return set(out.sort_order, field);
      case 6:
        return set(out.sort_target, field);
      case 7:
        return set(out.serializable, field);
      case 8:
        return set(out.keys_only, field);
      case 9:
        return set(out.count_only, field);
      case 10:
        return set(out.min_mod_revision, field);
      case 11:
        return set(out.max_mod_revision, field);
      case 12:
        return set(out.min_create_revision, field);
      case 13:
        return set(out.max_create_revision, field);
      default:
        return;
    }
  }));
  return out;
}

Result<PutRequest> decode_put(std::string_view bytes) {
  PutRequest out;
  TRY(read_message("PutRequest", bytes, [&](const WireField& field) {
    switch (field.number) {
      case 1:
        return set(out.key, field);
      case 2:
        return set(out.value, field);
      case 3:
        return set(out.lease, field);
      case 4:
        return set(out.prev_kv, field);
      case 5:
        return set(out.ignore_value, field);
      case 6:
        return set(out.ignore_lease, field);
      default:
        return;
    }
  }));
  return out;
}

Result<DeleteRangeRequest> decode_delete_range(std::string_view bytes) {
  DeleteRangeRequest out;
  TRY(read_message("DeleteRangeRequest", bytes, [&](const WireField& field) {
    switch (field.number) {
      case 1:
        return set(out.key, field);
      case 2:
        return set(out.range_end, field);
      case 3:
        return set(out.prev_kv, field);
      default:
        return;
    }
  }));
  return out;
}

Result<InternalRaftRequest> decode_internal(std::string_view bytes) {
  InternalRaftRequest out;
  std::uint64_t legacy_id = 0;
  WireField request;
  WireReader reader(bytes);
  while (const auto field = reader.next()) {
    if (field->number == kLegacyIdField) {
      set(legacy_id, *field);
    } else if (field->number == kRequestHeaderField && field->type == WireType::kBytes) {
      TRY(read_header(field->bytes, out));
    } else if (field->type == WireType::kBytes) {
      if (request.number != 0) return malformed("InternalRaftRequest: more than one request");
      request = *field;
    }
  }
  if (reader.failed()) return malformed("InternalRaftRequest");
  if (legacy_id != 0) out.id = legacy_id;
  TRY_ASSIGN(out.request, decode_any(request.number, request.bytes));
  return out;
}

std::uint64_t request_id(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kNormal) {
    const auto change = raft::decode_conf_change(entry.data);
    return change ? change->id : 0;
  }
  std::uint64_t legacy_id = 0;
  std::uint64_t id = 0;
  WireReader request(entry.data.view());
  while (const auto field = request.next()) {
    if (field->number == kLegacyIdField) set(legacy_id, *field);
    if (field->number != kRequestHeaderField || field->type != WireType::kBytes) continue;
    WireReader header(field->bytes);
    while (const auto part = header.next()) {
      if (part->number == kHeaderIdField) set(id, *part);
    }
  }
  return legacy_id != 0 ? legacy_id : id;
}

}  // namespace etcd::apply
