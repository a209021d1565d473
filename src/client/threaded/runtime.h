// Runtime: the threads of a SharedClient, and the single-threaded Client that runs on its loop.
// Activity: an operation that runs on the loop, such as a request, a watch or a lease.
//
// "On the loop" means on the thread that has its turn (shared_loop.h). Other threads reach an
// activity only by posting tasks to it (Remote). The user's callbacks never run on the loop, and
// nothing waits there.
//
// Invariant: closing destroys all activities, and all tasks that are posted later. Their
// destructors fail the calls and end the streams that they own, so no caller waits forever.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <utility>

#include "client/call_state.h"
#include "client/client.h"
#include "client/threaded/job_thread.h"
#include "client/threaded/shared_loop.h"
#include "rpc/loop.h"

namespace etcd::client::detail {

class Runtime;

// Any thread may construct it. All else happens on the loop.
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
  Runtime(std::unique_ptr<rpc::Loop> loop, SharedLoopDescriptors descriptors)
      : loop_(std::move(loop)), shared_loop_(loop_.inner(), std::move(descriptors)) {}

  // Runs `task` on the loop. If the client is closed, destroys it instead.
  void post(rpc::Loop::Task task) { shared_loop_.post(std::move(task)); }
  void launch(std::shared_ptr<Activity> activity);
  // Also passes a cancellation of `call` on to the activity.
  void launch(std::shared_ptr<Activity> activity, CallState& call);
  // Does the same for a single request, which calls end_request() when it is destroyed. If no other
  // is in flight, this thread sends it, and the thread that waits for `call` reads the response.
  // Otherwise it is posted, so that concurrent requests share their system calls.
  void launch_request(std::shared_ptr<Activity> request, CallState& call);
  void end_request() { --requests_in_flight_; }
  // Waits until the I/O thread has exited, so it must not be called on the loop.
  void close();

  bool is_on_loop() const { return shared_loop_.runs_here(); }
  const std::shared_ptr<JobThread>& callbacks() const { return callbacks_; }
  std::chrono::nanoseconds request_timeout() const { return request_timeout_; }
  // Returns null if the user has destroyed all objects of this client.
  std::shared_ptr<ClientHandle> handle() const { return handle_.lock(); }

  // Call these two on the loop.
  Client& client() { return *client_; }
  void start(rpc::Timer& timer, std::chrono::nanoseconds delay);

 private:
  friend class Activity;
  friend class ClientHandle;

  void run();
  rpc::Loop::Task task_to_begin(std::shared_ptr<Activity> activity);

  std::chrono::nanoseconds request_timeout_{};
  std::weak_ptr<ClientHandle> handle_;
  std::shared_ptr<JobThread> callbacks_;
  std::shared_ptr<JobThread> lookups_;  // It exists only if an endpoint has a host name.
  std::atomic<int> requests_in_flight_ = 0;
  EventLoop loop_;
  SharedLoop shared_loop_;

  // These are used only on the loop.
  std::unique_ptr<Client> client_;
  std::unordered_map<const Activity*, std::shared_ptr<Activity>> activities_;

  std::mutex join_mutex_;
  std::thread io_thread_;
};

// Refers to an activity from any thread, without keeping it alive.
template <typename A>
class Remote {
 public:
  explicit Remote(A& activity)
      : runtime_(activity.runtime().shared_from_this()), activity_(activity.weak_from_this()) {}

  // Calls `action` with the activity on the loop, if the activity still exists then.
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
