// whole_number<int>("42") is 42.
#pragma once

#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>

namespace etcd::base {

// Nothing unless all of `text` is the number and Number can hold it. No blanks, and no '+'.
template <typename Number>
std::optional<Number> whole_number(std::string_view text, int radix = 10) {
  Number number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number, radix);  // NOLINT(*-data-usage)
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return number;
}

}  // namespace etcd::base
