#include "member/worker_threads.h"

#include <limits>
#include <utility>

namespace etcd::member {

WorkerThreads::WorkerThreads(const std::string& name, unsigned cores, base::Clock& clock,
                             Share share) {
  for (std::size_t i = 0; i < computing_thread_count(cores); ++i) {
    threads_.push_back(std::make_unique<StageThread>(name + "-" + std::to_string(i), clock, share));
    threads_.back()->add([this](std::int64_t) { return work(); });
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

// Who is awake already takes it, or finds that it is gone.
void WorkerThreads::push(node::Job job) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  for (const auto& thread : threads_) thread->wakeup().notify();
}

std::optional<node::Job> WorkerThreads::take() {
  const std::lock_guard lock(mutex_);
  if (stopping_ || jobs_.empty()) return std::nullopt;
  node::Job job = std::move(jobs_.front());
  jobs_.pop_front();
  return job;
}

std::int64_t WorkerThreads::work() {
  while (auto job = take()) (*job)();
  return std::numeric_limits<std::int64_t>::max();
}

}  // namespace etcd::member
