// Internal to run() (command.h): refuses arguments that a command would ignore.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cli/command_line.h"

namespace etcd::cli {

// Counts the arguments that a usage line shows. Flags, their values, "[options]" and remarks in
// parentheses do not count. With "...", there is no limit.
std::size_t max_arguments(std::string_view use);

// Removes surplus arguments that are empty, as from an unset variable. Errors: kInvalid, with the
// first other surplus argument and what was probably meant.
Status refuse_surplus(const CommandPath& path, Arguments& arguments);

}  // namespace etcd::cli
