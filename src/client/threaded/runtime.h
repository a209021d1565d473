// Runtime: the threads of a SharedClient, and the single-threaded Client that its I/O thread runs.
// Activity: an operation that runs on the I/O thread, such as a request, a watch or a lease.
//
// Other threads reach an activity only by posting tasks to it (Remote). The user's code never runs
// on the I/O thread, and nothing waits there.
//
// Invariant: closing destroys all activities, and all tasks that are posted later. Their
// destructors fail the calls and end the streams that they own, so no caller waits forever.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <thread>
#include <unordered_map>
#include <utility>

#include "client/call_state.h"
#include "client/client.h"
#include "client/threaded/job_thread.h"
#include "rpc/loop.h"

namespace etcd::client::detail {

class Runtime;

// Any thread may construct it. All else happens on the I/O thread.
class Activity : public std::enable_shared_from_this<Activity> {
 public:
  explicit Activity(Runtime& runtime) : runtime_(runtime) {}
  virtual ~Activity() = default;
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

  virtual void begin() = 0;
  // The user has canceled the call or closed the stream.
  virtual void cancel() { retire(); }
  Runtime& runtime() const { return runtime_; }

 protected:
  // Destroys the activity, so it must be the caller's last statement.
  void retire();
  void start(rpc::Timer& timer, std::chrono::nanoseconds delay) const;

  Runtime& runtime_;
};

// The user's objects share it. Destroying it closes the client and stops its threads.
class ClientHandle {
 public:
  explicit ClientHandle(std::shared_ptr<Runtime> runtime) : runtime_(std::move(runtime)) {}
  ~ClientHandle();
  ClientHandle(const ClientHandle&) = delete;
  ClientHandle& operator=(const ClientHandle&) = delete;

  Runtime& runtime() const { return *runtime_; }

 private:
  const std::shared_ptr<Runtime> runtime_;
};

// Any thread may call its functions, except where they say otherwise.
class Runtime : public std::enable_shared_from_this<Runtime> {
 public:
  static Result<std::shared_ptr<ClientHandle>> start(Options options);

  // Runs `task` on the I/O thread. If the client is closed, destroys it instead.
  void post(rpc::Loop::Task task);
  void launch(std::shared_ptr<Activity> activity);
  // Also passes a cancellation of `call` on to the activity.
  void launch(std::shared_ptr<Activity> activity, CallState& call);
  // Waits until the I/O thread has exited, so that thread must not call it.
  void close();

  bool is_io_thread() const { return io_thread_id_ == std::this_thread::get_id(); }
  const std::shared_ptr<JobThread>& callbacks() const { return callbacks_; }
  std::chrono::nanoseconds request_timeout() const { return request_timeout_; }
  // Returns null if the user has destroyed all objects of this client.
  std::shared_ptr<ClientHandle> handle() const { return handle_.lock(); }

  // These two are for the I/O thread.
  Client& client() { return *client_; }
  void start(rpc::Timer& timer, std::chrono::nanoseconds delay);

 private:
  friend class Activity;
  friend class ClientHandle;

  void run();
  void look_up(JobThread::Job job);

  std::chrono::nanoseconds request_timeout_{};
  std::weak_ptr<ClientHandle> handle_;
  std::shared_ptr<JobThread> callbacks_;

  // Only the I/O thread uses these, once it has started.
  EventLoop loop_;
  std::unique_ptr<Client> client_;
  std::unordered_map<const Activity*, std::shared_ptr<Activity>> activities_;
  std::shared_ptr<JobThread> lookups_;
  bool is_stopping_ = false;

  std::shared_mutex closed_mutex_;
  bool is_closed_ = false;
  std::mutex join_mutex_;
  std::atomic<std::thread::id> io_thread_id_;
  std::thread io_thread_;
};

// Refers to an activity from any thread, without keeping it alive.
template <typename A>
class Remote {
 public:
  explicit Remote(A& activity)
      : runtime_(activity.runtime().shared_from_this()), activity_(activity.weak_from_this()) {}

  // Calls `action` with the activity on the I/O thread, if the activity still exists then.
  template <typename Action>
  void post(Action action) const {
    runtime_->post([weak = activity_, owned = std::move(action)]() mutable {
      if (const auto activity = weak.lock()) std::invoke(owned, static_cast<A&>(*activity));
    });
  }
  template <typename Action>
  std::function<void()> poster(Action action) const {
    return [self = *this, action] { self.post(action); };
  }

 private:
  std::shared_ptr<Runtime> runtime_;
  std::weak_ptr<Activity> activity_;
};

template <typename A>
Remote<A> remote(A& activity) {
  return Remote<A>(activity);
}

}  // namespace etcd::client::detail
