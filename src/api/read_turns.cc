#include "api/read_turns.h"

#include <utility>

namespace etcd::api {

void ReadTurns::run(std::shared_ptr<rpc::Account> account, base::UniqueFunction<void()> job) {
  Job added{std::move(account), std::move(job), now()};
  {
    const std::lock_guard lock(mutex_);
    const auto [queue, is_idle] = waiting_.try_emplace(added.account->client.id);
    if (!is_idle) return queue->second.push_back(std::move(added));
  }
  submit(std::move(added));
}

void ReadTurns::submit(Job job) {
  threads_([this, job = std::move(job)]() mutable {
    const std::chrono::nanoseconds began = now();
    job.account->add_waited(began - job.since);
    job.run();
    job.account->add_busy(now() - began);
    submit_next(job.account->client.id);
  });
}

void ReadTurns::submit_next(std::uint64_t client) {
  std::unique_lock lock(mutex_);
  const auto queue = waiting_.find(client);
  if (queue->second.empty()) {
    waiting_.erase(queue);
    return;
  }
  Job next = std::move(queue->second.front());
  queue->second.pop_front();
  lock.unlock();
  submit(std::move(next));
}

}  // namespace etcd::api
