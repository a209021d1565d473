#include "api/kv/write_cost.h"

#include "api/fairness/write_windows.h"
#include "api/kv/long_reads.h"
#include "apply/read_only.h"

namespace etcd::api {

namespace {

class CostSum {
 public:
  CostSum(node::Node& node, std::size_t bytes) : node_(node), sum_{write_cost(bytes), 0} {}

  void add(const mvcc::RangeOptions& range, std::int64_t cost_of_key) {
    if (range.range_end.empty()) {
      add_keys(1, cost_of_key);
    } else if (sum_.cost < WriteWindow::kSize) {
      const std::int64_t max_keys = (WriteWindow::kSize - sum_.cost) / cost_of_key + 1;
      add_keys(keys_read(*node_.view(), range, max_keys), cost_of_key);
    }
  }
  void add_keys(std::int64_t keys, std::int64_t cost_of_key) {
    sum_.keys += keys;
    sum_.cost += keys * cost_of_key;
  }
  WriteCost total() const { return sum_; }

 private:
  node::Node& node_;
  WriteCost sum_;
};

}  // namespace

WriteCost write_cost(node::Node& node, const apply::DeleteRangeRequest& request,
                     std::size_t bytes) {
  CostSum sum(node, bytes);
  sum.add({.key = request.key, .range_end = request.range_end}, kCostOfKeyWritten);
  return sum.total();
}

WriteCost write_cost(node::Node& node, const apply::TxnRequest& request, std::size_t bytes) {
  CostSum sum(node, bytes);
  for (const apply::Compare& compare : request.compares) {
    sum.add({.key = compare.key, .range_end = compare.range_end}, kCostOfKeyRead);
  }
  for (const apply::RangeRequest& range : request.ranges) {
    sum.add(apply::range_options(range), kCostOfKeyRead);
  }
  for (const apply::DeleteRangeRequest& erase : request.deletes) {
    sum.add({.key = erase.key, .range_end = erase.range_end}, kCostOfKeyWritten);
  }
  sum.add_keys(static_cast<std::int64_t>(request.puts.size()), kCostOfKeyWritten);
  return sum.total();
}

}  // namespace etcd::api
