// ClientSlots: limits how many jobs of each client are under way. The others wait, in order.
//
// Owner: a Lane, on its loop. A client is its rpc::Client::id, or the number of a connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <unordered_map>
#include <utility>

#include "base/unique_function.h"
#include "rpc/wait.h"

namespace etcd::api {

class ClientSlots {
 public:
  // The job must call give_back() when it ends, which may be within this call.
  using Start = base::UniqueFunction<void()>;

  explicit ClientSlots(std::size_t slots) : slots_(slots) {}

  // Calls `start` now, or when one of the client's slots is free.
  void take(std::uint64_t client, Start start) {
    clients_[client].waiting.push_back(std::move(start));
    start_waiting(client);
  }
  // The same for a task on `loop`.
  rpc::Wait<> take(rpc::Loop& loop, std::uint64_t client) {
    return {loop, [&](rpc::Resume<void> resume) { take(client, std::move(resume)); }};
  }
  void give_back(std::uint64_t client) {
    --clients_.at(client).running;
    start_waiting(client);
  }

 private:
  struct Jobs {
    std::size_t running = 0;
    bool is_starting = false;
    std::list<Start> waiting;
  };

  void start_waiting(std::uint64_t client) {
    Jobs& jobs = clients_.at(client);
    if (std::exchange(jobs.is_starting, true)) return;
    while (jobs.running < slots_ && !jobs.waiting.empty()) {
      Start start = std::move(jobs.waiting.front());
      jobs.waiting.pop_front();
      ++jobs.running;
      start();
    }
    jobs.is_starting = false;
    if (jobs.running == 0) clients_.erase(client);
  }

  const std::size_t slots_;
  std::unordered_map<std::uint64_t, Jobs> clients_;
};

}  // namespace etcd::api
