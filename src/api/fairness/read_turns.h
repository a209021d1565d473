// ReadTurns: shares the read threads among the clients.
//
// Each client may give the threads one job. It may give them more only while that leaves a thread
// free for the next client.
// Owner: Lanes. Any thread. Invariant: the jobs of a client are taken in order.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <unordered_map>

#include "api/options.h"
#include "base/clock.h"
#include "base/unique_function.h"
#include "rpc/account.h"

namespace etcd::api {

class ReadTurns {
 public:
  // `threads` and `clock` must outlive it, and it must outlive the jobs that `threads` still runs.
  ReadTurns(const RunElsewhere& threads, std::size_t thread_count, base::Clock& clock)
      : threads_(threads), thread_count_(thread_count), clock_(clock) {}

  // `threads` must not be empty. The job's wait and its duration are added to `account`.
  void run(std::shared_ptr<rpc::Account> account, base::UniqueFunction<void()> job);

 private:
  struct Job {
    std::shared_ptr<rpc::Account> account;
    base::UniqueFunction<void()> run;
    std::chrono::nanoseconds since;
  };

  struct Client {
    std::size_t submitted = 0;
    std::list<Job> waiting;
  };

  bool has_spare_thread() const { return submitted_ + 1 < thread_count_; }
  Client* neediest_client();
  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(clock_.monotonic_ns()); }
  void submit(Job job);
  void submit_next(std::uint64_t client);

  const RunElsewhere& threads_;
  const std::size_t thread_count_;
  base::Clock& clock_;
  std::mutex mutex_;
  // A client has an entry while the threads have a job of it. The key is its rpc::Client::id.
  std::unordered_map<std::uint64_t, Client> clients_;
  std::size_t submitted_ = 0;
};

}  // namespace etcd::api
