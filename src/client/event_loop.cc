#include "client/event_loop.h"

#include <utility>

#include "base/check.h"
#include "base/clock.h"
#include "client/durations.h"
#include "rpc/loop.h"

namespace etcd::client {

EventLoop::EventLoop() : EventLoop(base::system_clock()) {}
EventLoop::EventLoop(base::Clock& clock) : loop_(std::make_unique<rpc::Loop>(clock)) {}
EventLoop::EventLoop(std::unique_ptr<rpc::Loop> loop) : loop_(std::move(loop)) {}
EventLoop::~EventLoop() = default;

bool EventLoop::run_until(const std::function<bool()>& is_done) {
  CHECK(!loop_->runs_here(), "a call that waits from within a callback");
  while (!is_done()) {
    if (std::exchange(is_interrupted_, false)) return false;
    loop_->run_once(-1);
  }
  return true;
}

bool EventLoop::run_for(std::chrono::nanoseconds time) {
  bool is_over = false;
  rpc::Timer timer([&is_over] { is_over = true; });
  loop_->timers().start(timer, loop_->clock().monotonic_ns() + clamped_ns(time));
  return run_until([&is_over] { return is_over; });
}

void EventLoop::post(std::function<void()> task) {
  loop_->post(std::move(task));
}

void EventLoop::interrupt() {
  loop_->post([this] { is_interrupted_ = true; });
}

}  // namespace etcd::client
