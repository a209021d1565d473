#include "client/threaded/job_thread.h"

#include <pthread.h>

#include <utility>

namespace etcd::client::detail {

std::shared_ptr<JobThread> JobThread::start(const char* name) {
  auto jobs = std::make_shared<JobThread>();
  const std::lock_guard lock(jobs->mutex_);
  jobs->thread_ = std::thread([jobs, name] {
    ::pthread_setname_np(::pthread_self(), name);
    jobs->run();
  });
  jobs->id_ = jobs->thread_.get_id();
  return jobs;
}

bool JobThread::try_post(Job& job) {
  {
    const std::lock_guard lock(mutex_);
    if (id_ == std::thread::id()) return false;
    jobs_.push_back(std::move(job));
  }
  has_work_.notify_one();
  return true;
}

void JobThread::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  has_work_.notify_one();
  if (runs_here()) return thread_.detach();
  thread_.join();
}

bool JobThread::runs_here() const {
  const std::lock_guard lock(mutex_);
  return id_ == std::this_thread::get_id();
}

void JobThread::run() {
  std::vector<Job> batch;
  for (;;) {
    {
      std::unique_lock lock(mutex_);
      has_work_.wait(lock, [this] { return is_stopping_ || !jobs_.empty(); });
      if (jobs_.empty()) {
        id_ = {};
        return;
      }
      batch.swap(jobs_);
    }
    // A job may own a lock that the next one waits for, so each is destroyed at once.
    for (Job& job : batch) std::exchange(job, {})();
    batch.clear();
  }
}

}  // namespace etcd::client::detail
