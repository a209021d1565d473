// Writes and reads a JSON object by its field list.
//
// The list is a function each_json_field(object, visit) in the object's namespace. It calls
// visit(name, member), or visit.if_set(name, member) to leave out a zero. A member is a bool, a
// 64-bit number, an Id, a string, a vector of strings, or an object that has a list, also in an
// optional or a vector. Any other member needs a JsonForm as the third argument.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "base/field_list.h"
#include "base/hex.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/whole_number.h"

namespace etcd::base {

// store(member) returns the value for the JSON text. load(stored, member) is the reverse, and
// returns false if the value is not valid. For a missing field, it gets an empty string or a zero.
template <typename Store, typename Load>
struct JsonForm {
  Store store;
  Load load;
};

template <typename T>
constexpr auto& value_in(T& member) {
  if constexpr (IsId<T>) {
    return member.value;
  } else {
    return member;
  }
}

// A number in a string, because tools such as jq round large numbers.
constexpr auto number_text(int radix, std::string_view if_missing = {}) {
  return JsonForm{[=](const auto& member) {
                    const auto number = value_in(member);
                    return radix == 16 ? hex_number(static_cast<std::uint64_t>(number))
                                       : std::to_string(number);
                  },
                  [=](std::string_view text, auto& member) {
                    auto& number = value_in(member);
                    const auto parsed = whole_number<std::remove_reference_t<decltype(number)>>(
                        text.empty() ? if_missing : text, radix);
                    number = parsed.value_or(0);
                    return parsed.has_value();
                  }};
}
inline constexpr auto kDecimalText = number_text(10);
inline constexpr auto kHexText = number_text(16);
inline constexpr auto kHexTextOrZero = number_text(16, "0");

// An enum as the name at its position.
constexpr auto one_of(std::span<const std::string_view> names) {
  return JsonForm{[=](auto member) { return std::string(names[static_cast<std::size_t>(member)]); },
                  [=]<typename Enum>(std::string_view text, Enum& member) {
                    const auto found = std::ranges::find(names, text);
                    member = static_cast<Enum>(found - names.begin());
                    return found != names.end();
                  }};
}

// A plain value that must pass a check.
constexpr auto valid_if(auto is_valid) {
  return JsonForm{[](const auto& member) { return member; },
                  [=](const auto& stored, auto& member) { return is_valid(member = stored); }};
}

// The field "version" of a format that has only one.
void visit_version(auto&& visit, std::uint64_t only) {
  std::uint64_t version = only;
  visit("version", version, valid_if([=](std::uint64_t stored) { return stored == only; }));
}

// A vector whose items `form` stores as strings.
constexpr auto list_of(auto form) {
  return JsonForm{[=](const auto& items) {
                    std::vector<std::string> texts(items.size());
                    std::ranges::transform(items, texts.begin(), form.store);
                    return texts;
                  },
                  [=](const std::vector<std::string>& texts, auto& items) {
                    return std::ranges::all_of(texts, [&](const std::string& text) {
                      return form.load(text, items.emplace_back());
                    });
                  }};
}

template <typename T>
concept IsPlainJson = IsId<T> || std::integral<T> || Is<T, std::string, std::vector<std::string>>;

// Appends fields to an object that `json` has begun.
class JsonEncoder {
 public:
  explicit JsonEncoder(JsonWriter& json) : json_(json) {}

  void operator()(std::string_view name, const auto& member, const auto& form) {
    json_.field(name, form.store(member));
  }
  template <typename T>
  void operator()(std::string_view name, const T& member) {
    if constexpr (IsPlainJson<T>) {
      json_.field(name, value_in(member));
    } else if constexpr (IsOptional<T>) {
      if (member) (*this)(name, *member);
    } else {
      json_.key(name);
      write(member);
    }
  }
  template <typename T>
  void if_set(std::string_view name, const T& member, const auto&... form) {
    if (member != T()) (*this)(name, member, form...);
  }

  // Writes an object, or a vector of objects.
  template <typename T>
  void write(const T& object) {
    if constexpr (IsVector<T>) {
      json_.begin_array();
      for (const auto& item : object) write(item);
      json_.end_array();
    } else {
      json_.begin_object();
      each_json_field(object, *this);
      json_.end_object();
    }
  }

 private:
  JsonWriter& json_;
};

class JsonDecoder {
 public:
  // Errors: kInvalid.
  static Status read(const JsonReader& json, auto& object) {
    JsonDecoder decoder(json);
    each_json_field(object, decoder);
    return decoder.status_;
  }

  void operator()(std::string_view name, auto& member, const auto&... form) {
    if (status_) status_ = read_field(name, member, form...);
  }
  void if_set(std::string_view name, auto& member, const auto&... form) {
    (*this)(name, member, form...);
  }

 private:
  explicit JsonDecoder(const JsonReader& json) : json_(json) {}

  Status read_field(std::string_view name, auto& member, const auto& form) const {
    decltype(form.store(member)) stored{};
    TRY(json_.read(name, stored));
    if (form.load(stored, member)) return {};
    return fail(Errc::kInvalid, std::string(name) + " is not valid");
  }
  template <typename T>
  Status read_field(std::string_view name, T& member) const {
    if constexpr (IsPlainJson<T>) {
      return json_.read(name, value_in(member));
    } else if constexpr (IsOptional<T>) {
      TRY_ASSIGN(const JsonReader object, json_.object(name));
      return object.keys().empty() ? Status()
                                   : read(object, member.emplace(typename T::value_type()));
    } else {
      TRY_ASSIGN(const std::vector<JsonReader> objects, json_.objects(name));
      for (const JsonReader& object : objects) TRY(read(object, member.emplace_back()));
      return {};
    }
  }

  const JsonReader& json_;
  Status status_;
};

std::string json_text(const auto& object) {
  JsonWriter json;
  JsonEncoder(json).write(object);
  return json.take();
}

// Skips unknown fields, so that a later version can add some. Errors: kInvalid.
template <typename Object>
Result<Object> from_json(std::string_view text) {
  TRY_ASSIGN(const JsonReader json, JsonReader::parse(text));
  Object object{};
  TRY(JsonDecoder::read(json, object));
  return object;
}

}  // namespace etcd::base
