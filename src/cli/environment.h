// Flags from environment variables: ETCDCTL_COMMAND_TIMEOUT sets --command-timeout.
#pragma once

#include <string_view>
#include <vector>

#include "cli/flag.h"

namespace etcd::cli {

// Sets each flag that the command line has not set from the variable PREFIX_NAME. Empty variables
// are ignored. Logs a warning to stderr for an invalid value, and for a variable that begins with
// PREFIX_ but belongs to no flag and is not in `known`.
void read_environment(std::string_view prefix, std::vector<Flag>& flags,
                      const std::vector<std::string_view>& known);
// "command-timeout" -> "ETCDCTL_COMMAND_TIMEOUT".
std::string variable_name(std::string_view prefix, std::string_view flag);

// Drops the line breaks at the end of a variable's value. A Secret that was made from a file has
// them, and the server drops them from --root-password-file.
std::string password_in_variable(std::string value);

}  // namespace etcd::cli
