#include "apply/kv_writer.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "apply/read_only.h"
#include "apply/txn_response.h"

namespace etcd::apply {

using base::Rope;

// After an error the transaction continues with an empty value, which no client or db ever gets.
template <typename Value>
Value KvWriter::or_note_damage(Result<Value> result) {
  if (result) return std::move(*result);
  if (damage_) damage_ = fail(Errc::kCorrupt, describe(result.error()));
  return {};
}

Status KvWriter::commit() {
  txn_.commit();
  return damage_;
}

Result<Rope> KvWriter::reply(Rope response) const {
  const std::size_t bytes = std::max(response_bytes_, response.size());
  if (bytes <= max_bytes_) return response;
  return fail(Errc::kResponseTooLarge,
              "grpc: trying to send message larger than max (" + std::to_string(bytes) + " vs. " +
                  std::to_string(max_bytes_) + "); the request was applied" +
                  (counts_.deletes > 0 ? ", and the keys were deleted" : ""));
}

bool KvWriter::fits(const std::vector<std::string_view>& kvs) {
  for (const std::string_view kv : kvs) response_bytes_ += kv.size();
  return wants_responses_ = response_bytes_ <= max_bytes_;
}

std::string_view KvWriter::read(const mvcc::KeyState& state) {
  return or_note_damage(txn_.read(state));
}

std::optional<KvWriter::Previous> KvWriter::previous(std::string_view key) {
  const auto state = txn_.state(key);
  if (!state) return std::nullopt;
  const std::string_view bytes = read(*state);
  return Previous{bytes, or_note_damage(mvcc::decode_key_value(bytes))};
}

Rope KvWriter::put(const PutRequest& request, ResponseHeader header) {
  std::optional<Previous> before;
  if (request.prev_kv || request.ignore_value || request.ignore_lease) {
    const bool is_needed = wants_responses_ || request.ignore_value || request.ignore_lease;
    if (is_needed) before = previous(request.key);
    ++counts_.ranges;
    ++looks_before_puts_;
  }
  // The key was there when the request was checked. Only an entry that no api of ours let through can have deleted it
  // since, in the same transaction (see add_put in check.cc): then the key starts anew, with nothing.
  const mvcc::KeyValue kept = before ? before->kv : mvcc::KeyValue();
  const LeaseId lease = request.ignore_lease ? kept.lease : request.lease;
  const std::string_view value = request.ignore_value ? kept.value : request.value;
  txn_.put(request.key, value, lease);
  ++counts_.puts;
  counts_.put_bytes += request.key.size() + value.size();
  if (lease != LeaseId(0) || lessor_.has_keys()) lessor_.attach(request.key, lease);
  if (!wants_responses_) return {};
  header.revision = txn_.revision();
  return encode_put_response(header, request.prev_kv && before ? std::optional(before->bytes) : std::nullopt);
}

Rope KvWriter::delete_range(const DeleteRangeRequest& request, ResponseHeader header) {
  const std::vector<mvcc::DeletedKey> deleted = txn_.delete_range(request.key, request.range_end);
  ++counts_.deletes;
  if (request.prev_kv) ++counts_.ranges;
  if (lessor_.has_keys()) {
    for (const mvcc::DeletedKey& one : deleted) lessor_.detach(one.key);
  }
  if (!wants_responses_) return {};
  std::vector<std::string_view> previous_kvs;
  if (request.prev_kv) {
    previous_kvs.reserve(deleted.size());
    for (const mvcc::DeletedKey& one : deleted) previous_kvs.push_back(read(one.previous));
  }
  if (!fits(previous_kvs)) return {};
  header.revision = txn_.revision();
  return encode_delete_range_response(header, static_cast<std::int64_t>(deleted.size()), previous_kvs);
}

void KvWriter::delete_keys(const std::vector<std::string_view>& keys) {
  for (const std::string_view key : keys) {
    txn_.delete_range(key, {});
    lessor_.detach(key);
    ++counts_.deletes;
  }
}

Rope KvWriter::range(const RangeRequest& request, ResponseHeader header) {
  if (!wants_responses_) return {};
  ++counts_.ranges;
  const mvcc::RangeResult result = or_note_damage(txn_.range(range_options(request)));
  if (!fits(result.kvs)) return {};
  header.revision = txn_.revision();
  return encode_range_response(header, result);
}

Rope KvWriter::txn(const TxnRequest& request, const Branches& branches, ResponseHeader header) {
  // The transactions at work, each nested in the one before: what is left of the branch taken, and
  // the answers so far.
  struct Open {
    std::uint32_t part;
    TxnRequest::Slice left;
    Rope responses;
  };
  std::vector<Open> open;
  const auto begin = [&](std::uint32_t part) {
    open.push_back({part, branches.taken(request, part), {}});
  };
  const auto answer = [&](TxnOp::Kind kind, Rope response) {
    if (wants_responses_) append_response_op(open.back().responses, kind, std::move(response));
  };
  begin(0);
  while (open.size() > 1 || open.back().left.size() > 0) {
    if (open.back().left.size() == 0) {
      Open done = std::move(open.back());
      open.pop_back();
      answer(TxnOp::Kind::kTxn,
             wants_responses_
                 ? encode_txn_response({}, branches.succeeded(done.part), std::move(done.responses))
                 : Rope());
      continue;
    }
    const TxnOp& op = request.ops[open.back().left.begin++];
    op.kind == TxnOp::Kind::kTxn ? begin(op.place) : answer(op.kind, run_op(request, op));
  }
  if (!wants_responses_) return {};
  header.revision = txn_.revision();
  return encode_txn_response(header, branches.succeeded(0), std::move(open.back().responses));
}

// Within a transaction headers have the revision alone, and those of nested transactions not even that.
Rope KvWriter::run_op(const TxnRequest& request, const TxnOp& op) {
  switch (op.kind) {
    case TxnOp::Kind::kNone:
    case TxnOp::Kind::kTxn:  // txn() has it
      break;
    case TxnOp::Kind::kRange:
      return range(request.ranges[op.place], {});
    case TxnOp::Kind::kPut:
      return put(request.puts[op.place], {});
    case TxnOp::Kind::kDeleteRange: return delete_range(request.deletes[op.place], {});
  }
  return {};
}

}  // namespace etcd::apply
