#include "cli/numbers.h"

#include <cstdio>

#include <charconv>
#include <string>
#include <type_traits>

namespace etcd::cli {

namespace {

template <typename Number>
Result<Number> parse(std::string_view text, int radix, std::string_view function) {
  std::string_view digits = text;
  if (std::is_signed_v<Number> && digits.starts_with('+')) digits.remove_prefix(1);
  Number number = 0;
  const auto [end, fault] =
      std::from_chars(digits.data(), digits.data() + digits.size(), number, radix);
  if (end != digits.data() + digits.size() || fault == std::errc::invalid_argument)
    return number_error(function, text, base::NumberFault::kSyntax);
  if (fault == std::errc::result_out_of_range)
    return number_error(function, text, base::NumberFault::kRange);
  return number;
}

}  // namespace

Result<std::int64_t> parse_decimal(std::string_view text) {
  return parse<std::int64_t>(text, 10, "ParseInt");
}
Result<std::int64_t> parse_lease(std::string_view text) {
  return parse<std::int64_t>(text, 16, "ParseInt");
}
Result<std::uint64_t> parse_member(std::string_view text) {
  return parse<std::uint64_t>(text, 16, "ParseUint");
}

tl::unexpected<Error> number_error(std::string_view function, std::string_view text,
                                   base::NumberFault fault) {
  return fail(
      Errc::kInvalid,
      "strconv." + std::string(function) + ": parsing " + base::go_quote(text) +
          (fault == base::NumberFault::kRange ? ": value out of range" : ": invalid syntax"));
}

std::string lease_text(std::int64_t id) {
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(id));
  return text;
}

}  // namespace etcd::cli
