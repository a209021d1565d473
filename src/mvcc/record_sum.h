// Record sums: the index holds the CRC-32C of each put's record, as the db stores it. A read checks
// the record against it, and the sums of the live keys add up to the key space's digest.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/crc32c.h"
#include "base/rng.h"

namespace etcd::mvcc {

inline std::uint32_t record_sum(std::string_view record) {
  return base::crc32c(0, record);
}

// Returns what a key whose newest record has `sum` adds to the digest. A deletion has the sum 0 and
// adds nothing. So does the empty record of `--bump-revision`, which belongs to no key.
inline std::uint64_t digest_share(std::uint32_t sum) {
  return sum == 0 ? 0 : base::Rng(sum).next();
}

}  // namespace etcd::mvcc
