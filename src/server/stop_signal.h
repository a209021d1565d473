// SIGTERM and SIGINT: what ends the server.
#pragma once

#include <chrono>
#include <csignal>
#include <optional>

namespace etcd::server {

// First of all in main(): until there is a StopSignal they end the process at once, since nothing has been promised to anybody. They would do so by
// themselves, but not for the first process of a container: there the system drops signals that have no handler. SIGUSR1, SIGUSR2 and SIGPIPE are
// ignored from here on.
void end_on_stop_signals();

// They are something to wait for, on the thread that made this and on all threads made after it.
class StopSignal {
 public:
  StopSignal();
  // Blocks; returns the signal.
  int wait();
  // The same, but it returns nothing after the timeout.
  std::optional<int> wait_for(std::chrono::seconds timeout);

 private:
  sigset_t signals_;
};

// Ends the process as if nobody had waited for the signal, so that its parent learns what has ended it. Does nothing in the first process of a container.
void end_as_stopped(int signal);

}  // namespace etcd::server
