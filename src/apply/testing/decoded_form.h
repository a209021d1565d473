// What the state machine's decoders make of a request, as bytes that can be compared.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apply/request.h"
#include "apply/testing/encode.h"

namespace etcd::apply::testing {

inline std::string flat_form(const TxnRequest& txn) {
  std::string form;
  base::WireWriter writer(form);
  for (const TxnRequest::Part& part : txn.parts) {
    for (const auto& slice : {part.compares, part.success, part.failure}) {
      writer.varint(1, slice.begin);
      writer.varint(2, slice.end);
    }
  }
  for (const TxnOp& op : txn.ops) writer.varint(3 + static_cast<std::uint32_t>(op.kind), op.place);
  for (const Compare& compare : txn.compares) writer.bytes(10, encode(compare));
  for (const RangeRequest& range : txn.ranges) writer.bytes(11, encode(range));
  for (const PutRequest& put : txn.puts) writer.bytes(12, encode(put));
  for (const DeleteRangeRequest& erase : txn.deletes) writer.bytes(13, encode(erase));
  return form;
}

// Nothing if the request is malformed. Empty for a request that does not name keys.
inline std::optional<std::string> decoded_form(RequestKind kind, std::string_view request) {
  const std::string entry = encode_internal(1, kind, request);
  const auto decoded = decode_internal(entry);
  if (!decoded) return std::nullopt;
  const AnyRequest& any = decoded->request;
  if (const auto* range = std::get_if<RangeRequest>(&any)) return encode(*range);
  if (const auto* put = std::get_if<PutRequest>(&any)) return encode(*put);
  if (const auto* erase = std::get_if<DeleteRangeRequest>(&any)) return encode(*erase);
  if (const auto* txn = std::get_if<TxnRequest>(&any)) return flat_form(*txn);
  return std::string();
}

}  // namespace etcd::apply::testing
