#include "apply/check.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace etcd::apply {

namespace {

constexpr std::int64_t kKeyQuotaCost = 256;

bool has_revision_filter(const RangeRequest& request) {
  return request.min_mod_revision != 0 || request.max_mod_revision != 0 || request.min_create_revision != 0 ||
         request.max_create_revision != 0;
}

bool is_default_order(const RangeRequest& request) {
  return request.sort_order == SortOrder::kNone ||
         (request.sort_target == SortTarget::kKey && request.sort_order == SortOrder::kAscend);
}

using Keys = std::set<std::string_view>;

// Adds `more` to `keys`; false if some were there. The smaller set goes into the larger one, here and below: what is nested deep is not copied at each level.
bool merge(Keys& keys, Keys more) {
  if (keys.size() < more.size()) keys.swap(more);
  keys.merge(more);
  return more.empty();
}

// The keys that deletions name.
class DeletedKeys {
 public:
  void add(const DeleteRangeRequest& request) {
    if (request.range_end.empty()) {
      keys_.insert(request.key);
    } else if (request.range_end == kToTheLast) {
      add_from(request.key);
    } else {
      add_interval(request.key, request.range_end);
    }
  }
  void add(DeletedKeys other) {
    merge(keys_, std::move(other.keys_));
    if (intervals_.size() < other.intervals_.size()) intervals_.swap(other.intervals_);
    for (const auto& [begin, end] : other.intervals_) add_interval(begin, end);
    if (other.from_) add_from(*other.from_);
  }
  // By a deletion of one key or of an interval.
  bool contain(std::string_view key) const {
    if (keys_.count(key) != 0) return true;
    const auto after = intervals_.upper_bound(key);
    return after != intervals_.begin() && key < std::prev(after)->second;
  }
  bool contain_any(const Keys& keys) const {
    if (keys.size() <= keys_.size() + intervals_.size()) {
      return std::any_of(keys.begin(), keys.end(), [this](std::string_view key) { return contain(key); });
    }
    return std::any_of(keys_.begin(), keys_.end(), [&](std::string_view key) { return keys.count(key) != 0; }) ||
           std::any_of(intervals_.begin(), intervals_.end(), [&](const auto& interval) {
             const auto first = keys.lower_bound(interval.first);
             return first != keys.end() && *first < interval.second;
           });
  }
  // By a deletion of all keys from one on.
  bool reach(std::string_view key) const { return from_ && key >= *from_; }

 private:
  static constexpr std::string_view kToTheLast{"\0", 1};

  void add_from(std::string_view begin) { from_ = from_ ? std::min(*from_, begin) : begin; }
  void add_interval(std::string_view begin, std::string_view end) {
    if (begin >= end) return;
    auto next = intervals_.upper_bound(begin);
    if (next != intervals_.begin() && std::prev(next)->second >= begin) {
      --next;
      begin = next->first;
    }
    while (next != intervals_.end() && next->first <= end) {
      end = std::max(end, next->second);
      next = intervals_.erase(next);
    }
    intervals_.emplace(begin, end);
  }

  Keys keys_;
  std::map<std::string_view, std::string_view> intervals_;  // begin -> end; disjoint
  std::optional<std::string_view> from_;
};

// Finds keys that one course of a transaction would write twice.
class OverlapCheck {
 public:
  explicit OverlapCheck(const TxnRequest& request) : request_(request) {}

  Status check(const TxnRequest::Slice& branch) const {
    // One operation writes no key twice, unless it is a transaction itself.
    const bool is_plain =
        branch.size() == 1 && request_.ops[branch.begin].kind != TxnOp::Kind::kTxn;
    if (is_plain) return {};
    return written_by(branch).has_value() ? Status() : fail(Errc::kDuplicateKey);
  }

 private:
  struct Puts {
    Keys keys;
    std::string_view last_leaning;  // the last key whose put takes over something of its old value
  };
  struct Written {
    Puts puts;
    DeletedKeys deletes;
  };

  Result<Written> written_by(const TxnRequest::Slice& branch) const {
    Written all;
    for (std::uint32_t i = branch.begin; i < branch.end; ++i) {
      const TxnOp& op = request_.ops[i];
      if (op.kind == TxnOp::Kind::kDeleteRange) all.deletes.add(request_.deletes[op.place]);
    }
    for (std::uint32_t i = branch.begin; i < branch.end; ++i) {
      const TxnOp& op = request_.ops[i];
      if (op.kind == TxnOp::Kind::kTxn) TRY(add_nested(request_.parts[op.place], all));
    }
    for (std::uint32_t i = branch.begin; i < branch.end; ++i) {
      const TxnOp& op = request_.ops[i];
      if (op.kind == TxnOp::Kind::kPut) TRY(add_put(request_.puts[op.place], all));
    }
    return all;
  }

