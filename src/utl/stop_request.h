// Lets a command clean up after Ctrl-C and similar signals.
#pragma once

namespace etcd::utl {

// From now on, stop_request() reports the first SIGINT, SIGTERM or SIGHUP; a second one ends the
// process. A container's first process ends two seconds after the first one at the latest. Writing
// to a closed pipe fails instead of ending the process.
void note_stop_requests();
// The signal received; 0: none.
int stop_request();

enum class OnStop : bool {
  kCleanUp,  // The command polls stop_request(). This is the default.
  kExit,     // The signal ends the process at once, also if it was received earlier.
};

// Chooses the effect of the first signal until the end of the scope.
class StopMode {
 public:
  explicit StopMode(OnStop mode);
  ~StopMode();
  StopMode(const StopMode&) = delete;
  StopMode& operator=(const StopMode&) = delete;

 private:
  const OnStop previous_;
};

}  // namespace etcd::utl
