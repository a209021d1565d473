// Finds the ranges whose records a request may read. They point into the request.
#pragma once

#include <cstdint>
#include <vector>

#include "apply/request.h"
#include "mvcc/range.h"

namespace etcd::api {

using ReadRanges = std::vector<mvcc::RangeOptions>;

// kAll adds the records that a request only compares, or whose value or lease it keeps.
enum class Reads : std::uint8_t { kReturned, kAll };

// Both branches of a Txn count.
ReadRanges read_ranges(const apply::PutRequest& request, Reads reads);
ReadRanges read_ranges(const apply::DeleteRangeRequest& request, Reads reads);
ReadRanges read_ranges(const apply::TxnRequest& request, Reads reads);

}  // namespace etcd::api
