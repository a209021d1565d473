#include "ctl/program.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>

#include "base/go_text.h"

namespace etcd::ctl {

namespace {

std::vector<std::string> environment_with(const std::vector<Variable>& variables) {
  std::vector<std::string> all;
  for (char** at = ::environ; *at != nullptr; ++at) all.emplace_back(*at);
  for (const Variable& variable : variables) {
    const auto same = std::ranges::find_if(
        all, [&](const std::string& one) { return one.starts_with(variable.name + "="); });
    if (same == all.end()) {
      all.push_back(variable.name + "=" + variable.value);
    } else if (!variable.yields) {
      *same = variable.name + "=" + variable.value;
    }
  }
  return all;
}

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

Result<pid_t> start_program(const std::vector<std::string>& words,
                            const std::vector<Variable>& variables) {
  std::fflush(stdout);
  // A daemon that ignores SIGCHLD passes that on, and then the kernel drops the exit status.
  (void)::signal(SIGCHLD, SIG_DFL);
  const std::vector<std::string> environment = environment_with(variables);
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t actions;
  posix_spawnattr_init(&attributes);
  posix_spawn_file_actions_init(&actions);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, words[0].c_str(), &actions, &attributes,
                                   pointers_to(words).data(), pointers_to(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return pid;
  const bool is_name = words[0].find('/') == std::string::npos;
  return fail(Errc::kNotExist,
              error == ENOENT && is_name
                  ? "exec: " + base::go_quote(words[0]) + ": executable file not found in $PATH"
                  : "fork/exec " + words[0] + ": " + base::error_text(error));
}

Exit exit_of(int status) {
  if (WIFSIGNALED(status)) {
    const int signal = WTERMSIG(status);
    return {-1, "signal: " + base::lower_case(::strsignal(signal))};
  }
  const int code = WEXITSTATUS(status);
  return {code, code == 0 ? "" : "exit status " + std::to_string(code)};
}

Result<Exit> run_program(const std::vector<std::string>& words,
                         const std::vector<Variable>& variables) {
  TRY_ASSIGN(const pid_t pid, start_program(words, variables));
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return exit_of(status);
}

}  // namespace etcd::ctl
