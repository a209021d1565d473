#include "base/escaped_text.h"

#include <algorithm>
#include <cstdint>

#include "base/big_endian.h"
#include "base/hex.h"
#include "base/whole_number.h"
#include "base/wire.h"

namespace etcd::base {

namespace {

std::string json_escape(std::uint32_t unit) {
  return "\\u" + to_hex(big_endian(std::uint64_t{unit})).substr(12);
}

}  // namespace

std::string escaped_json(std::string_view json) {
  constexpr std::uint32_t kBeyond16Bits = 0x10000;
  std::string out;
  while (!json.empty()) {
    const auto is_visible = [](char c) { return c >= ' ' && c <= '~'; };
    const std::string_view visible(json.begin(), std::ranges::find_if_not(json, is_visible));
    out += visible;
    json.remove_prefix(visible.size());
    const std::string_view character =
        json.substr(0, std::max<std::size_t>(character_length(json), 1));
    json.remove_prefix(character.size());
    const std::string text = character.size() > 1 ? escaped_text(character) : "";
    if (!text.starts_with('\\')) {
      out += character == "\x7f" ? "\\u007f" : character;
      continue;
    }
    // Go writes \u and four digits, or \U and eight.
    const std::uint32_t code = whole_number<std::uint32_t>(text.substr(2), 16).value_or(0);
    out += code < kBeyond16Bits ? json_escape(code)
                                : json_escape(0xd800 + ((code - kBeyond16Bits) >> 10)) +
                                      json_escape(0xdc00 + (code & 0x3ff));
  }
  return out;
}

}  // namespace etcd::base
