// A TxnRequest with all transactions nested in it, decoded into the flat lists of request.h, or
// only surveyed (check.h).
#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "apply/canonical.h"
#include "apply/check.h"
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

// The lists of a transaction, in the order of their fields 1 to 3.
enum TxnList : std::uint8_t { kCompareList, kSuccessList, kFailureList };
using TxnListSizes = std::array<std::uint32_t, 3>;
struct EmptyOp {};

// Passes a transaction's compares, then its success and its failure operations to a sink, depth
// first. For each part that is open, it keeps a Sink::Part.
template <typename Sink>
class TxnWalk {
 public:
  TxnWalk(Sink& sink, std::size_t max_depth) : sink_(sink), max_depth_(max_depth) {}

  Status read(std::string_view bytes) {
    TRY(begin_part(bytes));
    while (!open_.empty()) {
      Open& open = open_.back();
      const std::optional<std::string_view> item = open.next_item();
      if (!item) {
        end_part();
      } else if (open.list == kCompareList) {
        Compare compare;
        TRY(read_compare(*item, compare));
        sink_.add(compare);
      } else {
        TRY(read_op(*item));
      }
    }
    return {};
  }
  // True if read() failed at an operation with several requests, or with one in pieces.
  bool needs_canonical() const { return needs_canonical_; }

 private:
  struct Open {
    std::optional<std::string_view> next_item() {
      for (; unread[list] == 0; reader = WireReader(bytes)) {
        if (list == kFailureList) return std::nullopt;
        list = static_cast<TxnList>(list + 1);
      }
      --unread[list];
      while (const auto field = reader.next()) {
        if (field->type == WireType::kBytes && field->number == list + 1U) return field->bytes;
      }
      return std::nullopt;
    }

    std::string_view bytes;
    WireReader reader;
    TxnListSizes unread;
    TxnList list;
    typename Sink::Part part;
  };

  Status begin_part(std::string_view bytes) {
    if (open_.size() >= max_depth_)
      return fail(Errc::kInvalid, "malformed TxnRequest: nested too deep");
    TxnListSizes sizes = {};
    TRY(read_message("TxnRequest", bytes, [&](const WireField& field) {
      if (field.type == WireType::kBytes && field.number <= sizes.size()) ++sizes[field.number - 1];
    }));
    const auto part = sink_.begin_part(open_.empty() ? nullptr : &open_.back().part, sizes);
    open_.push_back({bytes, WireReader(bytes), sizes, kCompareList, part});
    return {};
  }

  void end_part() {
    const typename Sink::Part part = open_.back().part;
    open_.pop_back();
    if (open_.empty()) return sink_.end_outermost(part);
    sink_.end_nested(open_.back().part, open_.back().list, part);
  }

  Status read_op(std::string_view bytes) {
    TxnOp::Kind kind = TxnOp::Kind::kNone;
    std::string_view request;
    TRY(read_message("RequestOp", bytes, [&](const WireField& field) {
      if (field.type != WireType::kBytes || field.number < 1 || field.number > 4) return;
      needs_canonical_ = needs_canonical_ || kind != TxnOp::Kind::kNone;
      kind = static_cast<TxnOp::Kind>(field.number);
      request = field.bytes;
    }));
    if (needs_canonical_) return malformed("RequestOp");
    switch (kind) {
      case TxnOp::Kind::kRange: return add_op(decode_range(request));
      case TxnOp::Kind::kPut: return add_op(decode_put(request));
      case TxnOp::Kind::kDeleteRange: return add_op(decode_delete_range(request));
      case TxnOp::Kind::kTxn: return begin_part(request);
      case TxnOp::Kind::kNone: break;
    }
    return add_op(Result<EmptyOp>());
  }

  template <typename Request>
  Status add_op(const Result<Request>& request) {
    if (!request) return fail(request.error());
    sink_.add(open_.back().part, open_.back().list, *request);
    return {};
  }

  Sink& sink_;
  const std::size_t max_depth_;
  std::vector<Open> open_;  // Each part is nested in the one before.
  bool needs_canonical_ = false;
};

// Returns the sink that has seen the whole transaction. If an operation comes in pieces, the sink
// sees the canonical encoding instead, which is added to `arena`.
template <typename MakeSink>
auto walk_txn(std::string_view bytes, std::size_t max_depth, std::list<std::string>& arena,
              const MakeSink& make_sink) -> Result<decltype(make_sink())> {
  for (;;) {
    auto sink = make_sink();
    TxnWalk walk(sink, max_depth);
    Status read = walk.read(bytes);
    if (read) return sink;
    if (!walk.needs_canonical()) return fail(std::move(read).error());
    // A transaction, its operation and that operation's request are three messages.
    TRY_ASSIGN(arena.emplace_back(), to_canonical(RequestKind::kTxn, bytes, 2 * max_depth + 1));
    bytes = arena.back();
  }
}

// Counts and checks what it is given, and keeps none of it.
class TxnSurveyor {
 public:
  struct Part {
    std::size_t max_nested_ops = 0;
    std::array<std::int64_t, 3> quota_costs = {};  // The index is a TxnList.
  };

  explicit TxnSurveyor(std::size_t max_ops) : max_ops_(max_ops) {}
  TxnSurvey& survey() { return survey_; }

