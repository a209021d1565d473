#include "s3/subprocess.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "base/go_text.h"
#include "rpc/channel.h"

namespace etcd::s3 {

namespace {

constexpr std::size_t kMaxOutputBytes = 1 << 20;
constexpr std::chrono::milliseconds kExitPollInterval{5};

tl::unexpected<Error> cannot_start(int error) {
  return fail(Errc::kInvalid, "cannot be started: " + base::error_text(error));
}

// The server blocks and ignores signals, which the child must not inherit.
Result<pid_t> spawn(std::vector<std::string>& words, int output) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  sigset_t none, all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t pid = 0;
  const int error =
      ::posix_spawnp(&pid, arguments[0], &actions, &attributes, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return cannot_start(error);
  return pid;
}

// A child process, which is killed unless it has exited.
class Child {
 public:
  explicit Child(pid_t pid) : pid_(pid) {}
  ~Child() {
    if (has_exited()) return;
    ::kill(-pid_, SIGKILL);
    ::kill(pid_, SIGKILL);  // it may have left its group
    while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) continue;
  }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // If this process ignores SIGCHLD, waitpid fails and the child counts as successful.
  bool has_exited() {
    has_exited_ = has_exited_ || ::waitpid(pid_, &status_, WNOHANG) != 0;
    return has_exited_;
  }
  Status outcome() const {
    if (status_ == 0) return {};
    return fail(Errc::kInvalid, WIFEXITED(status_)
                                    ? "exited with status " + std::to_string(WEXITSTATUS(status_))
                                    : "was killed by signal " + std::to_string(WTERMSIG(status_)));
  }

 private:
  const pid_t pid_;
  int status_ = 0;
  bool has_exited_ = false;
};

// Does not block.
Status read_available(int pipe, std::string& output) {
  char buffer[4096];
  for (ssize_t size = 0; (size = ::read(pipe, buffer, sizeof buffer)) > 0;) {
    output.append(buffer, static_cast<std::size_t>(size));
    if (output.size() > kMaxOutputBytes) return fail(Errc::kInvalid, "prints too much");
  }
  return {};
}

}  // namespace

Result<std::vector<std::string>> split_command(std::string_view command) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (quote == 0 && (c == ' ' || c == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!is_in_word) words.emplace_back();
    is_in_word = true;
    const char next = i + 1 < command.size() ? command[i + 1] : '\0';
    const bool can_escape = quote == 0 || (quote == '"' && (next == '"' || next == '\\'));
    if (c == '\\' && next != 0 && can_escape) {
      words.back() += command[++i];
    } else if (quote == 0 && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote != 0 && c == quote) {
      quote = 0;
    } else {
      words.back() += c;
    }
  }
  if (quote != 0) return fail(Errc::kInvalid, "has a quote that is not closed");
  if (words.empty()) return fail(Errc::kInvalid, "is empty");
  return words;
}

// Waits for the exit and not for the end of the output: an agent that the program has started may
// keep the pipe open.
Result<std::string> run_program(std::vector<std::string> words, std::chrono::nanoseconds timeout,
                                const Sleep& sleep) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return cannot_start(errno);
  const rpc::Descriptor read_end(ends[0]), write_end(ends[1]);
  ::fcntl(read_end.get(), F_SETFL, O_NONBLOCK);
  TRY_ASSIGN(const pid_t pid, spawn(words, write_end.get()));
  Child child(pid);
  std::string output;
  for (std::chrono::nanoseconds waited{}; !child.has_exited(); waited += kExitPollInterval) {
    if (waited > timeout)
      return fail(Errc::kInvalid, "did not exit within " + base::format_duration(timeout));
    TRY(read_available(read_end.get(), output));
    TRY(sleep(kExitPollInterval));
  }
  TRY(child.outcome());
  TRY(read_available(read_end.get(), output));
  return output;
}

}  // namespace etcd::s3
