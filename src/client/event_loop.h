// EventLoop: runs one or several clients on one thread.
//
// Use the loop and its clients on one thread; only post() and interrupt() may be called from
// others. Connections, watches and the renewal of leases make progress only while the thread is in
// run_until(), run_for() or a call that waits for its response.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace etcd::base {
class Clock;
}

namespace etcd::rpc {
class Loop;
}

namespace etcd::client {

class EventLoop {
 public:
  // Aborts the process if it has no free descriptors.
  EventLoop();
  explicit EventLoop(base::Clock& clock);               // internal to this project
  explicit EventLoop(std::unique_ptr<rpc::Loop> loop);  // internal to this project
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // Handles events until `is_done` returns true, which it checks after each round of events.
  // Returns false if interrupt() ended it. Must not be called from a callback.
  bool run_until(const std::function<bool()>& is_done);
  // Handles events for the given time. Returns false if interrupt() ended it.
  bool run_for(std::chrono::nanoseconds time);
  // Calls `task` soon, on the loop's thread. Any thread.
  void post(std::function<void()> task);
  // Ends the current run_until(), run_for() or waiting call, or the next one if there is none. A
  // call then returns Code::kCanceled. Any thread.
  void interrupt();

  rpc::Loop& inner() { return *loop_; }  // internal to this project

 private:
  std::unique_ptr<rpc::Loop> loop_;
  bool is_interrupted_ = false;
};

}  // namespace etcd::client
