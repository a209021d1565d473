// Sizes as people write them: 536870912, 512Mi, 512MiB, 1.5G, 1GB.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace etcd::base {

// Marks the variable of a flag that takes such a size.
struct ByteSize {
  std::uint64_t* at;
};

// K, M, G and T are powers of 1000, and with "i" powers of 1024, as in Kubernetes. The "B" and the
// case are free, except that "m" alone is Kubernetes' thousandth, and so is refused. A number
// without a unit is in Go's notation. A part of a byte is dropped. Errors: kInvalid.
Result<std::uint64_t> parse_byte_size(std::string_view text);

}  // namespace etcd::base
