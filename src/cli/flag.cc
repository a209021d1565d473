#include "cli/flag.h"

#include <algorithm>
#include <utility>

#include "base/overloaded.h"
#include "base/url.h"
#include "cli/numbers.h"

namespace etcd::cli {

namespace {

using base::Overloaded;

Status set(bool* at, std::string_view text) {
  const auto value = base::parse_bool(text);
  if (!value) return number_error("ParseBool", text, base::NumberFault::kSyntax);
  *at = *value;
  return {};
}

Status set(std::int64_t* at, std::string_view text) {
  const auto number = base::parse_int(text);
  if (number.fault) return number_error("ParseInt", text, *number.fault);
  *at = number.value;
  return {};
}

Status set(std::uint64_t* at, std::string_view text) {
  const auto number = base::parse_uint(text);
  if (number.fault) return number_error("ParseUint", text, *number.fault);
  *at = number.value;
  return {};
}

Status set(base::ByteSize size, std::string_view text) {
  TRY_ASSIGN(*size.at, base::parse_byte_size(text));
  return {};
}

Status set(std::string* at, std::string_view text) {
  *at = text;
  return {};
}

Status set(base::Duration* at, std::string_view text) {
  TRY_ASSIGN(*at, base::parse_duration(text));
  return {};
}

tl::unexpected<Error> csv_error(std::string_view text, std::string_view rest,
                                std::string_view why) {
  return fail(Errc::kInvalid, "parse error on line 1, column " +
                                  std::to_string(text.size() - rest.size() + 1) + ": " +
                                  std::string(why));
}

// Removes a quoted field from the front of `rest`. Two quotes within it stand for one.
Result<std::string> take_quoted(std::string_view text, std::string_view& rest) {
  std::string value;
  rest.remove_prefix(1);
  for (;;) {
    const std::size_t quote = rest.find('"');
    if (quote == std::string_view::npos)
      return csv_error(text, {}, "extraneous or missing \" in quoted-field");
    value += rest.substr(0, quote);
    rest.remove_prefix(quote + 1);
    if (!rest.starts_with('"')) break;
    value += '"';
    rest.remove_prefix(1);
  }
  if (rest.empty() || rest.starts_with(',')) return value;
  return csv_error(text, rest, "extraneous or missing \" in quoted-field");
}

// Parses one CSV record.
Result<std::vector<std::string>> split_list(std::string_view text) {
  std::vector<std::string> parts;
  if (text.empty()) return parts;
  for (std::string_view rest = text;; rest.remove_prefix(1)) {
    if (rest.starts_with('"')) {
      TRY_ASSIGN(std::string part, take_quoted(text, rest));
      parts.push_back(std::move(part));
    } else {
      const std::string_view part = rest.substr(0, rest.find(','));
      const std::size_t quote = part.find('"');
      if (quote != std::string_view::npos)
        return csv_error(text, rest.substr(quote), "bare \" in non-quoted-field");
      parts.emplace_back(part);
      rest.remove_prefix(part.size());
    }
    if (rest.empty()) return parts;
  }
}

std::string_view type_name(const FlagValue& value) {
  return std::visit(
      Overloaded{[](bool*) { return ""; }, [](std::int64_t*) { return "int"; },
                 [](std::uint64_t*) { return "uint"; }, [](std::string*) { return "string"; },
                 [](base::Duration*) { return "duration"; }, [](base::ByteSize) { return "size"; },
                 [](std::vector<std::string>*) { return "strings"; }},
      value);
}

bool is_zero(std::string_view default_text) {
  return default_text.empty() || default_text == "false" || default_text == "0" ||
         default_text == "0s" || default_text == "[]";
}

struct Usage {
  std::string left;  // "  -w, --write-out string"
  std::string right;
};

// The placeholder for the value is the word in back quotes in the help, or else the type's name.
Usage usage_of(const Flag& flag) {
  std::string left = flag.letter == 0 ? "      --" : std::string("  -") + flag.letter + ", --";
  left += flag.name;
  std::string right(flag.help);
  std::string value(type_name(flag.value));
  const std::size_t begin = right.find('`'), end = right.find('`', begin + 1);
  if (begin != std::string::npos && end != std::string::npos) {
    value = right.substr(begin + 1, end - begin - 1);
    right = right.substr(0, begin) + value + right.substr(end + 1);
  }
  if (!value.empty()) left += " " + value;
  const std::string text = flag.is_set ? flag.default_text : print_value(flag.value);
  if (is_zero(text)) return {left, right};
  const bool is_text = std::holds_alternative<std::string*>(flag.value);
  return {left, right + " (default " + (is_text ? base::go_quote(text) : text) + ")"};
}

}  // namespace

std::string print_value(const FlagValue& value) {
  return std::visit(Overloaded{[](const bool* at) { return std::string(*at ? "true" : "false"); },
                               [](const std::string* at) { return *at; },
                               [](const base::Duration* at) { return base::format_duration(*at); },
                               [](const std::vector<std::string>* at) {
                                 return "[" + base::join(*at, ",") + "]";
                               },
                               [](base::ByteSize size) { return std::to_string(*size.at); },
                               [](const auto* at) { return std::to_string(*at); }},
                    value);
}

Status set_value(Flag& flag, std::string_view text) {
  const std::string before = print_value(flag.value);
  if (auto* const* list = std::get_if<std::vector<std::string>*>(&flag.value)) {
    TRY_ASSIGN(std::vector<std::string> parts, split_list(text));
    if (!flag.is_set) (*list)->clear();
    (*list)->insert((*list)->end(), parts.begin(), parts.end());
  } else {
    TRY(std::visit(Overloaded{[](std::vector<std::string>*) { return Status(); },
                              [&](auto at) { return set(at, text); }},
                   flag.value));
  }
  if (!flag.is_set) flag.default_text = before;
  flag.is_set = true;
  if (flag.was_given != nullptr) *flag.was_given = true;
  return {};
}

std::string flag_usages(std::vector<const Flag*> flags) {
  std::ranges::sort(flags, {}, &Flag::name);
  std::vector<Usage> usages;
  std::size_t width = 0;
  for (const Flag* flag : flags) {
    usages.push_back(usage_of(*flag));
    width = std::max(width, usages.back().left.size());
  }
  std::string text;
  for (const Usage& usage : usages) {
    text += usage.left + std::string(width - usage.left.size() + 3, ' ') + usage.right + "\n";
  }
  return text;
}

}  // namespace etcd::cli
