// ReadTurns: gives the read threads one job of each client at a time.
//
// So a client with many connections occupies one thread, and the other stays free for the rest.
// Owner: Lanes. Any thread. Invariant: the jobs of a client run in order, one after the other.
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
  // Both must outlive it, and it must outlive the jobs that `threads` still runs.
  ReadTurns(const RunElsewhere& threads, base::Clock& clock) : threads_(threads), clock_(clock) {}

  // `threads` must not be empty. The job's wait and its duration are added to `account`.
  void run(std::shared_ptr<rpc::Account> account, base::UniqueFunction<void()> job);

 private:
  struct Job {
    std::shared_ptr<rpc::Account> account;
    base::UniqueFunction<void()> run;
    std::chrono::nanoseconds since;
  };

  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(clock_.monotonic_ns()); }
  void submit(Job job);
  void submit_next(std::uint64_t client);

  const RunElsewhere& threads_;
  base::Clock& clock_;
  std::mutex mutex_;
  // A client has an entry while the threads have a job of it. The key is its rpc::Client::id.
  std::unordered_map<std::uint64_t, std::list<Job>> waiting_;
};

}  // namespace etcd::api
