// Reads a line of the request log back, as far as a search needs it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/requests/record.h"
#include "base/result.h"

namespace etcd::api {

struct LoggedRecord {
  std::string time = {};
  // It has no times and sizes. Its keys are truncated, and `deleted` has only the named keys.
  RequestRecord record = {};
  bool has_unnamed_keys = false;  // The request has deleted more keys than the line names.
  // The unnamed keys lie within these bounds, if the line has them.
  std::string lowest = {};
  std::optional<std::string> highest = {};
};

// Errors: kInvalid.
Result<LoggedRecord> parse_logged_record(std::string_view line);

}  // namespace etcd::api
