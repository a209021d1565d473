// StoppableJobs: runs the steps of a task on a Worker until a stop, so that they need no locks.
//
// Owner: the object whose steps it runs, which must live until the worker is not stepped any more.
#pragma once

#include <atomic>
#include <chrono>
#include <utility>

#include "node/worker.h"

namespace etcd::node {

class StoppableJobs {
 public:
  explicit StoppableJobs(Worker& worker) : worker_(worker) {}

  std::chrono::nanoseconds now() const { return worker_.now(); }
  // Any thread may call it.
  void post(Job job) { worker_.inbox().push(unless_stopped(std::move(job))); }
  // Only jobs may call it.
  void after(std::chrono::nanoseconds delay, Job job) {
    worker_.schedule(now() + delay, unless_stopped(std::move(job)));
  }
  // Returns a callback for any thread, which runs `step` with its argument as a job.
  template <typename Step>
  auto then(Step step) {
    return [this, step = std::move(step)](auto result) {
      post([step, result = std::move(result)]() mutable { step(std::move(result)); });
    };
  }
  // No job starts after this. Any thread may call it.
  void stop() { is_stopped_ = true; }

 private:
  Job unless_stopped(Job job) {
    return [this, job = std::move(job)]() mutable {
      if (!is_stopped_) job();
    };
  }

  Worker& worker_;
  std::atomic<bool> is_stopped_ = false;
};

}  // namespace etcd::node
