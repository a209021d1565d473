// Report: the result of a command, as lines of text or, with `-w json`, as one JSON object. The
// lines then go to stderr.
#pragma once

#include <string_view>

#include "base/escaped_text.h"
#include "base/json_writer.h"
#include "cli/output.h"
#include "utl/settings.h"

namespace etcd::utl {

class Report {
 public:
  explicit Report(const Settings& settings) : is_json_(settings.format == "json") {
    json_.begin_object();
  }

  bool is_json() const { return is_json_; }
  void line(std::string_view text) const { (is_json_ ? cli::note : cli::print_line)(text); }
  // It takes the fields of the object.
  base::JsonWriter& json() { return json_; }
  void finish() {
    if (is_json_) cli::print_line(base::escaped_json(json_.end_object().str()));
  }

 private:
  const bool is_json_;
  base::JsonWriter json_;
};

}  // namespace etcd::utl
