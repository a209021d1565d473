#include "server/restart.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <iomanip>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/optional_calls.h"
#include "base/whole_number.h"

// The linker defines these around the program's own image.
extern "C" const char __executable_start[];  // NOLINT(bugprone-reserved-identifier)
extern "C" const char _end[];                // NOLINT(bugprone-reserved-identifier)

namespace etcd::server {

namespace {

// A signal handler cannot write the repair note, so it leaves this variable for the next start.
constexpr const char* kUnreadableVariable = "ETCDPP_UNREADABLE_PAGE";
// This names the descriptor of the handover, a file in memory. The file has the descriptor of the
// program, the process's name, and the keys and values of the SettingTexts.
constexpr const char* kHandoverVariable = "ETCDPP_RESTART_FD";

// All is prepared beforehand, since a signal handler must not allocate.
struct PreparedRestart {
  int program = -1;  // Both are descriptors.
  int handover = -1;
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

[[noreturn]] void give_up_restart() {
  constexpr std::string_view kText = "failed to restart the program; start it again\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kText.data(), kText.size());
  ::_exit(1);
}

// Without /proc, the path will do: the start was only a moment ago.
int open_own_program() {
  const int program = ::open("/proc/self/exe", O_PATH | O_CLOEXEC);
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* const path = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  return program >= 0 || path == nullptr ? program : ::open(path, O_PATH | O_CLOEXEC);
}

// Returns -1 if it fails. The process then exits instead of restarting.
int write_handover(const config::SettingTexts& texts) {
  if (!base::may_call(base::OptionalCall::kMemfdCreate)) return -1;
  std::array<char, 16> name = {};
  (void)::prctl(PR_GET_NAME, name.data());
  std::ostringstream out;
  out << g_restart.program << ' ' << std::quoted(name.data());
  for (const auto& [key, value] : texts) out << std::quoted(key) << std::quoted(value);
  const std::string text = std::move(out).str();
  const int handover = ::memfd_create("etcd-restart", MFD_CLOEXEC);
  if (handover < 0 || ::write(handover, text.data(), text.size()) == std::ssize(text))
    return handover;
  ::close(handover);
  return -1;
}

std::string read_handover(int handover) {
  const off_t size = ::lseek(handover, 0, SEEK_END);
  if (size < 0) give_up_restart();
  std::string text(static_cast<std::size_t>(size), '\0');
  if (::pread(handover, text.data(), text.size(), 0) != size) give_up_restart();
  ::close(handover);
  return text;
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
  if (::fcntl(g_restart.program, F_SETFD, 0) == 0 && ::fcntl(g_restart.handover, F_SETFD, 0) == 0)
    ::fexecve(g_restart.program, g_restart.argv.data(), environment);
  give_up_restart();
}

// The kernel reads the page in place of this process, and reports a fault as EFAULT.
bool is_mapped_but_unreadable(char* address) {
  char* const page = address - reinterpret_cast<std::uintptr_t>(address) % ::getauxval(AT_PAGESZ);
  return ::msync(page, 1, MS_ASYNC) == 0 && ::access(page, F_OK) != 0 && errno == EFAULT;
}

void restart_if_page_is_unreadable(int signal, siginfo_t* info, void* /*context*/) {
  if (is_unreadable_page(*info)) execute_again(g_restart.envp.data());
  (void)::sigaction(signal, &g_restart.earlier_action, nullptr);
  (void)::raise(signal);
}

}  // namespace

// gVisor's SIGBUS keeps the code of a SIGSEGV, which on Linux would mean a misaligned access.
bool is_unreadable_page(const siginfo_t& bus_error) {
  auto* const address = static_cast<char*>(bus_error.si_addr);
  if (address >= __executable_start && address < _end) return false;
  return bus_error.si_code == BUS_ADRERR ||
         (bus_error.si_code == SEGV_MAPERR && is_mapped_but_unreadable(address));
}

std::optional<config::SettingTexts> inherit_from_restart() {
  const char* const variable = std::getenv(kHandoverVariable);
  if (variable == nullptr) return std::nullopt;
  std::istringstream in(read_handover(base::whole_number<int>(variable).value_or(-1)));
  ::unsetenv(kHandoverVariable);
  std::string name;
  if (!(in >> g_restart.program >> std::quoted(name))) give_up_restart();
  (void)::fcntl(g_restart.program, F_SETFD, FD_CLOEXEC);
  (void)::prctl(PR_SET_NAME, name.c_str());
  config::SettingTexts texts;
  for (std::string key; in >> std::quoted(key);) in >> std::quoted(texts[key]);
  return texts;
}

bool prepare_restart(const config::Config& config, std::function<void()> flush_log) {
  if (g_restart.program < 0) g_restart.program = open_own_program();
  g_restart.handover = write_handover(config.setting_texts);
  const std::string marker = std::string(kUnreadableVariable) + "=1";
  bool has_marker = false;
  g_restart.arguments = config.command_line;
  g_restart.variables = {marker, kHandoverVariable + ("=" + std::to_string(g_restart.handover))};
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

void resume_restarting() {
  g_restart.is_stopping = false;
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
