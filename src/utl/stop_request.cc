#include "utl/stop_request.h"

#include <unistd.h>

#include <csignal>
#include <initializer_list>

#include "cli/end_by_signal.h"

namespace etcd::utl {

namespace {

constexpr unsigned kCleanUpSeconds = 2;

volatile std::sig_atomic_t requested = 0;
volatile std::sig_atomic_t exits_at_once = 0;

void set_stop_mode(OnStop mode) {
  exits_at_once = mode == OnStop::kExit ? 1 : 0;
  if (mode == OnStop::kExit && requested != 0) cli::end_by_signal(requested);
}

void note(int signal) {
  if (requested != 0 || exits_at_once != 0) cli::end_by_signal(signal);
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

StopMode::StopMode(OnStop mode) : previous_(exits_at_once != 0 ? OnStop::kExit : OnStop::kCleanUp) {
  set_stop_mode(mode);
}

StopMode::~StopMode() {
  set_stop_mode(previous_);
}

}  // namespace etcd::utl
