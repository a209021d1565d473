#include "cli/end_by_signal.h"

#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace etcd::cli {

void end_by_signal(int signal) {
  (void)::signal(signal, SIG_DFL);
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, signal);
  (void)::raise(signal);
  (void)::pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
  ::_exit(128 + signal);  // the kernel ignores the signal if this is a container's first process
}

bool is_first_process() {
  return ::getpid() == 1;
}

void end_on_signals_as_first_process() {
  if (!is_first_process()) return;
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) {
    if (::signal(signal, end_by_signal) == SIG_IGN) (void)::signal(signal, SIG_IGN);
  }
}

}  // namespace etcd::cli
