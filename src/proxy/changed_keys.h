// The keys whose cached reads a write makes invalid. Pure. Requests stay encoded, because the
// proxy sees them before any member has checked their size or their sender.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "mvcc/key_range.h"

namespace etcd::proxy {

struct ChangedKeys {
  static constexpr std::size_t kMaxRanges = 1024;

  std::vector<mvcc::KeyRange> ranges = {};  // They point into the request.
  bool is_any_key = false;                  // If this is set, there are no ranges.
  bool is_read_only = false;
};

ChangedKeys keys_of_put(std::string_view request);
ChangedKeys keys_of_deletion(std::string_view request);
// Lists the keys that either branch writes, at any depth, and those that are compared: a client
// whose comparison has failed reads that key next, and needs its new value. A transaction may
// change any key if it has more than kMaxRanges of them, is malformed, or has an operation in
// pieces.
ChangedKeys keys_of_txn(std::string_view request);

}  // namespace etcd::proxy
