#include "utl/stop_request.h"

#include <unistd.h>

#include <csignal>
#include <initializer_list>

#include "cli/end_by_signal.h"

namespace etcd::utl {

namespace {

constexpr unsigned kCleanUpSeconds = 2;

volatile std::sig_atomic_t requested = 0;

void note(int signal) {
  if (requested != 0) cli::end_by_signal(signal);
  requested = signal;
  // A container gets only one signal, and the command may be waiting for a server.
  if (cli::is_first_process()) ::alarm(kCleanUpSeconds);
}

}  // namespace

void note_stop_requests() {
  struct sigaction action {};
  action.sa_handler = note;
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before {};
    (void)::sigaction(signal, &action, &before);
    if (before.sa_handler == SIG_IGN) (void)::sigaction(signal, &before, nullptr);  // nohup
  }
  if (cli::is_first_process()) {
    (void)::signal(SIGALRM, [](int) {
      if (requested != 0) cli::end_by_signal(requested);
    });
  }
  (void)::signal(SIGPIPE, SIG_IGN);
}

int stop_request() {
  return requested;
}

}  // namespace etcd::utl
