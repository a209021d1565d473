// JsonWriter: JSON on one line, written as Go's encoding/json does: `<`, `>` and `&` escaped, no
// spaces.
//
// The caller must write a key before each value of an object, and end each object and array.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::base {

class JsonWriter {
 public:
  JsonWriter& begin_object() { return begin('{'); }
  JsonWriter& end_object() { return end('}'); }
  JsonWriter& begin_array() { return begin('['); }
  JsonWriter& end_array() { return end(']'); }
  JsonWriter& key(std::string_view name);

  JsonWriter& text(std::string_view value);
  JsonWriter& base64(std::string_view bytes);
  JsonWriter& boolean(bool value) { return raw(value ? "true" : "false"); }
  template <std::integral Number>
  JsonWriter& number(Number value) {
    return raw(std::to_string(value));
  }
  // Appends a value that is already JSON.
  JsonWriter& raw(std::string_view json);

  // A key with a boolean, a number, a text, or a list of texts. An empty list is null, as Go's nil.
  template <typename Value>
  JsonWriter& field(std::string_view name, const Value& value) {
    key(name);
    if constexpr (std::same_as<Value, bool>) {
      return boolean(value);
    } else if constexpr (std::integral<Value>) {
      return number(value);
    } else if constexpr (std::same_as<Value, std::vector<std::string>>) {
      return texts(value);
    } else {
      return text(value);
    }
  }
  // Leaves out an empty value, as Go's omitempty does.
  template <typename Value>
  JsonWriter& field_if(std::string_view name, const Value& value) {
    return value == Value() ? *this : field(name, value);
  }

  const std::string& str() const { return out_; }
  std::string take() { return std::move(out_); }

 private:
  JsonWriter& texts(const std::vector<std::string>& values);
  JsonWriter& begin(char bracket);
  JsonWriter& end(char bracket);
  void separate();

  std::string out_;
  bool needs_comma_ = false;
};

}  // namespace etcd::base
