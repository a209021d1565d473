// Keys: one key or a range of keys. A string converts to the one key.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <utility>

#include "messages.h"

namespace etcd::client {

class Keys {
 public:
  template <std::convertible_to<std::string_view> Text>
  Keys(const Text& key) : key_(std::string_view(key)) {}

  // The empty prefix matches all keys.
  static Keys prefix(std::string_view text) { return {text, end_of_prefix(text)}; }
  // The keys from `first` on, without `end` and those after it.
  static Keys range(std::string_view first, std::string end) {
    // The protocol takes an empty end for a single key, but no key is less than the empty string.
    if (end.empty()) return {"\1", "\1"};
    return {first, std::move(end)};
  }
  static Keys from(std::string_view first) { return {first, std::string(1, '\0')}; }

  // These are the values for the fields of the same names in messages.h.
  const std::string& key() const { return key_; }
  const std::string& range_end() const { return range_end_; }

 private:
  // Servers reject the empty key, and "\0" is the next one.
  Keys(std::string_view first, std::string end)
      : key_(first.empty() ? std::string_view("\0", 1) : first), range_end_(std::move(end)) {}

  std::string key_;
  std::string range_end_;
};

}  // namespace etcd::client
