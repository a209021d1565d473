#include "mvcc/key_parts.h"

#include <algorithm>

namespace etcd::mvcc {

namespace {

bool is_key_separator(char byte) {
  return byte == '/' || byte == ':' || byte == '|';
}
bool is_word_letter(char byte) {
  return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
}
bool is_word_punctuation(char byte) {
  return static_cast<unsigned char>(byte) < 0x80 && (byte < '0' || byte > '9');
}

}  // namespace

std::string_view through_part(std::string_view key, std::size_t from) {
  const std::size_t limit = std::min(key.size(), from + kMaxPartBytes);
  for (std::size_t at = from + 1; at < limit; ++at) {
    if (is_key_separator(key[at])) return key.substr(0, at + 1);
  }
  return {};
}

std::string_view through_word(std::string_view key, std::size_t from) {
  key = key.substr(0, from + kMaxPartBytes);
  const std::size_t begin = from < key.size() && is_key_separator(key[from]) ? from + 1 : from;
  std::size_t end = begin;
  while (end < key.size() && is_word_letter(key[end])) ++end;
  if (end == begin) return {};
  return key.substr(0, end < key.size() && is_word_punctuation(key[end]) ? end + 1 : end);
}

std::string_view top_group_of(std::string_view key) {
  const std::string_view part = through_part(key, 0);
  return part.empty() ? through_word(key, 0) : part;
}

std::string_view group_of(std::string_view key) {
  const std::string_view first = through_part(key, 0);
  if (first.empty()) return through_word(key, 0);
  const std::string_view second = through_part(key, first.size());
  return second.empty() ? first : second;
}

}  // namespace etcd::mvcc
