// Turns a client's bytes, such as a key or a user name, into text that is safe to show.
#pragma once

#include <string>
#include <string_view>

#include "base/go_text.h"

namespace etcd::base {

// Returns valid UTF-8 without control or invisible characters. Those, invalid bytes, `"` and `\`
// are escaped as in a Go string, so different bytes give different texts.
inline std::string escaped_text(std::string_view bytes) {
  const std::string quoted = go_quote(bytes);
  return quoted.substr(1, quoted.size() - 2);
}

// Returns the same JSON value, with control and invisible characters in its strings escaped.
std::string escaped_json(std::string_view json);

}  // namespace etcd::base
