// WriteThreads: runs the peer loop, the replica and the apply stage in turn on one thread, so that
// neither a message of raft nor a committed entry costs a wake-up. None of them waits for the disk.
//
// If one of them takes long, for example with an entry that reads millions of keys, a second thread
// runs the others until the first is back: heartbeats leave, and requests time out. While all steps
// are short, that thread only looks.
//
// Owner: the server. Stages are added, then start() once, stop() once; none is stepped after stop()
// returned. Invariant: a stage, and the loop, is run by one thread at a time, and what one has done
// the next one sees. No stage runs within a pass of the loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>

#include "base/clock.h"
#include "member/threads.h"
#include "node/inbox.h"

namespace etcd::member {

class WriteThreads : private node::Sleeper {
 public:
  // A stage is late when it has taken `patience_ns`, or up to twice that. `clock` must outlive the threads.
  WriteThreads(std::int64_t patience_ns, base::Clock& clock);
  ~WriteThreads() override { stop(); }
  WriteThreads(const WriteThreads&) = delete;
  WriteThreads& operator=(const WriteThreads&) = delete;

  // Of all stages here.
  node::Wakeup& wakeup() { return writer_.wakeup(); }
  // Stages are stepped in the order in which they were added.
  void add(StageStep stage) { stages_.emplace_back(std::move(stage)); }
  // Runs the loop of `peers` while it steps the stages, and then starts that thread: the other
  // members are still served after stop() or a FatalError. `peers` must outlive stop().
  void start(LoopThread& peers);
  void stop();

 private:
  struct Stage {
    explicit Stage(StageStep stage) : step(std::move(stage)) {}

    StageStep step;
    std::mutex turn;              // whoever has it steps
    std::int64_t stepped_ns = 0;  // under turn
  };

  void sleep(std::chrono::nanoseconds timeout) override;
  void interrupt() override;
  void run_loop_if_free(void (*run)(rpc::Loop&));
  std::int64_t step_all(std::int64_t now_ns);
  std::int64_t stand_in(std::int64_t now_ns);
  static std::int64_t step_if_free(Stage& stage, std::int64_t now_ns);

  const std::int64_t patience_ns_;
  std::deque<Stage> stages_;
  rpc::Loop* loop_ = nullptr;
  std::mutex loop_turn_;  // Its holder runs the loop.
  std::atomic<bool> is_interrupted_ = false;
  std::uint64_t steps_ = 0;                     // the writer's
  std::atomic<std::uint64_t> under_way_ = 0;  // the number of its step, or of its pass of the loop
  std::uint64_t seen_ = 0;                      // of these, at the stand-in's last look
  StageThread writer_;
  StageThread stand_in_;
};

}  // namespace etcd::member
