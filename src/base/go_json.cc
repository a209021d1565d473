#include "base/go_json.h"

#include <algorithm>

#include "base/wire.h"

namespace etcd::base {

namespace {

constexpr auto is_plain_in_json = [](char c) {
  return c >= ' ' && c <= '~' && c != '"' && c != '\\' && c != '<' && c != '>' && c != '&';
};

void append_ascii(std::string& out, char c) {
  constexpr std::string_view kFrom = "\"\\\b\f\n\r\t";
  constexpr std::string_view kTo = "\"\\bfnrt";
  constexpr char kHex[] = "0123456789abcdef";
  if (const std::size_t at = kFrom.find(c); at != std::string_view::npos) {
    out.append({'\\', kTo[at]});
  } else if (c < 0x20 || c == '<' || c == '>' || c == '&') {
    out.append("\\u00").append({kHex[c >> 4 & 0xf], kHex[c & 0xf]});
  } else {
    out.push_back(c);
  }
}

// One character of several bytes. Those two end a line in JavaScript.
void append_wide(std::string& out, std::string_view character) {
  if (character == "\u2028") {
    out += "\\u2028";
  } else if (character == "\u2029") {
    out += "\\u2029";
  } else {
    out += character;
  }
}

}  // namespace

void append_go_json(std::string& out, std::string_view text) {
  out.push_back('"');
  while (!text.empty()) {
    const std::string_view plain(text.begin(), std::ranges::find_if_not(text, is_plain_in_json));
    out += plain;
    text.remove_prefix(plain.size());
    if (text.empty()) break;
    const std::size_t length = character_length(text);
    if (length == 0) {
      out += "\\ufffd";
    } else if (length == 1) {
      append_ascii(out, text.front());
    } else {
      append_wide(out, text.substr(0, length));
    }
    text.remove_prefix(length == 0 ? 1 : length);
  }
  out.push_back('"');
}

}  // namespace etcd::base
