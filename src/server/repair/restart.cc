#include "server/repair/restart.h"

#include <pthread.h>
#include <sys/auxv.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <string_view>
#include <utility>

// The linker defines these around the program's own image.
extern "C" const char __executable_start[];  // NOLINT(bugprone-reserved-identifier)
extern "C" const char _end[];                // NOLINT(bugprone-reserved-identifier)

namespace etcd::server {

namespace {

// A signal handler cannot write the repair note, so it leaves this variable for the next start.
constexpr const char* kUnreadableVariable = "ETCDPP_UNREADABLE_PAGE";

// All is prepared beforehand, since a signal handler must not allocate.
struct PreparedRestart {
  std::vector<std::string> arguments;
  std::vector<std::string> variables;  // The first one is kUnreadableVariable.
  std::vector<char*> argv;
  std::vector<char*> envp;
  std::function<void()> flush_log;
  std::atomic<bool> is_stopping = false;
  struct sigaction earlier_action = {};
};
PreparedRestart g_restart;  // NOLINT: a signal handler has no other way to it

std::vector<char*> null_terminated(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

[[noreturn]] void execute_again(char* const* environment) {
  g_restart.flush_log();
  if (g_restart.is_stopping) ::_exit(1);
  // The profiler's timer and the signal mask would outlive the program.
  const itimerval off = {};
  (void)::setitimer(ITIMER_PROF, &off, nullptr);
  sigset_t none;
  ::sigemptyset(&none);
  (void)::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  // The original path comes first: it keeps the process's name, and needs no /proc.
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* const path = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (path != nullptr) ::execve(path, g_restart.argv.data(), environment);
  ::execve("/proc/self/exe", g_restart.argv.data(), environment);
  constexpr std::string_view kText = "failed to restart the program; start it again\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kText.data(), kText.size());
  ::_exit(1);
}

void restart_if_page_is_unreadable(int signal, siginfo_t* info, void* /*context*/) {
  const auto* const address = static_cast<const char*>(info->si_addr);
  const bool is_in_program = address >= __executable_start && address < _end;
  if (info->si_code == BUS_ADRERR && !is_in_program) execute_again(g_restart.envp.data());
  (void)::sigaction(signal, &g_restart.earlier_action, nullptr);
  (void)::raise(signal);
}

}  // namespace

bool prepare_restart(const std::vector<std::string>& command_line,
                     std::function<void()> flush_log) {
  const std::string marker = std::string(kUnreadableVariable) + "=1";
  bool has_marker = false;
  g_restart.arguments = command_line;
  g_restart.variables = {marker};
  for (char** variable = environ; *variable != nullptr; ++variable) {
    has_marker = has_marker || *variable == marker;
    if (*variable != marker) g_restart.variables.emplace_back(*variable);
  }
  g_restart.argv = null_terminated(g_restart.arguments);
  g_restart.envp = null_terminated(g_restart.variables);
  g_restart.flush_log = std::move(flush_log);
  return has_marker;
}

void stop_restarting() {
  g_restart.is_stopping = true;
}

void restart_process() {
  execute_again(g_restart.envp.data() + 1);
}

RestartOnUnreadablePage::RestartOnUnreadablePage() {
  struct sigaction action = {};
  action.sa_sigaction = restart_if_page_is_unreadable;
  action.sa_flags = SA_SIGINFO;
  (void)::sigaction(SIGBUS, &action, &g_restart.earlier_action);
}

RestartOnUnreadablePage::~RestartOnUnreadablePage() {
  (void)::sigaction(SIGBUS, &g_restart.earlier_action, nullptr);
}

}  // namespace etcd::server
