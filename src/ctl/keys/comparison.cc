#include "ctl/keys/comparison.h"

#include <array>
#include <utility>

#include "base/go_text.h"
#include "cli/numbers.h"
#include "ctl/keys/words.h"

namespace etcd::ctl {

namespace {

using client::Compare;
using client::CompareResult;
using client::CompareTarget;

struct Parts {
  std::string target, key, operation, value;
  std::string_view rest;
};

// Parses `"key") op "value"`. White space may stand before each part. Returns false if a part is
// missing; the parts before it are set nevertheless.
bool read_parts(std::string_view rest, Parts& parts) {
  rest = base::trimmed(rest);
  auto key = take_quoted(rest);
  if (!key) return false;
  parts.key = std::move(*key);
  if (!rest.starts_with(')')) return false;
  rest.remove_prefix(1);
  rest = base::trimmed(rest);
  const std::size_t end = rest.find_first_not_of("=!<>");
  parts.operation = rest.substr(0, end);
  rest.remove_prefix(parts.operation.size());
  rest = base::trimmed(rest);
  auto value = take_quoted(rest);
  if (value) parts.value = std::move(*value);
  parts.rest = base::trimmed(rest);
  return value.has_value() && !parts.operation.empty();
}

std::optional<CompareTarget> target_named(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, CompareTarget>, 9> kTargets = {
      {{"ver", CompareTarget::kVersion},
       {"version", CompareTarget::kVersion},
       {"c", CompareTarget::kCreate},
       {"create", CompareTarget::kCreate},
       {"m", CompareTarget::kMod},
       {"mod", CompareTarget::kMod},
       {"val", CompareTarget::kValue},
       {"value", CompareTarget::kValue},
       {"lease", CompareTarget::kLease}}};
  for (const auto& [known, target] : kTargets) {
    if (known == name) return target;
  }
  return std::nullopt;
}

// The protocol lacks >= and <=. For numbers they are sent as > and < of the adjacent number.
bool set_operation(Compare& compare, std::string_view operation) {
  const bool is_number =
      compare.target != CompareTarget::kValue && compare.target != CompareTarget::kLease;
  if (operation == "=") compare.result = CompareResult::kEqual;
  if (operation == "!=") compare.result = CompareResult::kNotEqual;
  if (operation.starts_with('<')) compare.result = CompareResult::kLess;
  if (operation.starts_with('>')) compare.result = CompareResult::kGreater;
  if (is_number && operation == "<=") ++compare.number;
  if (is_number && operation == ">=") --compare.number;
  return operation == "=" || operation == "!=" || operation == "<" || operation == ">" ||
         (is_number && (operation == "<=" || operation == ">="));
}

tl::unexpected<Error> malformed(std::string_view line, const std::string& why) {
  return fail(Errc::kInvalid, "malformed comparison: " + std::string(line) + why);
}

}  // namespace

Result<Compare> parse_comparison(std::string_view line) {
  const std::size_t bracket = line.find('(');
  if (bracket == std::string_view::npos) return malformed(line, "");
  Parts parts;
  parts.target = line.substr(0, bracket);
  if (!read_parts(line.substr(bracket + 1), parts)) {
    return malformed(line, "; got " + parts.target + "(" + base::go_quote(parts.key) + ") " +
                               parts.operation + " " + base::go_quote(parts.value));
  }
  if (!parts.rest.empty())
    return malformed(line, " (text follows the value; give each comparison its own line)");
  const auto target = target_named(parts.target);
  if (!target) return malformed(line, " (unknown target " + parts.target + ")");
  Compare compare{.target = *target, .key = parts.key, .value = {}, .range_end = {}};
  if (*target == CompareTarget::kValue) {
    compare.value = parts.value;
  } else {
    const auto number = *target == CompareTarget::kLease ? cli::parse_lease(parts.value)
                                                         : cli::parse_decimal(parts.value);
    if (!number) return fail(Errc::kInvalid, "invalid txn compare request: " + std::string(line));
    compare.number = *number;
  }
  if (!set_operation(compare, parts.operation))
    return malformed(line, " (unknown operator " + parts.operation + ")");
  return compare;
}

}  // namespace etcd::ctl
