// Call<T>: an operation that has been started, and will produce a Result<T>. Take the result in
// one of four ways:
//
//   Result<PutResponse> put = etcd.put("key", "value").get();
//   std::future<Result<PutResponse>> put = etcd.put("key", "value").future();
//   etcd.put("key", "value").then([](Result<PutResponse> put) { ... });
//   Result<PutResponse> put = co_await etcd.put("key", "value");
//
// Any thread may use a call. Its copies refer to the same operation, whose result can be taken
// once. Destroying a call does not cancel it. Every call finishes, at the latest when its client
// is closed.
//
// Callbacks and resumed coroutines run on the client's callback thread, one at a time. They may
// call get() and destroy any object of the library, but must not throw. While one of them
// waits, no other runs. So do not wait there for a lock that a coroutine or callback has to
// release.
//
// A coroutine can also return Call<T>. It starts at once, and ends with `co_return Result<T>`.
// Its parameters live until it has ended, and its caller has used or destroyed any call since.
//
// GCC 12 destroys the members of a braced temporary in a co_await expression twice. So put a
// request of messages.h in a variable before you await its call.
#pragma once

#include <atomic>
#include <chrono>
#include <concepts>
#include <coroutine>
#include <exception>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>

#include "call_state.h"
#include "error.h"

namespace etcd::client {

namespace detail {
template <typename T>
class Awaiter;
template <typename T>
class CoroutinePromise;
}  // namespace detail

template <typename T>
class [[nodiscard]] Call {
 public:
  using promise_type = detail::CoroutinePromise<T>;

  Call(const Call&) = default;
  Call(Call&&) noexcept = default;
  Call& operator=(Call other) noexcept {
    state_.swap(other.state_);
    return *this;
  }
  ~Call() { detail::CallState::note_use(state_.get()); }

  // Waits for the result. Meanwhile this thread may do the client's I/O, but runs no callback.
  [[nodiscard]] Result<T> get() const { return state()->take(); }
  // Waits for the result. After `timeout` it cancels the call, and returns ErrorKind::kTimeout.
  [[nodiscard]] Result<T> get_for(std::chrono::nanoseconds timeout) const {
    if (!state()->wait_for(timeout)) state()->time_out();
    return get();
  }

  [[nodiscard]] std::future<Result<T>> future() const {
    const auto promise = std::make_shared<std::promise<Result<T>>>();
    auto future = promise->get_future();
    state()->on_finish([state = state(), promise] { promise->set_value(state->take()); });
    return future;
  }

  // Calls `callback` exactly once, also after a cancellation. It need not be copyable.
  template <std::invocable<Result<T>> Callback>
  void then(Callback callback) const {
    state()->notify([state = state(), shared = std::make_shared<Callback>(std::move(callback))] {
      (*shared)(state->take());
    });
  }

  detail::Awaiter<T> operator co_await() const { return detail::Awaiter<T>(state()); }

  // Finishes the call with ErrorKind::kCanceled, unless it has finished already. A write may still
  // be executed. For a coroutine, it cancels the calls that the coroutine awaits from now on.
  // Returns true if it has finished the call, which it never does for a coroutine. Otherwise get()
  // may still return a value.
  bool cancel() const { return state()->cancel(); }
  // Cancels the call when a stop is requested, and returns the same call.
  Call cancel_on(const std::stop_token& token) const {
    state()->cancel_on(token);
    return *this;
  }

  bool is_ready() const { return state()->is_finished(); }
  // Returns is_ready() as soon as that is true, or after `timeout`. The call continues.
  bool wait_for(std::chrono::nanoseconds timeout) const { return state()->wait_for(timeout); }

  // These two are internal to the library.
  explicit Call(std::shared_ptr<detail::Outcome<T>> state) : state_(std::move(state)) {}
  const std::shared_ptr<detail::Outcome<T>>& state() const {
    detail::CallState::note_use(state_.get());
    return state_;
  }

 private:
  std::shared_ptr<detail::Outcome<T>> state_;
};

namespace detail {

template <typename T>
class Awaiter {
 public:
  explicit Awaiter(std::shared_ptr<Outcome<T>> state) : state_(std::move(state)) {}
  // A coroutine that is destroyed while it waits cancels the call, and is not resumed.
  ~Awaiter() {
    if (is_waiting_ && is_waiting_->exchange(false)) state_->cancel();
  }
  Awaiter(Awaiter&&) noexcept = default;

  bool await_ready() const { return state_->is_finished(); }
  template <typename Promise>
  void await_suspend(std::coroutine_handle<Promise> coroutine) {
    // The other thread may resume the coroutine, and destroy this object, before notify() returns.
    const auto state = state_;
    std::shared_ptr<CallState> outer;
    if constexpr (requires { coroutine.promise().etcd_call_state(); })
      outer = coroutine.promise().etcd_call_state();
    if (outer) outer->depend_on(state);
    is_waiting_ = std::make_shared<std::atomic<bool>>(true);
    state->notify([is_waiting = is_waiting_, coroutine] {
      if (is_waiting->exchange(false)) coroutine.resume();
    });
    if (outer) outer->note_suspension();
  }
  Result<T> await_resume() { return state_->take(); }

 private:
  std::shared_ptr<Outcome<T>> state_;
  std::shared_ptr<std::atomic<bool>> is_waiting_;
};

template <typename T>
class CoroutinePromise {
 public:
  // The call finishes only after the coroutine's variables and parameters have been destroyed.
  struct Finish : std::suspend_always {
    void await_suspend(std::coroutine_handle<CoroutinePromise> coroutine) const noexcept {
      const auto alive = coroutine.promise().state_;
      alive->end_coroutine([coroutine] {
        const auto state = std::move(coroutine.promise().state_);
        Result<T> result = std::move(*coroutine.promise().result_);
        coroutine.destroy();
        state->finish(std::move(result));
      });
    }
  };

  Call<T> get_return_object() const { return Call<T>(state_); }
  std::suspend_never initial_suspend() const noexcept { return {}; }
  Finish final_suspend() const noexcept { return {}; }
  void return_value(Result<T> result) { result_.emplace(std::move(result)); }
  [[noreturn]] void unhandled_exception() const noexcept { std::terminate(); }
  std::shared_ptr<CallState> etcd_call_state() const { return state_; }

 private:
  std::shared_ptr<Outcome<T>> state_ = std::make_shared<Outcome<T>>(nullptr);
  std::optional<Result<T>> result_;
};

}  // namespace detail
}  // namespace etcd::client
