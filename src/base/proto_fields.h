// Encodes and decodes a protobuf message by its field list.
//
// The list is a function each_field(message, visit) in the message's namespace. In the order of the
// numbers, it calls visit(number, name, member), or visit.bytes(...) for the type `bytes`. A member
// is a number, an enum, an Id, a string, a string_view, a message, or an optional or a vector.
//
// The rules are proto3's: zeros are left out, unknown fields are skipped, the last value of a
// scalar wins, the parts of a sub-message merge, and an enum keeps a value that has no name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/field_list.h"
#include "base/result.h"
#include "base/wire.h"

namespace etcd::base {

template <typename T>
concept IsProtoNumber = std::integral<T> || std::is_enum_v<T>;
template <typename T>
concept IsProtoText = Is<T, std::string, std::string_view>;

// The bytes equal those of Go's library.
template <typename Message>
std::string to_proto(const Message& message);

class ProtoEncoder {
 public:
  explicit ProtoEncoder(std::string& out) : writer_(out) {}

  template <typename T>
  void operator()(std::uint32_t number, std::string_view name, const T& value) {
    if constexpr (IsProtoNumber<T>) {
      writer_.int64_if(number, static_cast<std::int64_t>(value));
    } else if constexpr (IsId<T>) {
      (*this)(number, name, value.value);
    } else if constexpr (Is<T, std::vector<std::int32_t>>) {
      std::string packed;
      for (const std::int32_t item : value) put_varint(packed, static_cast<std::uint64_t>(item));
      writer_.bytes_if(number, packed);
    } else if constexpr (IsVector<T>) {
      for (const auto& item : value) writer_.bytes(number, bytes_of(item));
    } else if constexpr (IsOptional<T>) {
      if (value) writer_.bytes(number, bytes_of(*value));
    } else {
      writer_.bytes_if(number, bytes_of(value));
    }
  }
  void bytes(std::uint32_t number, std::string_view name, const auto& value) {
    (*this)(number, name, value);
  }

 private:
  static std::string_view bytes_of(const IsProtoText auto& text) { return text; }
  static std::string bytes_of(const auto& message) { return to_proto(message); }

  WireWriter writer_;
};

template <typename Message>
std::string to_proto(const Message& message) {
  std::string out;
  each_field(message, ProtoEncoder(out));
  return out;
}

class ProtoDecoder {
 public:
  enum class Strings : std::uint8_t { kAnyBytes, kUtf8 };

  // Adds the fields in `bytes` to the message. A string_view points into `bytes`. Errors: kInvalid.
  template <typename Message>
  static Status merge(std::string_view bytes, Message& message, Strings strings) {
    const char* fault = nullptr;
    ProtoDecoder(strings, 0, fault).merge_message(bytes, message);
    if (fault != nullptr) return fail(Errc::kInvalid, fault);
    return {};
  }

  template <typename T>
  void operator()(std::uint32_t number, std::string_view, T& value) {
    if (number == field_.number) set(value, strings_);
  }
  void bytes(std::uint32_t number, std::string_view, auto& value) {
    if (number == field_.number) set(value, Strings::kAnyBytes);
  }

 private:
  static constexpr int kMaxDepth = 64;  // It limits transactions in transactions.
  static constexpr const char* kMalformed = "proto: cannot parse invalid wire-format data";

  ProtoDecoder(Strings strings, int depth, const char*& fault)
      : strings_(strings), depth_(depth), fault_(fault) {}

  void merge_message(std::string_view bytes, auto& message) {
    if (depth_ > kMaxDepth) fault_ = kMalformed;
    WireReader reader(bytes);
    for (auto field = reader.next(); field && fault_ == nullptr; field = reader.next()) {
      field_ = *field;
      each_field(message, *this);
    }
    if (reader.failed()) fault_ = kMalformed;
  }

  // A field with an unexpected wire type counts as unknown.
  template <typename T>
  void set(T& value, Strings strings) {
    if constexpr (IsProtoNumber<T>) {
      if (field_.type == WireType::kVarint) value = static_cast<T>(field_.varint);
    } else if constexpr (IsId<T>) {
      set(value.value, strings);
    } else if constexpr (Is<T, std::vector<std::int32_t>>) {
      add_numbers(value);
    } else if (field_.type == WireType::kBytes) {
      if constexpr (IsVector<T>) {
        set(value.emplace_back(), strings);
      } else if constexpr (IsOptional<T>) {
        set(value ? *value : value.emplace(), strings);
      } else if constexpr (IsProtoText<T>) {
        value = field_.bytes;
        if (strings == Strings::kUtf8 && !is_utf8(value))
          fault_ = "string field contains invalid UTF-8";
      } else {
        ProtoDecoder(strings_, depth_ + 1, fault_).merge_message(field_.bytes, value);
      }
    }
  }

  // They come packed, or one by one.
  void add_numbers(std::vector<std::int32_t>& numbers) {
    if (field_.type == WireType::kVarint) numbers.push_back(field_.as_int32());
    for (std::string_view rest = field_.bytes; !rest.empty() && fault_ == nullptr;) {
      const auto number = take_varint(rest);
      if (!number) fault_ = kMalformed;
      numbers.push_back(static_cast<std::int32_t>(number.value_or(0)));
    }
  }

  const Strings strings_;
  const int depth_;
  const char*& fault_;
  WireField field_;
};

// As in Go's library, each string must be UTF-8, even one that a later value replaces.
template <typename Message>
Result<Message> from_proto(std::string_view bytes) {
  Message message{};
  TRY(ProtoDecoder::merge(bytes, message, ProtoDecoder::Strings::kUtf8));
  return message;
}

}  // namespace etcd::base
