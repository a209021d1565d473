// Reads a file with the server's flags, which a start script passes on, as in MicroK8s.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::utl {

// Whether the first line that is not empty or a comment begins with a flag.
bool begins_with_flag(std::string_view content);

// Splits the lines into words, as a shell would. `content` has lines that end in '\n'. Errors:
// kInvalid, with the line's number but none of its text, which may be a secret.
Result<std::vector<std::string>> read_flags_file(std::string_view content);

}  // namespace etcd::utl
