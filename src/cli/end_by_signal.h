// Ends the process because of a signal.
#pragma once

namespace etcd::cli {

// Ends the process as if it did not handle `signal`, so that its parent sees which signal it was.
// A signal handler may call it.
[[noreturn]] void end_by_signal(int signal);

// Returns true if this process has the id 1, as the command of a container does. The kernel drops
// the signals that such a process does not handle.
bool is_first_process();

// Makes SIGTERM, SIGINT, SIGHUP and SIGQUIT end a first process, as they end any other. Signals
// that the process was started to ignore stay ignored.
void end_on_signals_as_first_process();

}  // namespace etcd::cli
