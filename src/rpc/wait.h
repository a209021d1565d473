// Wait<T>: lets a task (task.h) await an operation that reports through a callback.
//
// The operation begins at once, so a task can begin several and then await each. Its callback, a
// Resume<T>, may run on any thread. On the loop, the task continues within the callback. If the
// callback is destroyed without a call, as with a closed connection, the result is kCanceled.
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include "base/result.h"
#include "rpc/call.h"
#include "rpc/loop.h"
#include "rpc/task.h"

namespace etcd::rpc {

// A Wait and its callback share this. Except for `loop`, it belongs to the loop.
struct WaitState {
  // Continues the task on its loop, unless the wait is over. With an error, the result is ignored.
  static void end(std::shared_ptr<WaitState> wait, std::optional<Errc> error = {}) {
    Loop* const loop = wait->loop;
    if (loop == nullptr) return;
    if (!loop->runs_here())
      return loop->post([wait = std::move(wait), error]() mutable { end(std::move(wait), error); });
    wait->loop.store(nullptr, std::memory_order_relaxed);
    wait->interruption = error;
    if (wait->task) wait->task.resume();
  }

  std::atomic<Loop*> loop;  // It is null once the wait is over, or the Wait is destroyed.
  std::coroutine_handle<> task;
  std::optional<Errc> interruption;
};

template <typename T>
struct WaitResult : WaitState {
  std::optional<Result<T>> result;  // The callback sets it before end().
};

// Only its first call counts.
template <typename T>
class Resume {
 public:
  explicit Resume(std::shared_ptr<WaitResult<T>> state) : state_(std::move(state)) {}
  Resume(Resume&&) noexcept = default;
  ~Resume() {
    if (Loop* const loop = waiting_loop())
      loop->post([state = std::move(state_)] { WaitState::end(state, Errc::kCanceled); });
  }

  void operator()(Result<T> result = {}) {
    if (waiting_loop() == nullptr) return;
    state_->result.emplace(std::move(result));
    WaitState::end(std::move(state_));
  }

 private:
  Loop* waiting_loop() const { return state_ == nullptr ? nullptr : state_->loop.load(); }

  std::shared_ptr<WaitResult<T>> state_;
};

template <typename T = void>
class [[nodiscard]] Wait {
 public:
  // Calls begin(Resume<T>) within this constructor, on the loop.
  template <typename Begin>
  Wait(Loop& loop, Begin&& begin) : state_(std::make_shared<WaitResult<T>>()) {
    state_->loop.store(&loop, std::memory_order_relaxed);
    begin(Resume<T>(state_));
  }
  Wait(Wait&&) noexcept = default;
  ~Wait() {
    if (state_ != nullptr) state_->loop.store(nullptr, std::memory_order_relaxed);
  }

  // WaitState::end() can interrupt the wait. The operation continues then, so it must not use the
  // task's variables.
  std::shared_ptr<WaitState> state() const { return state_; }

  bool await_ready() const { return state_->loop.load() == nullptr; }
  void await_suspend(std::coroutine_handle<> task) const { state_->task = task; }
  Result<T> await_resume() const {
    if (state_->interruption) return fail(*state_->interruption);
    return std::move(*state_->result);
  }

 private:
  std::shared_ptr<WaitResult<T>> state_;
};

// Gives `job` to another thread through submit(job), and awaits the Result<T> that it returns.
template <typename T>
Wait<T> run_elsewhere(Loop& loop, auto&& submit, auto job) {
  return Wait<T>(loop, [&](Resume<T> resume) {
    submit([job = std::move(job), resume = std::move(resume)]() mutable { resume(job()); });
  });
}

// Ends when the client has read after a send() that returned false, or with kCanceled when the call
// is over. Begin it before that send(). It replaces the call's events.
inline Wait<> writable(Loop& loop, StreamCall& call) {
  return {loop, [&](Resume<void> resume) { call.set_events({.on_writable = std::move(resume)}); }};
}

// The time counts from the start of the loop's current pass.
inline Task<> sleep_for(Loop& loop, std::chrono::nanoseconds time) {
  Timer timer;
  Wait<> fired(loop, [&](Resume<void> resume) { timer.set_callback(std::move(resume)); });
  loop.timers().start(timer, loop.now_ns() + time.count());
  (void)co_await fired;
}

}  // namespace etcd::rpc
