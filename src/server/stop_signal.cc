#include "server/stop_signal.h"

#include <pthread.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#include "cli/end_by_signal.h"

// Only a build that records a profile contains this function.
extern "C" [[gnu::weak]] void __gcov_dump();  // NOLINT(bugprone-reserved-identifier)

namespace etcd::server {

void end_on_stop_signals() {
  struct sigaction action{};
  action.sa_handler = cli::end_by_signal;
  (void)::sigaction(SIGTERM, &action, nullptr);
  (void)::sigaction(SIGINT, &action, nullptr);
  // As Go's runtime has it. The server starts no other programs, which would inherit this.
  (void)::signal(SIGUSR1, SIG_IGN);
  (void)::signal(SIGUSR2, SIG_IGN);
  // Whoever reads the log from a pipe may come back.
  (void)::signal(SIGPIPE, SIG_IGN);
}

void end_as_stopped(int signal) {
#ifdef __SANITIZE_ADDRESS__
  // LeakSanitizer looks for leaks in an exit handler, which neither a signal nor _exit() runs.
  __lsan_do_leak_check();
#endif
  if (&__gcov_dump != nullptr) __gcov_dump();  // This is an exit handler, too.
  if (!cli::is_first_process()) cli::end_by_signal(signal);
}

StopSignal::StopSignal() {
  ::sigemptyset(&signals_);
  ::sigaddset(&signals_, SIGTERM);
  ::sigaddset(&signals_, SIGINT);
  ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

int StopSignal::wait() {
  int signal = 0;
  ::sigwait(&signals_, &signal);
  return signal;
}

std::optional<int> StopSignal::wait_for(std::chrono::seconds timeout) {
  const timespec time{.tv_sec = timeout.count(), .tv_nsec = 0};
  const int signal = ::sigtimedwait(&signals_, nullptr, &time);
  return signal < 0 ? std::nullopt : std::optional(signal);
}

}  // namespace etcd::server
