// A TxnRequest with all transactions nested in it, decoded into the flat lists of request.h.
#include <algorithm>
#include <utility>

#include "apply/canonical.h"
#include "apply/request.h"
#include "base/wire_fields.h"

namespace etcd::apply {

namespace {

using base::malformed;
using base::read_message;
using base::WireField;
using base::WireReader;
using base::WireType;

Status read_compare(std::string_view bytes, Compare& out) {
  const auto set_number = [&](Compare::Operand operand, const WireField& field) {
    if (field.type != WireType::kVarint) return;
    out.operand = operand;
    out.number = field.as_int64();
  };
  return read_message("Compare", bytes, [&](const WireField& field) {
    switch (field.number) {
      case 1:
        return set(out.result, field);
      case 2:
        return set(out.target, field);
      case 3:
        return set(out.key, field);
      case 4:
        return set_number(Compare::Operand::kVersion, field);
      case 5:
        return set_number(Compare::Operand::kCreate, field);
      case 6:
        return set_number(Compare::Operand::kMod, field);
      case 7:
        if (field.type != WireType::kBytes) return;
        out.operand = Compare::Operand::kValue;
        return set(out.value, field);
      case 8:
        return set_number(Compare::Operand::kLease, field);
      case 64:
        return set(out.range_end, field);
      default:
        return;
    }
  });
}

// Decodes one TxnRequest with everything nested in it.
class TxnDecoder {
 public:
  explicit TxnDecoder(std::size_t max_depth) : max_depth_(max_depth) {}

  Status read(std::string_view bytes);
  // True if read() failed at an operation with several requests, or with one in pieces.
  bool needs_canonical() const { return needs_canonical_; }
  TxnRequest take() { return std::move(txn_); }

 private:
  // A part whose operations are being read: where the next ones of either branch go.
  struct Open {
    WireReader reader;
    std::uint32_t success;
    std::uint32_t failure;
  };

  static std::uint32_t size_of(const auto& list) { return static_cast<std::uint32_t>(list.size()); }

  Status begin_part(std::string_view bytes);
  Status read_op(std::string_view bytes, std::uint32_t slot);
  Result<std::uint32_t> read_request(TxnOp::Kind kind, std::string_view bytes);
  template <typename Request>
  static Result<std::uint32_t> append(std::vector<Request>& list, Result<Request> request) {
    if (!request) return fail(std::move(request).error());
    list.push_back(*request);
    return size_of(list) - 1;
  }

  TxnRequest txn_;
  std::vector<Open> open_;  // each nested in the one before
  std::size_t max_depth_;
  bool needs_canonical_ = false;
};

Status TxnDecoder::read(std::string_view bytes) {
  TRY(begin_part(bytes));
  while (!open_.empty()) {
    Open& part = open_.back();
    const auto field = part.reader.next();
    if (!field) {
      open_.pop_back();
    } else if (field->type == WireType::kBytes && (field->number == 2 || field->number == 3)) {
      TRY(read_op(field->bytes, field->number == 2 ? part.success++ : part.failure++));
    }
  }
  return {};
}

Status TxnDecoder::begin_part(std::string_view bytes) {
  if (open_.size() >= max_depth_)
    return fail(Errc::kInvalid, "malformed TxnRequest: nested too deep");
  // The operations of a part lie together, before those of parts nested in it: first their number, then each.
  TxnRequest::Part part;
  part.compares.begin = size_of(txn_.compares);
  std::uint32_t successes = 0;
  std::uint32_t failures = 0;
  Status compares_read;
  TRY(read_message("TxnRequest", bytes, [&](const WireField& field) {
    if (field.type != WireType::kBytes) return;
    if (field.number == 1 && compares_read) compares_read = read_compare(field.bytes, txn_.compares.emplace_back());
    if (field.number == 2) ++successes;
    if (field.number == 3) ++failures;
  }));
  TRY(std::move(compares_read));
  part.compares.end = size_of(txn_.compares);
  part.success = {size_of(txn_.ops), size_of(txn_.ops) + successes};
  part.failure = {part.success.end, part.success.end + failures};
  txn_.ops.resize(part.failure.end);
  txn_.parts.push_back(part);
  open_.push_back({WireReader(bytes), part.success.begin, part.failure.begin});
  return {};
}

// Puts the request into the list of its kind; returns its place there.
Result<std::uint32_t> TxnDecoder::read_request(TxnOp::Kind kind, std::string_view bytes) {
  switch (kind) {
    case TxnOp::Kind::kNone:
      break;
    case TxnOp::Kind::kRange:
      return append(txn_.ranges, decode_range(bytes));
    case TxnOp::Kind::kPut:
      return append(txn_.puts, decode_put(bytes));
    case TxnOp::Kind::kDeleteRange:
      return append(txn_.deletes, decode_delete_range(bytes));
    case TxnOp::Kind::kTxn: {
      const std::uint32_t place = size_of(txn_.parts);
      TRY(begin_part(bytes));
      return place;
    }
  }
  return 0;
}

Status TxnDecoder::read_op(std::string_view bytes, std::uint32_t slot) {
  TxnOp op;
  std::string_view request;
  TRY(read_message("RequestOp", bytes, [&](const WireField& field) {
    if (field.type != WireType::kBytes || field.number < 1 || field.number > 4) return;
    needs_canonical_ = needs_canonical_ || op.kind != TxnOp::Kind::kNone;
    op.kind = static_cast<TxnOp::Kind>(field.number);
    request = field.bytes;
  }));
  if (needs_canonical_) return malformed("RequestOp");
  TRY_ASSIGN(op.place, read_request(op.kind, request));
  txn_.ops[slot] = op;
  return {};
}

}  // namespace

bool TxnRequest::is_serializable() const {
  return is_read_only() &&
         std::all_of(ranges.begin(), ranges.end(), [](const RangeRequest& range) { return range.serializable; });
}

Result<TxnRequest> decode_txn(std::string_view bytes, std::size_t max_depth) {
  TxnDecoder decoder(max_depth);
  Status read = decoder.read(bytes);
  if (read) return decoder.take();
  if (!decoder.needs_canonical()) return fail(std::move(read).error());
  std::list<std::string> arena(1);
  TRY_ASSIGN(arena.front(), to_canonical(RequestKind::kTxn, bytes));
  TxnDecoder again(max_depth);
  TRY(again.read(arena.front()));
  TxnRequest txn = again.take();
  txn.arena = std::move(arena);
  return txn;
}

}  // namespace etcd::apply