  Part begin_part(const Part* outer, const TxnListSizes& sizes) {
    ++survey_.parts;
    survey_.compares += sizes[kCompareList];
    survey_.ops += std::size_t{sizes[kSuccessList]} + sizes[kFailureList];
    const std::size_t max_ops = outer == nullptr ? max_ops_ : outer->max_nested_ops;
    const std::size_t longest = std::ranges::max(sizes);
    if (longest > max_ops) note(fail(Errc::kTooManyOps));
    return {.max_nested_ops = max_ops - std::min(longest, max_ops)};
  }
  void end_nested(Part& outer, TxnList list, const Part& part) {
    outer.quota_costs[list] += std::ranges::max(part.quota_costs);
  }
  void end_outermost(const Part& part) { survey_.quota_cost = std::ranges::max(part.quota_costs); }

  void add(const Compare& compare) {
    if (compare.key.empty()) note(fail(Errc::kEmptyKey));
  }
  void add(Part&, TxnList, EmptyOp) { note(fail(Errc::kKeyNotFound)); }
  void add(Part&, TxnList, const RangeRequest& range) {
    ++survey_.ranges;
    note(check_range(range));
  }
  void add(Part& part, TxnList list, const PutRequest& put) {
    ++survey_.puts;
    part.quota_costs[list] += quota_cost(put);
    note(check_put(put));
  }
  void add(Part&, TxnList, const DeleteRangeRequest& deletion) {
    ++survey_.deletes;
    note(check_delete_range(deletion));
  }

 private:
  void note(Status checked) {
    if (!checked && survey_.shape) survey_.shape = std::move(checked);
  }

  std::size_t max_ops_;
  TxnSurvey survey_;
};

// Fills the lists of a TxnRequest. The operations of a part lie together, before those of the parts
// that are nested in it.
class TxnAssembler {
 public:
  struct Part {
    std::uint32_t next_op = 0;
  };

  explicit TxnAssembler(const TxnSurvey& expected) {
    txn_.parts.reserve(expected.parts);
    txn_.compares.reserve(expected.compares);
    txn_.ops.reserve(expected.ops);
    txn_.ranges.reserve(expected.ranges);
    txn_.puts.reserve(expected.puts);
    txn_.deletes.reserve(expected.deletes);
  }
  TxnRequest& txn() { return txn_; }

  Part begin_part(Part* outer, const TxnListSizes& sizes) {
    if (outer != nullptr) txn_.ops[outer->next_op++] = {TxnOp::Kind::kTxn, size_of(txn_.parts)};
    TxnRequest::Part& part = txn_.parts.emplace_back();
    part.compares = {size_of(txn_.compares), size_of(txn_.compares) + sizes[kCompareList]};
    part.success = {size_of(txn_.ops), size_of(txn_.ops) + sizes[kSuccessList]};
    part.failure = {part.success.end, part.success.end + sizes[kFailureList]};
    txn_.ops.resize(part.failure.end);
    return {part.success.begin};
  }
  void end_nested(Part&, TxnList, const Part&) {}
  void end_outermost(const Part&) {}

  void add(const Compare& compare) { txn_.compares.push_back(compare); }
  void add(Part& part, TxnList, EmptyOp) { ++part.next_op; }
  void add(Part& part, TxnList, const RangeRequest& range) {
    append(part, TxnOp::Kind::kRange, txn_.ranges, range);
  }
  void add(Part& part, TxnList, const PutRequest& put) {
    append(part, TxnOp::Kind::kPut, txn_.puts, put);
  }
  void add(Part& part, TxnList, const DeleteRangeRequest& deletion) {
    append(part, TxnOp::Kind::kDeleteRange, txn_.deletes, deletion);
  }

 private:
  static std::uint32_t size_of(const auto& list) { return static_cast<std::uint32_t>(list.size()); }

  template <typename Request>
  void append(Part& part, TxnOp::Kind kind, std::vector<Request>& list, const Request& request) {
    txn_.ops[part.next_op++] = {kind, size_of(list)};
    list.push_back(request);
  }

  TxnRequest txn_;
};

Result<TxnSurvey> survey_to_depth(std::string_view bytes, std::size_t max_ops,
                                  std::size_t max_depth) {
  std::list<std::string> arena;
  TRY_ASSIGN(TxnSurveyor surveyor,
             walk_txn(bytes, max_depth, arena, [&] { return TxnSurveyor(max_ops); }));
  return std::move(surveyor.survey());
}

}  // namespace

bool TxnRequest::is_serializable() const {
  return is_read_only() &&
         std::all_of(ranges.begin(), ranges.end(), [](const RangeRequest& range) { return range.serializable; });
}

Result<TxnSurvey> survey_txn(std::string_view bytes, std::size_t max_ops) {
  return survey_to_depth(bytes, max_ops, kMaxTxnDepth);
}

Result<TxnRequest> decode_txn(std::string_view bytes, std::size_t max_depth) {
  // The lists of a large transaction are counted first, because growing them triples their memory.
  constexpr std::size_t kMaxUncountedBytes = std::size_t{64} << 10;
  TxnSurvey expected;
  if (bytes.size() > kMaxUncountedBytes) {
    TRY_ASSIGN(expected,
               survey_to_depth(bytes, std::numeric_limits<std::size_t>::max(), max_depth));
  }
  std::list<std::string> arena;
  TRY_ASSIGN(TxnAssembler assembler,
             walk_txn(bytes, max_depth, arena, [&] { return TxnAssembler(expected); }));
  assembler.txn().arena = std::move(arena);
  return std::move(assembler.txn());
}

}  // namespace etcd::apply
