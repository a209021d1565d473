#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "member/threads.h"
#include "node/worker.h"

namespace etcd::member {

// Threads for jobs that may take long and that nobody orders: whichever is free takes the oldest.
// By default they give way to all other threads of the process where cores are scarce.
class WorkerThreads {
 public:
  // `name` as StageThread's. `clock` must outlive them.
  WorkerThreads(const std::string& name, std::size_t count, base::Clock& clock,
                Share share = Share::kHalf);
  ~WorkerThreads() { stop(); }
  WorkerThreads(const WorkerThreads&) = delete;
  WorkerThreads& operator=(const WorkerThreads&) = delete;

  void start();
  // Ends after the jobs under way; those that wait are dropped.
  void stop();
  // Any thread.
  void push(node::Job job);
  std::size_t size() const { return threads_.size(); }

 private:
  std::int64_t work(StageThread& thread);
  std::optional<node::Job> take(StageThread& thread);

  std::mutex mutex_;  // guards the three below
  std::deque<node::Job> jobs_;
  std::vector<StageThread*> idle_;
  bool stopping_ = false;
  std::vector<std::unique_ptr<StageThread>> threads_;
};

}  // namespace etcd::member
