#include "api/write_answers.h"

#include <algorithm>
#include <utility>

#include "api/large_range.h"
#include "api/long_reads.h"
#include "apply/read_only.h"

namespace etcd::api {

namespace {

// A range that fails here fails in the log, too, and returns nothing.
std::size_t bytes_returned(const mvcc::ReadView& view, const ReturnedRanges& ranges) {
  std::size_t bytes = 0;
  for (mvcc::RangeOptions range : ranges) {
    range.checks_records = false;
    if (const auto result = mvcc::range(view, range)) bytes += LargeRange::bytes_of(*result);
  }
  return bytes;
}

void add_previous(ReturnedRanges& ranges, const apply::PutRequest& request) {
  if (request.prev_kv) ranges.push_back({.key = request.key});
}

void add_previous(ReturnedRanges& ranges, const apply::DeleteRangeRequest& request) {
  if (request.prev_kv) ranges.push_back({.key = request.key, .range_end = request.range_end});
}

}  // namespace

ReturnedRanges returned_ranges(const apply::PutRequest& request) {
  ReturnedRanges ranges;
  add_previous(ranges, request);
  return ranges;
}

ReturnedRanges returned_ranges(const apply::DeleteRangeRequest& request) {
  ReturnedRanges ranges;
  add_previous(ranges, request);
  return ranges;
}

ReturnedRanges returned_ranges(const apply::TxnRequest& request) {
  ReturnedRanges ranges;
  for (const apply::RangeRequest& range : request.ranges) {
    if (!range.count_only) ranges.push_back(apply::range_options(range));
  }
  for (const apply::PutRequest& put : request.puts) add_previous(ranges, put);
  for (const apply::DeleteRangeRequest& erase : request.deletes) add_previous(ranges, erase);
  return ranges;
}

WriteAnswers::Claim::Claim(std::atomic<std::int64_t>& unmeasured_keys, std::int64_t keys)
    : unmeasured_keys_(&unmeasured_keys), keys_(keys) {
  unmeasured_keys += keys;
}

WriteAnswers::Claim::~Claim() {
  if (unmeasured_keys_ != nullptr) *unmeasured_keys_ -= keys_;
}

// A write with more keys than a loop should look up claims half of the memory for answers. So a
// client has at most two of those in flight.
std::unique_ptr<WriteAnswers::Claim> WriteAnswers::claim(const ReturnedRanges& ranges,
                                                         const base::MemoryBudget& budget) {
  if (ranges.empty()) return nullptr;
  constexpr std::int64_t kTooManyKeys = LongReads::kKeysOnLoop + 1;
  const mvcc::ReadViewRef view = context_.node.view();
  std::int64_t keys = 0;
  for (const mvcc::RangeOptions& range : ranges)
    keys += keys_read(*view, range, kTooManyKeys - keys);
  const auto limit = static_cast<std::size_t>(budget.limit(rpc::MemoryKind::kAnswers));
  const std::size_t max_value_bytes = std::max<std::size_t>(context_.options.max_request_bytes, 1);
  if (keys == kTooManyKeys) return std::make_unique<Claim>(limit / 2);
  if (!budget.is_under_pressure(rpc::MemoryKind::kAnswers) &&
      std::cmp_less_equal(unmeasured_keys_ + keys, limit / 4 / max_value_bytes)) {
    return std::make_unique<Claim>(unmeasured_keys_, keys);
  }
  return std::make_unique<Claim>(bytes_returned(*view, ranges));
}

}  // namespace etcd::api
