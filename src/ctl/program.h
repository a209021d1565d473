// Runs the user's programs for `watch` and `lock`, with additional environment variables.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"

namespace etcd::ctl {

struct Variable {
  std::string name;
  std::string value;
  bool yields = false;  // keep a variable of that name that already exists
};

// How the program ended: `text` is Go's, for example "exit status 7". Empty: it succeeded.
struct Exit {
  int status = 0;
  std::string text = {};
};

// Starts the program with an empty stdin, and unblocks the signals that this process blocks.
// Errors: kNotExist with Go's text if the program could not be started.
Result<pid_t> start_program(const std::vector<std::string>& words,
                            const std::vector<Variable>& variables);
// The same, and waits for its end. The loop does not run meanwhile.
Result<Exit> run_program(const std::vector<std::string>& words,
                         const std::vector<Variable>& variables);
// Interprets a status of waitpid().
Exit exit_of(int status);

}  // namespace etcd::ctl
