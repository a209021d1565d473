// Runs a program that must not outlive a deadline, such as the end of a lock's lease.
//
// A child process, the supervisor, starts the program and enforces the last deadline that it was
// sent. So the program is also terminated if etcdctl is paused, blocked or killed. The program
// stays in etcdctl's process group and so keeps its terminal. The supervisor adopts the orphans of
// the program, and terminates them with it: SIGTERM, and after kGracePeriod SIGKILL.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/event_loop.h"
#include "client/lease_clock.h"
#include "ctl/program.h"

namespace etcd::ctl {

using Deadline = client::LeaseClock::time_point;

// Short, because the next holder of the lock may be running already.
inline constexpr std::chrono::seconds kGracePeriod{2};

enum class Termination : std::uint8_t {
  kNone,  // the program exited by itself
  kBySigterm,
  kBySigkill,
  kFailed,  // some process is still there, for example one of another user
};

// For messages: "so the command was terminated". Not for Termination::kNone.
std::string consequence_of(Termination termination);

struct SupervisedExit {
  Termination termination = Termination::kNone;
  Exit exit = {};  // only with Termination::kNone
};

struct Supervision {
  Deadline deadline;
  int signal = 0;  // The supervisor sends it to the program once. 0: none.

  friend bool operator==(const Supervision&, const Supervision&) = default;
};

// Runs the loop until the program has ended, and calls `supervision` after each round of events.
// Interrupts don't end the wait. Call it from a process with one thread.
// Errors: those of start_program(); kIo if the supervisor cannot be started or is killed.
Result<SupervisedExit> run_supervised(client::EventLoop& loop,
                                      const std::vector<std::string>& words,
                                      const std::vector<Variable>& variables,
                                      const std::function<Supervision()>& supervision);

}  // namespace etcd::ctl
