// The threads of a member's stages and I/O loops are made here.
//
// A stage is a function that works off what has gathered and says when it wants to be called again. Stages that share a thread share its Wakeup and are
// stepped in turn until none has anything left; then the thread sleeps.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/running_clock.h"
#include "node/inbox.h"
#include "rpc/loop.h"

namespace etcd::member {

// Whether a thread gives way to the others of the process where cores are scarce: it gets half a share then, not none.
enum class Share : std::uint8_t { kWhole, kHalf };

// A member throws it after a fatal log line. It ends the StageThread on which it is thrown.
struct FatalError {};

// Works off what has gathered; returns when (monotonic) it wants to be called again if nobody wakes it.
using StageStep = std::function<std::int64_t(std::int64_t now_ns)>;

// A thread that steps stages. Owner: the server. start() once, stop() once; the stages are not stepped after stop() returned.
class StageThread {
 public:
  // `name` shows in ps and perf; at most 15 characters. `clock` must outlive the thread.
  StageThread(std::string name, base::Clock& clock, Share share = Share::kWhole,
              node::Sleeper* sleeper = nullptr)
      : name_(std::move(name)), share_(share), clock_(clock), wakeup_(sleeper) {}
  ~StageThread() { stop(); }
  StageThread(const StageThread&) = delete;
  StageThread& operator=(const StageThread&) = delete;

  node::Wakeup& wakeup() { return wakeup_; }
  // Stages are stepped in the order in which they were added.
  void add(StageStep stage) { stages_.push_back(std::move(stage)); }
  // `at_end` is the last thing that the thread runs, after stop() or a FatalError.
  void start(std::function<void()> at_end = {});
  void stop();

 private:
  void run();

  std::string name_;
  Share share_;
  base::Clock& clock_;
  node::Wakeup wakeup_;
  std::vector<StageStep> stages_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

// The machine's clock without the pauses of the process, and the thread that ticks it. Until
// start(), any long gap between two readings counts as a pause.
class ProcessClock : public base::RunningClock {
 public:
  ProcessClock();
  void start() { ticker_.start(); }

 private:
  StageThread ticker_{"clock", base::system_clock()};
};

// A thread that runs an event loop.
class LoopThread {
 public:
  LoopThread(std::string name, base::Clock& clock, Share share = Share::kWhole) : name_(std::move(name)), share_(share), loop_(clock) {}
  ~LoopThread() { stop(); }
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;

  rpc::Loop& loop() { return loop_; }
  void start();
  void stop();

 private:
  std::string name_;
  Share share_;
  rpc::Loop loop_;
  std::thread thread_;
};

// Starts a detached thread, for calls that may never return.
void start_detached_thread(std::string name, Share share, std::function<void()> work);

// Each of these two counts is half of the cores, since writes and much else need some, and at
// least two (decision 6). The memory budget limits both, and each has a cap.
std::size_t io_thread_count(unsigned cores, std::int64_t budget_bytes);
std::size_t read_thread_count(unsigned cores, std::int64_t budget_bytes);
// And how many of each kind that only computes: one for each core, up to four.
std::size_t computing_thread_count(unsigned cores);

}  // namespace etcd::member
