#include "api/fairness/read_turns.h"

#include <utility>

namespace etcd::api {

void ReadTurns::run(std::shared_ptr<rpc::Account> account, base::UniqueFunction<void()> job) {
  Job added{std::move(account), std::move(job), now()};
  {
    const std::lock_guard lock(mutex_);
    Client& client = clients_[added.account->client.id];
    if (client.submitted > 0 && !has_spare_thread())
      return client.waiting.push_back(std::move(added));
    ++client.submitted;
    ++submitted_;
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

// Returns the waiting client that has the fewest threads, or null.
ReadTurns::Client* ReadTurns::neediest_client() {
  Client* neediest = nullptr;
  for (auto& [id, client] : clients_) {
    if (client.waiting.empty()) continue;
    if (neediest == nullptr || client.submitted < neediest->submitted) neediest = &client;
  }
  return neediest;
}

// A job of `client` has ended.
void ReadTurns::submit_next(std::uint64_t client) {
  std::unique_lock lock(mutex_);
  Client& served = clients_.at(client);
  --served.submitted;
  --submitted_;
  Client* chosen = has_spare_thread() ? neediest_client() : nullptr;
  if (served.submitted == 0 && !served.waiting.empty()) chosen = &served;
  if (served.submitted == 0 && served.waiting.empty()) clients_.erase(client);
  if (chosen == nullptr) return;
  Job next = std::move(chosen->waiting.front());
  chosen->waiting.pop_front();
  ++chosen->submitted;
  ++submitted_;
  lock.unlock();
  submit(std::move(next));
}

}  // namespace etcd::api
