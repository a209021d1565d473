// Txn: builds a transaction, which the server executes atomically.
//
//   const auto txn = Txn()
//                        .when(value_of("color") == "red", version_of("frozen") == 0)
//                        .then(op::put("color", "blue"))
//                        .otherwise(op::get("color"));
//   Result<TxnResponse> done = etcd.commit(txn).get();
//
// A missing key has version, revisions and lease 0, and fails every comparison of its value. A
// comparison of a range holds if it holds for all keys in the range.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "keys.h"
#include "messages.h"

namespace etcd::client {

// The left side of a comparison. The protocol has only these four operators.
template <typename Value>
class Operand {
 public:
  Operand(Keys keys, CompareTarget target) : keys_(std::move(keys)), target_(target) {}

  Compare operator==(Value value) const { return with(CompareResult::kEqual, std::move(value)); }
  Compare operator!=(Value value) const { return with(CompareResult::kNotEqual, std::move(value)); }
  Compare operator<(Value value) const { return with(CompareResult::kLess, std::move(value)); }
  Compare operator>(Value value) const { return with(CompareResult::kGreater, std::move(value)); }

 private:
  Compare with(CompareResult result, Value value) const {
    Compare compare{result, target_, keys_.key(), 0, {}, keys_.range_end()};
    if constexpr (std::is_integral_v<Value>) {
      compare.number = value;
    } else {
      compare.value = std::move(value);
    }
    return compare;
  }

  Keys keys_;
  CompareTarget target_;
};

Operand<std::string> value_of(Keys keys);
Operand<std::int64_t> version_of(Keys keys);
Operand<std::int64_t> create_revision_of(Keys keys);
Operand<std::int64_t> mod_revision_of(Keys keys);
Operand<std::int64_t> lease_of(Keys keys);

// These make the usual operations. A Txn also takes these requests with any other field set.
namespace op {
RangeRequest get(const Keys& keys);
PutRequest put(std::string key, std::string value, std::int64_t lease = 0);
DeleteRangeRequest del(const Keys& keys);
}  // namespace op

// Each function appends to its list, so it can be called several times.
class Txn {
 public:
  template <std::same_as<Compare>... Compares>
  Txn& when(Compares... compares) {
    (request_.compare.push_back(std::move(compares)), ...);
    return *this;
  }
  // The server executes these operations if all comparisons hold. One may be another Txn.
  template <typename... Operations>
  Txn& then(Operations... operations) {
    (request_.success.push_back(operation_of(std::move(operations))), ...);
    return *this;
  }
  template <typename... Operations>
  Txn& otherwise(Operations... operations) {
    (request_.failure.push_back(operation_of(std::move(operations))), ...);
    return *this;
  }

  const TxnRequest& request() const { return request_; }

 private:
  static RequestOp operation_of(RangeRequest request);
  static RequestOp operation_of(PutRequest request);
  static RequestOp operation_of(DeleteRangeRequest request);
  static RequestOp operation_of(Txn nested);

  TxnRequest request_;
};

}  // namespace etcd::client
