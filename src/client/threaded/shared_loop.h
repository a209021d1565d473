// SharedLoop: lets threads take turns at running one event loop, so that a caller can send its
// request and read the response without waking another thread. The reasons are in
// docs/decisions/0011-a-lone-caller-runs-the-loop.md.
//
// The I/O thread has the turn only while there is work. It sleeps outside the loop, on an epoll
// instance of its own that watches the loop's descriptor. Any thread may use this object.
//
// Invariants: at most one thread has the turn. While none has, any work wakes the I/O thread: a
// ready socket, a posted task or a due timer. No thread waits for the turn.
#pragma once

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <thread>

#include "rpc/channel.h"
#include "rpc/loop.h"

namespace etcd::client::detail {

// These are the descriptors of one SharedLoop, which aborts the process unless they are open.
struct SharedLoopDescriptors {
  SharedLoopDescriptors();
  bool are_open() const { return epoll.is_open() && alarm.is_open(); }

  rpc::Descriptor epoll;
  rpc::Descriptor alarm;
};

class SharedLoop {
 public:
  // `loop` must use the system's clock.
  explicit SharedLoop(rpc::Loop& loop, SharedLoopDescriptors descriptors = {});
  ~SharedLoop();
  SharedLoop(const SharedLoop&) = delete;
  SharedLoop& operator=(const SharedLoop&) = delete;

  // The I/O thread calls this. After close(), it runs the remaining tasks, and then `clean_up` in
  // the last turn.
  void serve(rpc::Loop::Task clean_up);
  void close();

  // Runs `task` on the loop, after the tasks posted before. After close(), destroys it instead.
  void post(rpc::Loop::Task task);
  // Does the same, but on this thread if the loop has no other work. It does not block.
  void dispatch(rpc::Loop::Task task);
  // If the turn is free, runs the loop until `is_done` is set or the loop is closed. Call wake()
  // after setting `is_done`.
  void try_run_until(const std::atomic<bool>& is_done);
  void wake();

  bool runs_here() const { return owner_ == std::this_thread::get_id(); }

 private:
  class Turn;

  bool try_acquire();
  void release();
  void set_io_thread_interest(int operation, std::uint32_t events);
  void set_alarm();

  rpc::Loop& loop_;
  const rpc::Descriptor io_thread_epoll_;
  const rpc::Descriptor alarm_;  // This timerfd makes the loop ready when its next timer is due.
  const pid_t process_ = ::getpid();

  std::mutex turn_mutex_;
  std::atomic<std::thread::id> owner_;
  // Only the thread that has the turn uses these two.
  std::optional<std::chrono::milliseconds> alarm_time_;
  bool is_drained_ = false;

  std::shared_mutex closed_mutex_;
  bool is_closed_ = false;
};

}  // namespace etcd::client::detail
