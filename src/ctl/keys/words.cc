#include "ctl/keys/words.h"

#include <utf8.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/hex.h"

namespace etcd::ctl {

namespace {

// A word takes much more memory than its text.
constexpr std::size_t kMaxWords = 65536;

bool is_space(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r' && c != '\v');
}

// Removes a number with `count` digits from the front. Returns nothing if there are fewer.
std::optional<std::uint32_t> take_digits(std::string_view& rest, std::size_t count, int radix) {
  if (rest.size() < count) return std::nullopt;
  std::uint32_t value = 0;
  for (const char c : rest.substr(0, count)) {
    const int digit = base::hex_value(c);
    if (digit < 0 || digit >= radix) return std::nullopt;
    value = value * static_cast<std::uint32_t>(radix) + static_cast<std::uint32_t>(digit);
  }
  rest.remove_prefix(count);
  return value;
}

// Parses the escape sequence after a backslash. Returns false if it is invalid.
bool take_escape(std::string_view& rest, std::string& out) {
  if (rest.empty()) return false;
  const char kind = rest[0];
  constexpr std::string_view kFrom = "abfnrtv\\\"";
  constexpr std::string_view kTo = "\a\b\f\n\r\t\v\\\"";
  if (const std::size_t at = kFrom.find(kind); at != std::string_view::npos) {
    out += kTo[at];
    rest.remove_prefix(1);
    return true;
  }
  if (kind >= '0' && kind <= '7') {
    const auto byte = take_digits(rest, 3, 8);
    if (!byte || *byte > 0xff) return false;
    out += static_cast<char>(*byte);
    return true;
  }
  rest.remove_prefix(1);
  const std::size_t digits = kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 0;
  const auto value = digits == 0 ? std::nullopt : take_digits(rest, digits, 16);
  if (!value || *value > 0x10ffff || (digits > 2 && *value >= 0xd800 && *value < 0xe000))
    return false;
  if (digits == 2) {
    out += static_cast<char>(*value);
  } else {
    utf8::append(*value, std::back_inserter(out));
  }
  return true;
}

std::optional<std::string> take_escaped(std::string_view& rest) {
  std::string out;
  std::string_view at = rest.substr(1);
  while (!at.empty() && at[0] != '"' && at[0] != '\n') {
    const char c = at[0];
    at.remove_prefix(1);
    if (c != '\\') {
      out += c;
    } else if (!take_escape(at, out)) {
      return std::nullopt;
    }
  }
  if (at.empty() || at[0] != '"') return std::nullopt;
  rest = at.substr(1);
  return out;
}

// True if the text, which starts with a double quote, has another one that is not escaped.
bool is_closed(std::string_view text) {
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') return true;
    if (text[i] == '\\') ++i;
  }
  return false;
}

std::string_view take_bare(std::string_view& rest) {
  const auto end = std::ranges::find_if(rest, is_space);
  const std::string_view word = rest.substr(0, static_cast<std::size_t>(end - rest.begin()));
  rest.remove_prefix(word.size());
  return word;
}

}  // namespace

std::optional<std::string> take_quoted(std::string_view& rest) {
  if (rest.starts_with('"')) return take_escaped(rest);
  const std::size_t end = rest.find('`', 1);
  if (!rest.starts_with('`') || end == std::string_view::npos) return std::nullopt;
  std::string text(rest.substr(1, end - 1));
  rest.remove_prefix(end + 1);
  return text;
}

Result<std::vector<std::string>> split_words(std::string_view line) {
  std::vector<std::string> words;
  for (std::string_view rest = line; !rest.empty();) {
    if (words.size() > kMaxWords) return fail(Errc::kInvalid, "the line has too many words");
    const std::size_t partner = rest[0] == '\'' ? rest.find('\'', 1) : std::string_view::npos;
    if (rest[0] == '"' && is_closed(rest)) {
      auto word = take_quoted(rest);
      if (!word) return fail(Errc::kInvalid, "invalid syntax in quoted word: " + std::string(rest));
      words.push_back(std::move(*word));
    } else if (partner != std::string_view::npos) {
      words.emplace_back(rest.substr(1, partner - 1));
      rest.remove_prefix(partner + 1);
    } else if (is_space(rest[0]) || rest[0] == '"' || rest[0] == '\'') {
      rest.remove_prefix(1);
    } else {
      words.emplace_back(take_bare(rest));
    }
  }
  return words;
}

}  // namespace etcd::ctl
