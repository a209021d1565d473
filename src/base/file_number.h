// Numbers in the names of files: 16 lower-case hexadecimal digits, as etcd writes them.
#pragma once

#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

#include "base/whole_number.h"

namespace etcd::base {

inline std::string file_number(std::uint64_t number) {
  char digits[17];
  std::snprintf(digits, sizeof digits, "%016llx", static_cast<unsigned long long>(number));
  return digits;
}

// Nothing unless `digits` are exactly 16; upper case is read, too.
inline std::optional<std::uint64_t> parse_file_number(std::string_view digits) {
  if (digits.size() != 16) return std::nullopt;
  return whole_number<std::uint64_t>(digits, 16);
}

}  // namespace etcd::base
