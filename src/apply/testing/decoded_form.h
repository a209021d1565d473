// What the state machine's decoders make of a request, as bytes that can be compared.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apply/request.h"
#include "apply/testing/encode.h"

namespace etcd::apply::testing {

// Level by level. The places in the request's lists follow the order on the wire, and do not count.
inline std::string flat_form(const TxnRequest& txn) {
  std::string form;
  base::WireWriter writer(form);
  std::vector<std::uint32_t> parts = {0};
  for (std::size_t next = 0; next < parts.size(); ++next) {
    const TxnRequest::Part& part = txn.parts[parts[next]];
    for (auto i = part.compares.begin; i < part.compares.end; ++i) {
      writer.bytes(1, encode(txn.compares[i]));
    }
    for (const TxnRequest::Slice& branch : {part.success, part.failure}) {
      writer.varint(2, branch.size());
      for (auto i = branch.begin; i < branch.end; ++i) {
        const auto [kind, place] = txn.ops[i];
        writer.varint(3, static_cast<std::uint64_t>(kind));
        if (kind == TxnOp::Kind::kRange) writer.bytes(4, encode(txn.ranges[place]));
        if (kind == TxnOp::Kind::kPut) writer.bytes(4, encode(txn.puts[place]));
        if (kind == TxnOp::Kind::kDeleteRange) writer.bytes(4, encode(txn.deletes[place]));
        if (kind == TxnOp::Kind::kTxn) parts.push_back(place);
      }
    }
  }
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
