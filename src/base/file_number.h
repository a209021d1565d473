// Numbers in the names of files: 16 lower-case hexadecimal digits, as etcd writes them.
#pragma once

#include <charconv>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

namespace etcd::base {

inline std::string file_number(std::uint64_t number) {
  char digits[17];
  std::snprintf(digits, sizeof digits, "%016llx", static_cast<unsigned long long>(number));
  return digits;
}

// Nothing unless `digits` are exactly 16; upper case is read, too.
inline std::optional<std::uint64_t> parse_file_number(std::string_view digits) {
  std::uint64_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto parsed = std::from_chars(digits.data(), end, number, 16);  // NOLINT(*-data-usage)
  if (digits.size() != 16 || parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return number;
}

}  // namespace etcd::base
