#include "config/config_text.h"

#include <utf8.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>

#include "base/wire.h"

namespace etcd::config {

namespace {

constexpr std::string_view kNotUtf8 = "\xff";

// The result ends with a byte that is not UTF-8 at half a pair of surrogates or half a unit.
std::string from_utf16(std::string_view bytes, std::endian order) {
  std::u16string units(bytes.size() / 2, 0);
  std::memcpy(units.data(), bytes.data(), units.size() * 2);
  if (order != std::endian::native)
    std::ranges::transform(units, units.begin(), std::byteswap<char16_t>);
  std::string out;
  try {
    utf8::utf16to8(units.begin(), units.end(), std::back_inserter(out));
  } catch (const utf8::exception&) {
    return out.append(kNotUtf8);
  }
  return out.append(bytes.size() % 2 == 0 ? "" : kNotUtf8);
}

std::string as_utf8(std::string_view file) {
  if (file.starts_with("\xff\xfe")) return from_utf16(file, std::endian::little);
  if (file.starts_with("\xfe\xff")) return from_utf16(file, std::endian::big);
  return std::string(file);
}

bool is_line_end(std::string_view character) {
  return character == "\n" || character == "\r" || character == "\u0085" || character == "\u2028" ||
         character == "\u2029";
}

// A byte-order mark within a line counts as one: nobody would see that it is part of a value.
bool is_control(std::string_view character) {
  if (character.size() == 1) {
    return (character[0] >= 0 && character[0] < ' ' && character != "\t") || character == "\x7f";
  }
  return (character >= "\u0080" && character <= "\u009f") || character == kByteOrderMark;
}

tl::unexpected<Error> refuse(std::size_t line, std::string_view why) {
  return fail(Errc::kInvalid, "error converting YAML to JSON: yaml: line " + std::to_string(line) +
                                  ": " + std::string(why));
}

}  // namespace

Result<std::string> config_text(std::string_view file) {
  const std::string text = as_utf8(file);
  std::string out;
  out.reserve(text.size());
  std::size_t line = 1;
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t length = base::character_length(rest);
    if (length == 0) {
      return refuse(line,
                    "invalid UTF-8: the file must be UTF-8, or UTF-16 with a byte-order mark");
    }
    const std::string_view character = rest.substr(0, length);
    rest.remove_prefix(length);
    if (character == "\r" && rest.starts_with('\n')) continue;
    // Files that were joined have one at the beginning of other lines, too.
    if (character == kByteOrderMark && (out.empty() || out.ends_with('\n'))) continue;
    if (is_line_end(character)) {
      out += '\n';
      ++line;
    } else if (is_control(character)) {
      return refuse(line, "control characters are not allowed");
    } else {
      out += character;
    }
  }
  return out;
}

}  // namespace etcd::config
