#include "base/byte_size.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string>

#include "base/go_text.h"
#include "base/whole_number.h"

namespace etcd::base {

namespace {

constexpr std::size_t kMaxDecimals = 6;

std::optional<std::uint64_t> bytes_of_unit(std::string_view written) {
  if (written.empty() || written == "m") return std::nullopt;
  std::string unit(written);
  for (char& c : unit) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (unit.ends_with('b')) unit.pop_back();
  if (unit.empty()) return 1;
  const std::size_t place = std::string_view("kmgt").find(unit.front());
  const bool is_binary = unit.substr(1) == "i";
  if (place == std::string_view::npos || (unit.size() > 1 && !is_binary)) return std::nullopt;
  std::uint64_t bytes = 1;
  for (std::size_t i = 0; i <= place; ++i) bytes *= is_binary ? 1024 : 1000;
  return bytes;
}

}  // namespace

Result<std::uint64_t> parse_byte_size(std::string_view text) {
  const auto plain = parse_uint(text);
  if (!plain.fault) return plain.value;
  if (plain.fault == NumberFault::kRange) return fail(Errc::kInvalid, "value out of range");

  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  const std::size_t point = std::min(number.find('.'), number.size());
  const std::string_view decimals = point < number.size() ? number.substr(point + 1) : "0";
  const auto unit = bytes_of_unit(trimmed(text.substr(number.size())));
  const auto whole = whole_number<std::uint64_t>(number.substr(0, point));
  const auto fraction = whole_number<std::uint64_t>(decimals);
  if (!unit || !whole || !fraction || decimals.size() > kMaxDecimals)
    return fail(Errc::kInvalid, "not a size such as 536870912, 512Mi or 1GB");
  if (*whole >= UINT64_MAX / *unit) return fail(Errc::kInvalid, "value out of range");
  std::uint64_t part = *fraction * *unit;
  for (std::size_t i = 0; i < decimals.size(); ++i) part /= 10;
  return *whole * *unit + part;
}

}  // namespace etcd::base
