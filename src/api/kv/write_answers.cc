#include "api/kv/write_answers.h"

#include <algorithm>
#include <utility>

#include "api/kv/large_range.h"
#include "api/kv/long_reads.h"

namespace etcd::api {

namespace {

// A range that fails here fails in the log, too, and returns nothing.
std::size_t bytes_returned(const mvcc::ReadView& view, const ReadRanges& ranges) {
  std::size_t bytes = 0;
  for (mvcc::RangeOptions range : ranges) {
    range.checks_records = false;
    if (const auto result = mvcc::range(view, range)) bytes += LargeRange::bytes_of(*result);
  }
  return bytes;
}

// A lock looks at all of its waiters, and returns only the first.
std::int64_t max_keys_returned(const mvcc::ReadView& view, const ReadRanges& ranges) {
  constexpr std::int64_t kMany = LongReads::kKeysOnLoop + 1;
  std::int64_t keys = 0;
  for (const mvcc::RangeOptions& range : ranges)
    keys += keys_read(view, range, range.limit > 0 ? std::min(range.limit, kMany) : kMany);
  return keys;
}

}  // namespace

WriteAnswers::Claim::Claim(std::shared_ptr<KeyCount> unmeasured_keys, std::int64_t keys)
    : unmeasured_keys_(std::move(unmeasured_keys)), keys_(keys) {
  *unmeasured_keys_ += keys;
}

WriteAnswers::Claim::~Claim() {
  if (unmeasured_keys_ != nullptr) *unmeasured_keys_ -= keys_;
}

// A write with more keys than a loop should look up claims half of the memory for answers, unless
// its limits promise less. So a client has few of those in flight.
std::unique_ptr<WriteAnswers::Claim> WriteAnswers::claim(const ReadRanges& ranges,
                                                         const base::MemoryBudget& budget) {
  if (ranges.empty()) return nullptr;
  const mvcc::ReadViewRef view = context_.node.view();
  const std::int64_t keys = keys_read(*view, ranges);
  const auto limit = static_cast<std::size_t>(budget.limit(rpc::MemoryKind::kAnswers));
  const std::size_t max_value_bytes = std::max<std::size_t>(context_.options.max_request_bytes, 1);
  if (keys > LongReads::kKeysOnLoop) {
    const auto returned = static_cast<std::size_t>(max_keys_returned(*view, ranges));
    const bool has_few = returned <= LongReads::kKeysOnLoop;
    return std::make_unique<Claim>(has_few ? std::min(returned * max_value_bytes, limit / 2)
                                           : limit / 2);
  }
  if (!budget.is_under_pressure(rpc::MemoryKind::kAnswers) &&
      std::cmp_less_equal(*unmeasured_keys_ + keys, limit / 4 / max_value_bytes)) {
    return std::make_unique<Claim>(unmeasured_keys_, keys);
  }
  return std::make_unique<Claim>(bytes_returned(*view, ranges));
}

}  // namespace etcd::api
