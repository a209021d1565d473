// Wakeup: lets one thread sleep until another has work for it.
//
// Owner: the thread that waits. Notifying a thread that is awake costs one atomic exchange, and
// notifying a sleeping thread one system call.
#pragma once

#include <semaphore.h>

#include <atomic>
#include <chrono>
#include <cstdint>

namespace etcd::node {

// Replaces the semaphore of a Wakeup, for a thread that also waits for other things.
class Sleeper {
 public:
  virtual ~Sleeper() = default;
  // Is called by every wait, also with a timeout of zero. It may return early.
  virtual void sleep(std::chrono::nanoseconds timeout) = 0;
  // Any thread: ends the present sleep, or else the next one.
  virtual void interrupt() = 0;
};

class Wakeup {
 public:
  // `sleeper` must outlive the last wait and notification.
  explicit Wakeup(Sleeper* sleeper);
  Wakeup() : Wakeup(nullptr) {}
  ~Wakeup();
  Wakeup(const Wakeup&) = delete;
  Wakeup& operator=(const Wakeup&) = delete;

  // Any thread.
  void notify() {
    if (state_.exchange(State::kNotified, std::memory_order_acq_rel) == State::kSleeping) wake();
  }

  // Sleeps for at most `timeout_ns`, or returns at once if notify() was called since the last
  // return.
  void wait(std::int64_t timeout_ns);

  // For an owner that never sleeps, as in the simulator: was notify() called since the last time?
  bool consume() {
    return state_.exchange(State::kAwake, std::memory_order_acq_rel) == State::kNotified;
  }

 private:
  enum class State : std::uint8_t { kAwake, kSleeping, kNotified };

  void wake();
  void await_semaphore(std::chrono::nanoseconds timeout);

  std::atomic<State> state_{State::kAwake};
  Sleeper* const sleeper_;
  // A condition variable would take up to three more system calls for its mutex.
  sem_t semaphore_{};
};

}  // namespace etcd::node