  // Only one branch of a nested transaction will run: both may put the same key.
  Status add_nested(const TxnRequest::Part& part, Written& all) const {
    TRY_ASSIGN(Written success, written_by(part.success));
    TRY_ASSIGN(Written failure, written_by(part.failure));
    merge(success.puts.keys, std::move(failure.puts.keys));
    success.puts.last_leaning = std::max(success.puts.last_leaning, failure.puts.last_leaning);
    TRY(add_puts(std::move(success.puts), all));
    all.deletes.add(std::move(success.deletes));
    all.deletes.add(std::move(failure.deletes));
    return {};
  }

  static Status add_put(const PutRequest& put, Written& all) {
    const bool leans = put.ignore_value || put.ignore_lease;
    return add_puts({.keys = {put.key}, .last_leaning = leans ? put.key : std::string_view()}, all);
  }
  // etcd does not take a deletion up to the last key for an overlap: the put takes effect in its order. But where the
  // put needs the value that was deleted, etcd's members end, all of them and at every start: that is refused here.
  static Status add_puts(Puts puts, Written& all) {
    if (all.deletes.contain_any(puts.keys) || all.deletes.reach(puts.last_leaning)) return fail(Errc::kDuplicateKey);
    all.puts.last_leaning = std::max(all.puts.last_leaning, puts.last_leaning);
    if (!merge(all.puts.keys, std::move(puts.keys))) return fail(Errc::kDuplicateKey);
    return {};
  }

  const TxnRequest& request_;
};

}  // namespace

Status check_range(const RangeRequest& request) {
  if (request.key.empty()) return fail(Errc::kEmptyKey);
  if (request.sort_order < SortOrder::kNone || request.sort_order > SortOrder::kDescend)
    return fail(Errc::kInvalidSortOption);
  if (request.sort_target < SortTarget::kKey || request.sort_target > SortTarget::kValue)
    return fail(Errc::kInvalidSortOption);
  return {};
}

Status check_range_stream(const RangeRequest& request) {
  TRY(check_range(request));
  if (!is_default_order(request)) return fail(Errc::kRangeStreamSort);
  if (has_revision_filter(request)) return fail(Errc::kRangeStreamRevisionFilter);
  return {};
}

Status check_put(const PutRequest& request) {
  if (request.key.empty()) return fail(Errc::kEmptyKey);
  if (request.ignore_value && !request.value.empty()) return fail(Errc::kValueProvided);
  if (request.ignore_lease && request.lease != LeaseId(0)) return fail(Errc::kLeaseProvided);
  return {};
}

Status check_delete_range(const DeleteRangeRequest& request) {
  if (request.key.empty()) return fail(Errc::kEmptyKey);
  return {};
}

Status check_overlaps(const TxnRequest& request) {
  const TxnRequest::Part& outermost = request.parts.front();
  TRY(OverlapCheck(request).check(outermost.success));
  return OverlapCheck(request).check(outermost.failure);
}

Result<TxnRequest> decode_checked_txn(std::string_view bytes, std::size_t max_ops) {
  TRY_ASSIGN(TxnSurvey survey, survey_txn(bytes, max_ops));
  TRY(std::move(survey.shape));
  TRY_ASSIGN(TxnRequest request, decode_txn(bytes));
  TRY(check_overlaps(request));
  return request;
}

std::int64_t quota_cost(const PutRequest& request) {
  return kKeyQuotaCost + static_cast<std::int64_t>(request.key.size() + request.value.size());
}

std::int64_t quota_cost(const TxnRequest& request) {
  // Nested parts come after the part they are in: from the back, each is known when it is needed.
  std::vector<std::int64_t> part_costs(request.parts.size());
  const auto cost_of = [&](const TxnRequest::Slice& branch) {
    std::int64_t sum = 0;
    for (std::uint32_t i = branch.begin; i < branch.end; ++i) {
      const TxnOp& op = request.ops[i];
      if (op.kind == TxnOp::Kind::kPut) sum += quota_cost(request.puts[op.place]);
      if (op.kind == TxnOp::Kind::kTxn) sum += part_costs[op.place];
    }
    return sum;
  };
  for (std::size_t part = request.parts.size(); part-- > 0;) {
    part_costs[part] = std::max(cost_of(request.parts[part].success), cost_of(request.parts[part].failure));
  }
  return part_costs.front();
}

}  // namespace etcd::apply
