#include "node/wakeup.h"

#include <algorithm>
#include <cerrno>
#include <ctime>

namespace etcd::node {

Wakeup::Wakeup(Sleeper* sleeper) : sleeper_(sleeper) {
  ::sem_init(&semaphore_, 0, 0);
}

Wakeup::~Wakeup() {
  ::sem_destroy(&semaphore_);
}

void Wakeup::wake() {
  sleeper_ != nullptr ? sleeper_->interrupt() : void(::sem_post(&semaphore_));
}

void Wakeup::wait(std::int64_t timeout_ns) {
  State awake = State::kAwake;
  const bool sleeps = timeout_ns > 0 && state_.compare_exchange_strong(awake, State::kSleeping,
                                                                       std::memory_order_acq_rel);
  const std::chrono::nanoseconds timeout(sleeps ? timeout_ns : 0);
  if (sleeper_ != nullptr) {
    sleeper_->sleep(timeout);
  } else if (sleeps) {
    await_semaphore(timeout);
  }
  (void)consume();
}

// A notification that crosses a timeout leaves a count in the semaphore, so the state decides.
void Wakeup::await_semaphore(std::chrono::nanoseconds timeout) {
  constexpr std::chrono::nanoseconds kMaxTimeout = std::chrono::years(1);  // Prevents an overflow.
  const std::chrono::nanoseconds end =
      std::chrono::steady_clock::now().time_since_epoch() + std::min(timeout, kMaxTimeout);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(end);
  const timespec deadline{.tv_sec = seconds.count(), .tv_nsec = (end - seconds).count()};
  while (state_.load(std::memory_order_acquire) == State::kSleeping) {
    if (::sem_clockwait(&semaphore_, CLOCK_MONOTONIC, &deadline) != 0 && errno != EINTR) return;
  }
}

}  // namespace etcd::node
