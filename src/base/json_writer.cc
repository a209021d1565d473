#include "base/json_writer.h"

#include "base/base64.h"
#include "base/go_json.h"

namespace etcd::base {

JsonWriter& JsonWriter::key(std::string_view name) {
  separate();
  append_go_json(out_, name);
  out_.push_back(':');
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) {
  separate();
  append_go_json(out_, value);
  return *this;
}

JsonWriter& JsonWriter::texts(const std::vector<std::string>& values) {
  if (values.empty()) return raw("null");
  begin_array();
  for (const std::string& value : values) text(value);
  return end_array();
}

JsonWriter& JsonWriter::base64(std::string_view bytes) {
  return raw("\"" + base64_encode(bytes) + "\"");
}

JsonWriter& JsonWriter::raw(std::string_view json) {
  separate();
  out_ += json;
  return *this;
}

JsonWriter& JsonWriter::begin(char bracket) {
  separate();
  out_.push_back(bracket);
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::end(char bracket) {
  out_.push_back(bracket);
  needs_comma_ = true;
  return *this;
}

void JsonWriter::separate() {
  if (needs_comma_) out_.push_back(',');
  needs_comma_ = true;
}

}  // namespace etcd::base
