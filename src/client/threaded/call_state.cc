#include "client/call_state.h"

#include "client/durations.h"
#include "client/own_errors.h"
#include "client/threaded/job_thread.h"
#include "client/threaded/shared_loop.h"

namespace etcd::client::detail {

namespace {

// The last coroutine that this thread has started, until the thread uses a call again. It is a
// plain pointer, because static objects use calls after a thread's own objects have been destroyed.
thread_local std::weak_ptr<CallState>* just_started = nullptr;

// The exit of a thread is a proof, too.
struct ProofAtThreadExit {
  ~ProofAtThreadExit() { CallState::note_use(nullptr); }
};

}  // namespace

CallState::CallState(std::shared_ptr<JobThread> callbacks)
    : is_coroutine_(callbacks == nullptr), callbacks_(std::move(callbacks)) {}

CallState::~CallState() = default;

bool CallState::is_finished() const {
  return is_finished_;
}

// A wait with a timeout does not run the loop, because a pass can outlast the timeout.
bool CallState::wait_for(std::chrono::nanoseconds timeout) {
  std::unique_lock lock(mutex_);
  return finished_.wait_for(lock, std::chrono::nanoseconds(clamped_ns(timeout)),
                            [this] { return is_finished(); });
}

std::shared_ptr<JobThread> CallState::callbacks() const {
  const std::lock_guard lock(mutex_);
  return callbacks_;
}

bool CallState::cancel() {
  return stop_with(errors::canceled());
}

void CallState::time_out() {
  has_timed_out_ = true;
  stop_with(errors::timed_out());
}

bool CallState::stop_with(Error error) {
  const auto alive = shared_from_this();
  Action stop;
  {
    const std::lock_guard lock(mutex_);
    if (is_claimed_) return false;
    is_canceled_ = true;
    stop = stop_;  // It is copied, because another cancellation may still win.
  }
  // A coroutine may refer to its caller's variables, so its call lasts until it returns.
  const bool has_won = !is_coroutine_ && fail(std::move(error));
  if ((is_coroutine_ || has_won) && stop) stop();
  return has_won;
}

void CallState::cancel_on(const std::stop_token& token) {
  auto callback = std::make_unique<std::stop_callback<Action>>(token, [weak = weak_from_this()] {
    if (const auto state = weak.lock()) state->cancel();
  });
  const std::lock_guard lock(mutex_);
  stop_callbacks_.push_back(std::move(callback));
}

void CallState::on_cancel(Action stop) {
  {
    const std::lock_guard lock(mutex_);
    if (!is_canceled_) {
      if (!is_finished()) stop_.swap(stop);
      return;
    }
  }
  stop();
}

void CallState::depend_on(const std::shared_ptr<CallState>& inner) {
  if (auto callbacks = inner->callbacks()) {
    const std::lock_guard lock(mutex_);
    callbacks_.swap(callbacks);
  }
  on_cancel([this, weak = std::weak_ptr(inner)] {
    if (const auto state = weak.lock())
      state->stop_with(has_timed_out_ ? errors::timed_out() : errors::canceled());
  });
}

void CallState::on_finish(Action action) {
  {
    const std::lock_guard lock(mutex_);
    if (!is_finished()) return on_finish_.push_back(std::move(action));
  }
  action();
}

void CallState::notify(Action action) {
  on_finish([this, action = std::move(action)]() mutable {
    // The action is moved, so that the callback thread also destroys what the user has captured.
    JobThread::Job job = std::exchange(action, {});
    const auto thread = callbacks();
    if (!thread || !thread->try_post(job)) job();
  });
}

void CallState::end_coroutine(Action end) {
  {
    const std::lock_guard lock(mutex_);
    if (!has_returned_ && starter_ != std::this_thread::get_id()) return deferred_end_.swap(end);
  }
  end();
}

void CallState::note_suspension() {
  if (starter_ != std::this_thread::get_id()) return;
  thread_local const ProofAtThreadExit at_exit;
  note_use(nullptr);
  just_started = new std::weak_ptr(weak_from_this());
}

// The library also uses calls while it holds locks. So the callback thread ends another call's
// coroutine, which runs the destructors of the user's parameters.
void CallState::note_use(CallState* state) {
  const std::unique_ptr<std::weak_ptr<CallState>> last(std::exchange(just_started, nullptr));
  const auto started = last ? last->lock() : nullptr;
  if (started && started.get() != state && started->note_return()) {
    JobThread::Job job = [started] { started->run_deferred_end(); };
    if (const auto thread = started->callbacks()) thread->try_post(job);
  }
  if (state != nullptr && state->is_coroutine_ && state->note_return()) state->run_deferred_end();
}

bool CallState::note_return() {
  const std::lock_guard lock(mutex_);
  has_returned_ = true;
  return deferred_end_ != nullptr;
}

void CallState::run_deferred_end() {
  Action end;
  {
    const std::lock_guard lock(mutex_);
    end.swap(deferred_end_);
  }
  if (end) end();
}

bool CallState::claim() {
  return !is_claimed_.exchange(true);
}

void CallState::publish() {
  Action stop;
  std::vector<Action> actions;
  {
    const std::lock_guard lock(mutex_);
    is_finished_ = true;
    stop.swap(stop_);
    actions.swap(on_finish_);
  }
  finished_.notify_all();
  if (const auto loop = loop_.lock()) loop->wake();
  for (const Action& action : actions) action();
}

Result<void> CallState::wait_to_take() {
  const auto misuse = [](const char* text) {
    return tl::unexpected(Error{Code::kUnknown, std::string("etcdpp: ") + text});
  };
  if (!is_finished()) {
    if (const auto loop = loop_.lock()) loop->try_run_until(is_finished_);
    std::unique_lock lock(mutex_);
    if (is_coroutine_ && !is_finished() && callbacks_ && callbacks_->runs_here())
      return misuse("a callback cannot wait for a coroutine: use co_await or then()");
    finished_.wait(lock, [this] { return is_finished(); });
  }
  if (is_taken_.exchange(true)) return misuse("the result of this call was already taken");
  return {};
}

}  // namespace etcd::client::detail
