// Reads files of variables, such as /etc/default/etcd.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::utl {

using Variables = std::map<std::string, std::string, std::less<>>;

// Both have quotes, backslashes and lines of comments.
enum class VariablesSyntax : std::uint8_t {
  // As EnvironmentFile=: a value goes to the end of its line, and other lines are ignored.
  kSystemd,
  // Also `export`, comments after a value, and $NAME or ${NAME} of an earlier variable. Other
  // references stay as they are. A line that is not an assignment, or like `set -a`, is an error.
  kShell,
};

// Adds to `variables`; the last assignment counts. `text` has lines that end in '\n'. Errors:
// kInvalid, with the line's number but none of its text, which may be a secret.
Status read_variables(std::string_view text, VariablesSyntax syntax, Variables& variables);

// Whether the first line that is not a comment is an assignment, perhaps after `set -a`.
bool begins_with_assignment(std::string_view text);

}  // namespace etcd::utl
