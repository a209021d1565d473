// JobThread: a thread that runs jobs in the order in which they were posted. Any thread may use it.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "base/unique_function.h"

namespace etcd::client::detail {

class JobThread {
 public:
  using Job = base::UniqueFunction<void()>;

  // The thread shares the object until it exits. Call stop() once.
  static std::shared_ptr<JobThread> start(const char* name);

  // Returns false, and leaves `job` as it is, if the thread has exited.
  bool try_post(Job& job);
  // Lets the thread exit once it has no jobs. Waits for that, unless a job calls it.
  void stop();
  bool runs_here() const;

 private:
  void run();

  mutable std::mutex mutex_;
  std::condition_variable has_work_;
  std::vector<Job> jobs_;
  bool is_stopping_ = false;
  std::thread::id id_;  // It is reset when the thread exits.
  std::thread thread_;
};

}  // namespace etcd::client::detail
