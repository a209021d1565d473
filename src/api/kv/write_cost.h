// Estimates the work that a write causes in the log and on the apply thread.
//
// The unit is the work for one byte of a value. A request of a few bytes may cost much: the apply
// thread reads the ranges of a Txn that writes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "apply/request.h"
#include "node/node.h"

namespace etcd::api {

inline constexpr std::int64_t kCostOfKeyRead = 128;
inline constexpr std::int64_t kCostOfKeyWritten = 512;

struct WriteCost {
  std::int64_t cost = 0;
  std::int64_t keys = 1;  // read and written
};

// `bytes` is the size of the encoded request. Ranges are counted in the node's newest view, and
// only until they fill a WriteWindow. Both branches of a Txn count.
WriteCost write_cost(node::Node& node, const apply::DeleteRangeRequest& request, std::size_t bytes);
WriteCost write_cost(node::Node& node, const apply::TxnRequest& request, std::size_t bytes);
// Any other request costs its bytes.
inline std::int64_t write_cost(std::size_t bytes) {
  return static_cast<std::int64_t>(bytes);
}

}  // namespace etcd::api
