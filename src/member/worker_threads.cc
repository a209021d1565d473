#include "member/worker_threads.h"

#include <limits>
#include <utility>

namespace etcd::member {

WorkerThreads::WorkerThreads(const std::string& name, std::size_t count, base::Clock& clock,
                             Share share) {
  for (std::size_t i = 0; i < count; ++i) {
    threads_.push_back(std::make_unique<StageThread>(name + "-" + std::to_string(i), clock, share));
    StageThread& thread = *threads_.back();
    thread.add([this, &thread](std::int64_t) { return work(thread); });
  }
}

void WorkerThreads::start() {
  for (const auto& thread : threads_) thread->start();
}

void WorkerThreads::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  for (const auto& thread : threads_) thread->stop();
}

// Wakes one idle thread. A thread that is not idle looks for a job before it sleeps.
void WorkerThreads::push(node::Job job) {
  std::unique_lock lock(mutex_);
  jobs_.push_back(std::move(job));
  if (idle_.empty()) return;
  StageThread& thread = *idle_.back();
  idle_.pop_back();
  lock.unlock();
  thread.wakeup().notify();
}

std::optional<node::Job> WorkerThreads::take(StageThread& thread) {
  const std::lock_guard lock(mutex_);
  std::erase(idle_, &thread);
  if (stopping_ || jobs_.empty()) {
    idle_.push_back(&thread);
    return std::nullopt;
  }
  node::Job job = std::move(jobs_.front());
  jobs_.pop_front();
  return job;
}

std::int64_t WorkerThreads::work(StageThread& thread) {
  while (auto job = take(thread)) (*job)();
  return std::numeric_limits<std::int64_t>::max();
}

}  // namespace etcd::member
