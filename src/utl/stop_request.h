// Lets a command clean up after Ctrl-C and similar signals.
#pragma once

namespace etcd::utl {

// From now on, stop_request() reports the first SIGINT, SIGTERM or SIGHUP; a second one ends the
// process. A container's first process ends two seconds after the first one at the latest. Writing
// to a closed pipe fails instead of ending the process.
void note_stop_requests();
// The signal received; 0: none.
int stop_request();

}  // namespace etcd::utl
