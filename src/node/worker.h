// Worker: runs long jobs (hashes, copies) one after the other on a thread that nobody waits for.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/unique_function.h"
#include "node/inbox.h"

namespace etcd::node {

using Job = base::UniqueFunction<void()>;

class Worker {
 public:
  // `clock` must outlive the worker.
  explicit Worker(Wakeup& wakeup, base::Clock& clock = base::system_clock())
      : inbox_(wakeup), clock_(clock) {}

  Inbox<Job>& inbox() { return inbox_; }
  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(clock_.monotonic_ns()); }
  // Runs `job` at the time `due`, so that no job has to sleep. Only jobs may call it.
  void schedule(std::chrono::nanoseconds due, Job job) { timed_.emplace(due, std::move(job)); }
  // Returns when to call it again if nothing arrives.
  std::int64_t step() {
    run_until(now());
    return timed_.empty() ? std::numeric_limits<std::int64_t>::max()
                          : timed_.begin()->first.count();
  }
  // At the end: until nothing is left, what jobs leave behind included. Timed jobs run at once.
  void finish() {
    while (run_until(std::chrono::nanoseconds::max())) {
    }
  }

 private:
  // Returns false if no job was due.
  bool run_until(std::chrono::nanoseconds time) {
    inbox_.drain(jobs_);
    for (; !timed_.empty() && timed_.begin()->first <= time; timed_.erase(timed_.begin())) {
      jobs_.push_back(std::move(timed_.begin()->second));
    }
    const bool has_run = !jobs_.empty();
    for (Job& job : jobs_) job();
    jobs_.clear();
    return has_run;
  }

  Inbox<Job> inbox_;
  base::Clock& clock_;
  std::multimap<std::chrono::nanoseconds, Job> timed_;
  std::vector<Job> jobs_;
};

}  // namespace etcd::node
