#include "config/config_text.h"

#include <cstdint>

#include "base/wire.h"

namespace etcd::config {

namespace {

constexpr std::string_view kNotUtf8 = "\xff";

void append_utf8(std::string& out, std::uint32_t code) {
  const auto tail = [code](int shift) { return static_cast<char>(0x80 | (code >> shift & 0x3f)); };
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += {static_cast<char>(0xc0 | code >> 6), tail(0)};
  } else if (code < 0x10000) {
    out += {static_cast<char>(0xe0 | code >> 12), tail(6), tail(0)};
  } else {
    out += {static_cast<char>(0xf0 | code >> 18), tail(12), tail(6), tail(0)};
  }
}

// Half a pair of surrogates and half a unit become bytes that are not UTF-8.
std::string from_utf16(std::string_view bytes, bool big_endian) {
  const auto unit = [&](std::size_t at) -> std::uint32_t {
    const std::uint32_t first = static_cast<unsigned char>(bytes[at]);
    const std::uint32_t second = static_cast<unsigned char>(bytes[at + 1]);
    return big_endian ? first << 8 | second : second << 8 | first;
  };
  std::string out;
  std::size_t at = 0;
  for (; at + 1 < bytes.size(); at += 2) {
    const std::uint32_t high = unit(at);
    const std::uint32_t low = high >> 10 == 0x36 && at + 3 < bytes.size() ? unit(at + 2) : 0;
    const bool is_pair = low >> 10 == 0x37;
    append_utf8(out, is_pair ? 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff) : high);
    if (is_pair) at += 2;
  }
  if (at < bytes.size()) out += kNotUtf8;
  return out;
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

std::string as_utf8(std::string_view file) {
  if (file.starts_with("\xff\xfe")) return from_utf16(file, false);
  if (file.starts_with("\xfe\xff")) return from_utf16(file, true);
  return std::string(file);
}

Result<std::string> config_text(std::string_view file) {
  const std::string utf8 = as_utf8(file);
  std::string out;
  out.reserve(utf8.size());
  std::size_t line = 1;
  for (std::string_view rest = utf8; !rest.empty();) {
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
