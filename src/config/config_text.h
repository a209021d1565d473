// The characters of a configuration file, whichever way an editor has saved them.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::config {

inline constexpr std::string_view kByteOrderMark = "\ufeff";

// The file as UTF-8 with lines that end in '\n'. As in Go's yaml it may be UTF-8, or UTF-16 with a
// byte-order mark, and its lines may end in CR, LF, both, or one of Unicode's separators. Errors:
// kInvalid for bytes that are no such text and for control characters, naming the line.
Result<std::string> config_text(std::string_view file);

}  // namespace etcd::config
