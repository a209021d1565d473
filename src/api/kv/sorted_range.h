// Reads a range that is sorted by a target in parts, for RangeStream.
//
// The first part sorts the whole range. Only the keys are kept from that, so no view has to stay
// alive between two parts.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "base/result.h"
#include "mvcc/range.h"

namespace etcd::api {

class SortedRange {
 public:
  // Returns the next keys, at most `max_keys`. The count includes all keys that no earlier part
  // has returned. `whole` must be equal in each call, and name a revision. Errors: those of
  // mvcc::range.
  Result<mvcc::RangeResult> read_part(const mvcc::ReadView& view, const mvcc::RangeOptions& whole,
                                      std::int64_t max_keys);

 private:
  std::optional<std::deque<std::string>> unread_keys_;
  std::int64_t count_ = 0;
  bool is_cut_by_limit_ = false;
};

}  // namespace etcd::api
