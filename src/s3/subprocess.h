// Runs the command of a profile's credential_process, without a shell: the container image has
// none.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::s3 {

// Splits a command into words as a shell does, with quotes and backslashes, but expands nothing.
// Errors: kInvalid if a quote is not closed or there is no word.
Result<std::vector<std::string>> split_command(std::string_view command);

// Waits for the given time. An error cancels the work that was waiting.
using Sleep = std::function<Status(std::chrono::nanoseconds)>;

// Runs the program `words[0]` with this process's environment, and returns its standard output.
// Its standard error is discarded, because it may hold secrets. If the program has to be given up,
// it is killed with its process group. Errors: those of `sleep`; kInvalid if the program cannot be
// started, fails, prints more than 1 MiB or exceeds `timeout`.
Result<std::string> run_program(std::vector<std::string> words, std::chrono::nanoseconds timeout,
                                const Sleep& sleep);

}  // namespace etcd::s3
