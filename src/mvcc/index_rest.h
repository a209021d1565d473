// Searches of the index by size. Each takes one way down the tree.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "mvcc/index.h"
#include "mvcc/key_usage.h"

namespace etcd::mvcc {

// Adds up the keys >= `from`.
KeyUsage usage_from(const IndexView& index, std::string_view from);

struct KeyAtOffset {
  std::string key;
  std::int64_t bytes = 0;  // of all its revisions
  std::int64_t end = 0;    // the offset of the next key
};

// Lays the bytes of all keys end to end, and returns the key that has the byte at `offset`.
// 0 <= offset < usage_from(index, "").bytes.
KeyAtOffset key_at_offset(const IndexView& index, std::int64_t offset);

}  // namespace etcd::mvcc
