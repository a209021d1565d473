// Promise<T>: the side of a Call that an activity finishes. Destroying it fails an unfinished call
// with kClientClosed.
#pragma once

#include <memory>
#include <utility>

#include "client/call.h"
#include "client/own_errors.h"
#include "client/threaded/runtime.h"

namespace etcd::client::detail {

template <typename T>
class Promise {
 public:
  explicit Promise(std::shared_ptr<JobThread> callbacks)
      : state_(std::make_shared<Outcome<T>>(std::move(callbacks))) {}
  Promise(Promise&&) noexcept = default;
  ~Promise() {
    if (state_) fail(errors::client_closed());
  }

  Call<T> call() const { return Call<T>(state_); }
  // It is also true after a cancellation.
  bool is_finished() const { return !state_ || state_->is_finished(); }

  // A result that nobody takes must be destroyed, because it may own a lock. So the promise gives
  // up its share of the state.
  void finish(Result<T> result) {
    if (const auto state = std::exchange(state_, {})) state->finish(std::move(result));
  }
  void fail(Error error) { finish(tl::unexpected(std::move(error))); }

 private:
  std::shared_ptr<Outcome<T>> state_;
};

// Launches the activity A(runtime, promise, arguments...), and returns the call of that promise.
template <typename T, typename A, typename... Arguments>
Call<T> launch(Runtime& runtime, Arguments&&... arguments) {
  Promise<T> promise(runtime.callbacks());
  Call<T> call = promise.call();
  runtime.launch(
      std::make_shared<A>(runtime, std::move(promise), std::forward<Arguments>(arguments)...),
      *call.state());
  return call;
}

// Returns a call whose result is `function` of the value of `inner`, or the error of `inner`.
template <typename T, typename Inner, typename Function>
Call<T> convert(const Call<Inner>& inner, Function function) {
  const auto outer = std::make_shared<Outcome<T>>(inner.state()->callbacks());
  outer->set_loop(inner.state()->loop());
  outer->depend_on(inner.state());
  inner.state()->on_finish([outer, state = inner.state(), apply = std::move(function)] {
    Result<Inner> result = state->take();
    if (result) {
      outer->finish(Result<T>(apply(std::move(*result))));
    } else {
      outer->fail(std::move(result.error()));
    }
  });
  return Call<T>(outer);
}

}  // namespace etcd::client::detail
