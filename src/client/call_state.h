// The state that a Call shares with the operation that finishes it. Internal: use call.h.
//
// Any thread may use it. Invariant: it finishes once. The first of the result, a cancellation and
// a timeout wins.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "error.h"

namespace etcd::client::detail {

class JobThread;
class SharedLoop;

class CallState : public std::enable_shared_from_this<CallState> {
 public:
  using Action = std::function<void()>;

  // `callbacks` is null for a coroutine, which takes it from the calls that it awaits.
  explicit CallState(std::shared_ptr<JobThread> callbacks);
  virtual ~CallState();
  CallState(const CallState&) = delete;
  CallState& operator=(const CallState&) = delete;

  // Returns false if the call has finished already.
  virtual bool fail(Error error) = 0;
  bool is_finished() const;
  bool wait_for(std::chrono::nanoseconds timeout);
  std::shared_ptr<JobThread> callbacks() const;
  // take() runs this loop while it waits, if the loop is free. Set it before other threads know
  // the call.
  void set_loop(std::weak_ptr<SharedLoop> loop) { loop_ = std::move(loop); }
  const std::weak_ptr<SharedLoop>& loop() const { return loop_; }

  bool cancel();
  void time_out();
  void cancel_on(const std::stop_token& token);
  // `stop` runs on the thread that cancels, at once if that has happened. It does not run if the
  // result came first.
  void on_cancel(Action stop);
  // A cancellation of this call cancels `inner`.
  void depend_on(const std::shared_ptr<CallState>& inner);

  // `action` runs on the thread that finishes the call, at once if that has happened. That may be
  // on the loop, so this is not for the user's code.
  void on_finish(Action action);
  // `action` runs on the callback thread after the call has finished.
  void notify(Action action);

  // The function that starts a coroutine may use its frame until that function returns: GCC 16
  // keeps a reference count there that is not atomic. So another thread may destroy the frame only
  // with a proof of that return. These three functions collect the proof.
  //
  // `end` destroys the frame and finishes the call. It runs at once, or when the proof arrives.
  void end_coroutine(Action end);
  // The coroutine is suspended, so this thread's next use of any call is a proof.
  void note_suspension();
  // A thread uses the Call of `state`, which may be null. That is a proof for the call itself.
  static void note_use(CallState* state);

 protected:
  // Only the caller that gets true from claim() stores a result, and then calls publish().
  bool claim();
  void publish();
  // Waits for the result. It can be taken once.
  Result<void> wait_to_take();

 private:
  bool stop_with(Error error);
  // Returns true if the coroutine's end has been waiting for this proof.
  bool note_return();
  void run_deferred_end();

  const bool is_coroutine_;
  const std::thread::id starter_ = std::this_thread::get_id();
  bool has_returned_ = false;
  Action deferred_end_;
  std::weak_ptr<SharedLoop> loop_;
  mutable std::mutex mutex_;
  std::condition_variable finished_;
  std::atomic<bool> is_claimed_ = false;
  std::atomic<bool> is_finished_ = false;
  std::atomic<bool> is_taken_ = false;
  std::atomic<bool> has_timed_out_ = false;
  bool is_canceled_ = false;
  std::shared_ptr<JobThread> callbacks_;
  Action stop_;
  std::vector<Action> on_finish_;
  std::vector<std::unique_ptr<std::stop_callback<Action>>> stop_callbacks_;
};

template <typename T>
class Outcome final : public CallState {
 public:
  using CallState::CallState;

  // Returns false, and leaves `result` as it is, if the call has finished already.
  bool finish(Result<T>&& result) {
    if (!claim()) return false;
    result_.emplace(std::move(result));
    publish();
    return true;
  }
  bool fail(Error error) override { return finish(tl::unexpected(std::move(error))); }

  Result<T> take() {
    if (auto ready = wait_to_take(); !ready) return tl::unexpected(std::move(ready.error()));
    return std::move(*result_);
  }

 private:
  std::optional<Result<T>> result_;
};

}  // namespace etcd::client::detail
