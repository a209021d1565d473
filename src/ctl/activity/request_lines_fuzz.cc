// Whatever a server sends, the line for the terminal has no control character.
#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "ctl/activity/request_lines.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto line = etcd::ctl::parse_request_line({reinterpret_cast<const char*>(data), size});
  if (!line) return 0;
  CHECK(std::ranges::none_of(line->time + line->text, [](char c) { return c >= 0 && c < ' '; }));
  return 0;
}
