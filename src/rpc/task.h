// Task<T>: a coroutine for work of several steps on one event loop. Tasks: their owner.
//
// A task begins when it is awaited, or when its owner starts it. It waits through wait.h, and
// always continues on its loop. So it needs no lock, and no other thread ever touches its frame.
//
// Cancellation: a task is never interrupted. Each wait ends with a result, so a task runs to its
// end, with all of its cleanup. It looks for a cancellation itself, after a wait.
// Stop: the owner destroys the tasks that still wait, which runs only their destructors. The
// results of their waits are then dropped. Destroy the owner before the loop, and after the threads
// that may use a task's variables have stopped.
#pragma once

#include <coroutine>
#include <exception>
#include <optional>
#include <utility>

#include "base/result.h"
#include "rpc/loop.h"

namespace etcd::rpc {

// The part of a task's state that does not depend on the type of its result.
class TaskFrame {
 public:
  TaskFrame() = default;
  TaskFrame(const TaskFrame&) = delete;
  TaskFrame& operator=(const TaskFrame&) = delete;
  ~TaskFrame() {
    previous_->next_ = next_;
    next_->previous_ = previous_;
  }

  // A task that its owner has started destroys itself. Any other continues the task that awaits it.
  struct End : std::suspend_always {
    TaskFrame& frame;
    bool await_ready() const noexcept { return frame.next_ != &frame; }
    std::coroutine_handle<> await_suspend(std::coroutine_handle<>) const noexcept {
      return frame.caller_;
    }
  };
  std::suspend_always initial_suspend() const noexcept { return {}; }
  End final_suspend() noexcept { return {{}, *this}; }
  void unhandled_exception() const { std::terminate(); }

 private:
  template <typename T>
  friend class Task;
  friend class Tasks;

  std::coroutine_handle<> self_;
  std::coroutine_handle<> caller_ = std::noop_coroutine();
  TaskFrame* previous_ = this;  // The started tasks of an owner form a ring.
  TaskFrame* next_ = this;
};

template <typename T>
struct TaskResult : TaskFrame {
  template <typename Value = T>
  void return_value(Value&& returned) {
    value.emplace(std::forward<Value>(returned));
  }
  T take() { return std::move(*value); }

  std::optional<T> value;
};

template <>
struct TaskResult<void> : TaskFrame {
  void return_void() const {}
  void take() const {}
};

// The arguments of its reference parameters must live until it ends.
template <typename T = void>
class [[nodiscard]] Task {
 public:
  struct promise_type : TaskResult<T> {
    Task get_return_object() {
      this->self_ = std::coroutine_handle<promise_type>::from_promise(*this);
      return Task(this);
    }
  };

  Task(Task&& other) noexcept : frame_(std::exchange(other.frame_, nullptr)) {}
  ~Task() {
    if (frame_ != nullptr) frame_->self_.destroy();
  }

  // If the task ends without waiting, the caller does not suspend, so the stack cannot grow.
  bool await_ready() const {
    frame_->self_.resume();
    return frame_->self_.done();
  }
  void await_suspend(std::coroutine_handle<> caller) const { frame_->caller_ = caller; }
  T await_resume() const { return frame_->take(); }

 private:
  friend class Tasks;
  explicit Task(promise_type* frame) : frame_(frame) {}

  promise_type* frame_;
};

class Tasks {
 public:
  explicit Tasks(Loop& loop) : loop_(loop) {}
  ~Tasks() { clear(); }

  // Runs the task up to its first wait. Call it on the loop, or before the loop runs.
  void start(Task<> task) {
    TaskFrame& frame = *std::exchange(task.frame_, nullptr);
    frame.previous_ = &ring_;
    frame.next_ = std::exchange(ring_.next_, &frame);
    frame.next_->previous_ = &frame;
    frame.self_.resume();
  }
  // The same from any thread. The loop must not run after the owner is destroyed.
  void post(Task<> task) {
    loop_.post([this, task = std::move(task)]() mutable { start(std::move(task)); });
  }
  // Destroys all tasks. None of them may call this.
  void clear() {
    while (ring_.next_ != &ring_) ring_.next_->self_.destroy();
  }

 private:
  Loop& loop_;
  TaskFrame ring_;
};

}  // namespace etcd::rpc

// TRY and TRY_ASSIGN for coroutines.
#define CO_TRY(expression)                                       \
  do {                                                           \
    if (auto try_result = (expression); !try_result.has_value()) \
      co_return tl::unexpected(std::move(try_result).error());   \
  } while (false)

#define CO_TRY_ASSIGN(declaration, expression)                                \
  auto ETCD_CONCAT(try_, __LINE__) = (expression);                            \
  if (!ETCD_CONCAT(try_, __LINE__).has_value())                               \
    co_return tl::unexpected(std::move(ETCD_CONCAT(try_, __LINE__)).error()); \
  declaration = std::move(*ETCD_CONCAT(try_, __LINE__))  // NOLINT(bugprone-macro-parentheses)
