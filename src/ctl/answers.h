// Prints responses in the formats of --write-out, like Go's etcdctl. JSON has the protocol's field
// names, unquoted numbers, and bytes in base64.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/json_writer.h"
#include "cli/numbers.h"
#include "client/encoding.h"
#include "client/fields.h"
#include "ctl/session.h"

namespace etcd::ctl {

template <typename Message>
void write_json(base::JsonWriter& json, const Message& message);

// Writes the fields of a message as members of a JSON object, except for those that are zero.
class JsonFields {
 public:
  explicit JsonFields(base::JsonWriter& json) : json_(json) {}

  template <typename T>
  requires(std::is_integral_v<T> || std::is_enum_v<T>) void operator()(std::uint32_t,
                                                                       std::string_view name,
                                                                       T value) {
    if (value == T{}) return;
    json_.key(name);
    if constexpr (std::same_as<T, bool>) {
      json_.boolean(value);
    } else if constexpr (std::is_enum_v<T>) {
      json_.number(static_cast<std::int64_t>(value));
    } else {
      json_.number(value);
    }
  }
  void operator()(std::uint32_t, std::string_view name, const std::string& text) {
    if (!text.empty()) json_.key(name).text(text);
  }
  template <typename T>
  void operator()(std::uint32_t, std::string_view name, const std::optional<T>& message) {
    if (message) write_json(json_.key(name), *message);
  }
  template <typename T>
  void operator()(std::uint32_t, std::string_view name, const std::vector<T>& values) {
    if (values.empty()) return;
    json_.key(name).begin_array();
    for (const T& value : values) write(value);
    json_.end_array();
  }
  // A message that is never optional. It is left out if all its fields are zero.
  template <typename T>
  requires std::is_class_v<T>
  void operator()(std::uint32_t, std::string_view name, const T& message) {
    base::JsonWriter inner;
    write_json(inner, message);
    if (inner.str() != "{}") json_.key(name).raw(inner.str());
  }
  void bytes(std::uint32_t, std::string_view name, const std::string& value) {
    if (!value.empty()) json_.key(name).base64(value);
  }
  void bytes(std::uint32_t, std::string_view name, const std::vector<std::string>& values) {
    if (values.empty()) return;
    json_.key(name).begin_array();
    for (const std::string& value : values) json_.base64(value);
    json_.end_array();
  }

 private:
  template <typename T>
  void write(const T& value) {
    if constexpr (std::is_class_v<T> && !std::same_as<T, std::string>) {
      write_json(json_, value);
    } else if constexpr (std::same_as<T, std::string>) {
      json_.text(value);
    } else {
      json_.number(value);
    }
  }

  base::JsonWriter& json_;
};

template <typename Message>
void write_json(base::JsonWriter& json, const Message& message) {
  json.begin_object();
  client::each_field(message, JsonFields(json));
  json.end_object();
}

template <typename Message>
std::string json_of(const Message& message) {
  base::JsonWriter json;
  write_json(json, message);
  return json.take();
}

// The `fields` format of a header and of a key-value; `prefix` is "" or "Prev".
std::string header_fields(const client::ResponseHeader& header, bool hex);
std::string kv_fields(std::string_view prefix, const client::KeyValue& kv, bool hex);
// `"ID" : 123`, or with `hex` without leading zeros.
std::string id_field(std::string_view name, std::uint64_t id, bool hex);

using cli::lease_text;

// Prints key and value in the `simple` format, one line for each.
void print_kv(const Session& session, const client::KeyValue& kv);

struct Views {
  std::function<void()> simple;
  std::function<void()> fields = {};  // empty: print only the header
};
// Prints a response in the format of --write-out.
template <typename Response>
void show(const Session& session, const Response& response, const Views& views) {
  switch (session.format()) {
    case cli::Format::kJson: return cli::print_line(json_of(response));
    case cli::Format::kProtobuf: return cli::print(client::encode(response));
    case cli::Format::kFields:
      cli::print(header_fields(response.header, session.options().hex));
      if (views.fields) views.fields();
      return;
    default: return views.simple();
  }
}

}  // namespace etcd::ctl
