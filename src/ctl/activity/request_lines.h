// Reads the lines of /debug/requests, and describes them for people. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::ctl {

struct RequestLine {
  // A line of a request has the first two fields. Texts have no control characters.
  std::string time = {};
  std::string text = {};
  // The first line of a list has the next three.
  std::string complete_since = {};
  std::uint64_t omitted = 0;
  std::string limited_by = {};  // It says why the list is not complete for longer.
  // A line that marks a gap has this one.
  std::uint64_t dropped = 0;
};

// Errors: kInvalid.
Result<RequestLine> parse_request_line(std::string_view json);

}  // namespace etcd::ctl
