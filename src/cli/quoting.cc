#include "cli/quoting.h"

#include <algorithm>

#include "base/go_text.h"
#include "base/hex.h"
#include "cli/terminal.h"

namespace etcd::cli {

namespace {

bool is_printable_ascii(char c) {
  return c >= ' ' && c <= '~';
}

bool needs_no_shell_quotes(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("_-./:=,@").find(c) != std::string_view::npos;
}

// Octal escapes end after three digits in every shell; hexadecimal ones do not.
std::string dollar_quoted(std::string_view word) {
  std::string out = "$'";
  for (const char c : word) {
    if (is_printable_ascii(c) && c != '\'' && c != '\\' && c != '!') {
      out += c;
      continue;
    }
    out += '\\';
    for (const int shift : {6, 3, 0})
      out += static_cast<char>('0' + ((static_cast<unsigned char>(c) >> shift) & 7));
  }
  return out + "'";
}

std::string shell_word(std::string_view word) {
  if (!word.empty() && std::ranges::all_of(word, needs_no_shell_quotes)) return std::string(word);
  if (!std::ranges::all_of(word, is_printable_ascii)) return dollar_quoted(word);
  std::string out = "'";
  for (const char c : word) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

}  // namespace

std::string quoted_if_odd(std::string_view name) {
  std::string quoted = base::go_quote(name);
  const bool is_plain =
      quoted.size() == name.size() + 2 && !name.empty() && name.find(' ') == std::string_view::npos;
  return is_plain ? std::string(name) : std::move(quoted);
}

std::string on_one_line(std::string_view text) {
  std::string line = printable(text);
  std::ranges::replace_if(
      line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return line;
}

std::string query_escaped(std::string_view text) {
  std::string out;
  for (const char& byte : text) out += "%" + base::to_hex({&byte, 1});
  return out;
}

std::string shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

}  // namespace etcd::cli
