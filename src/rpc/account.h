// Account: the work that one client has caused on one loop, and the memory that it holds there.
//
// Owner: the loop's Accounts, and each call of the client. Only the loop counts requests, errors
// and bytes. Any thread may add time, hold memory and read the counters.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "base/memory_budget.h"
#include "rpc/client.h"

namespace etcd::rpc {

class TurnQueue;

template <typename Number>
struct UsageIn {
  Number requests = 0;  // calls, and messages of streams
  Number errors = 0;
  Number bytes_received = 0;
  Number bytes_sent = 0;
  Number busy_ns = 0;    // on the loop and on the read threads
  Number waited_ns = 0;  // for turns; waits that overlap are each counted

  // Calls `change(field, other_field)` for each field.
  template <typename Other, typename Change>
  void combine(const UsageIn<Other>& other, Change change) {
    change(requests, other.requests);
    change(errors, other.errors);
    change(bytes_received, other.bytes_received);
    change(bytes_sent, other.bytes_sent);
    change(busy_ns, other.busy_ns);
    change(waited_ns, other.waited_ns);
  }
  UsageIn& operator+=(const UsageIn& other) {
    combine(other, [](Number& sum, Number more) { sum += more; });
    return *this;
  }
};
using Usage = UsageIn<std::int64_t>;
using UsageRate = UsageIn<double>;  // per second

// A client has a separate turn for each kind of work, so that no kind can starve another.
enum class Work : std::uint8_t { kRequests, kEvents, kOutput };
inline constexpr std::size_t kKindsOfWork = 3;

class Account {
 public:
  // `methods` is the size of the server's ServiceTable.
  Account(Client of, std::size_t methods,
          std::shared_ptr<base::MemoryBudget> budget = std::make_shared<base::MemoryBudget>())
      : client(std::move(of)), by_method_(methods), budget_(std::move(budget)) {}

  const Client client;

  // A `count` of -1 takes a request back, so that it can be counted for another client.
  void count_request(std::size_t method, std::size_t bytes, std::int64_t count = 1) {
    add(by_method_[method], count);
    add(counters_.requests, count);
    add(counters_.bytes_received, count * static_cast<std::int64_t>(bytes));
  }
  void count_sent(std::size_t bytes) {
    add(counters_.bytes_sent, static_cast<std::int64_t>(bytes));
  }
  void count_error() { add(counters_.errors, 1); }
  void add_busy(std::chrono::nanoseconds time) {
    counters_.busy_ns.fetch_add(time.count(), std::memory_order_relaxed);
  }
  void add_waited(std::chrono::nanoseconds time) {
    counters_.waited_ns.fetch_add(time.count(), std::memory_order_relaxed);
  }

  // See client_memory.h. `bytes` may be negative.
  void hold(base::MemoryKind kind, std::int64_t bytes) {
    held_[static_cast<std::size_t>(kind)].fetch_add(bytes, std::memory_order_relaxed);
    budget_->add(kind, bytes);
  }
  std::int64_t held(base::MemoryKind kind) const {
    return held_[static_cast<std::size_t>(kind)].load(std::memory_order_relaxed);
  }
  base::MemoryBudget& budget() const { return *budget_; }

  Usage usage() const {
    Usage usage;
    usage.combine(counters_, [](std::int64_t& copy, const Counter& counter) { copy = counter; });
    return usage;
  }
  // The index is Method::index.
  std::vector<std::int64_t> requests_by_method() const {
    return {by_method_.begin(), by_method_.end()};
  }

 private:
  friend class Turns;
  friend class TurnQueue;
  using Counter = std::atomic<std::int64_t>;

  // A counter with a single writer needs no locked instruction.
  static void add(Counter& counter, std::int64_t amount) {
    counter.store(counter.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }

  UsageIn<Counter> counters_;
  std::vector<Counter> by_method_;
  const std::shared_ptr<base::MemoryBudget> budget_;
  std::array<Counter, base::kMemoryKinds> held_ = {};

  // The remaining fields belong to Turns.
  std::uint64_t pass_ = 0;  // the pass to which used_ refers
  std::array<std::chrono::nanoseconds, kKindsOfWork> used_ = {};
  std::chrono::nanoseconds reserve_{0};  // See TurnQueue::charge().
  std::chrono::nanoseconds reserve_filled_ = -std::chrono::hours(1);
  std::list<TurnQueue*> waiting_;  // the client's connections that have tasks
  bool is_listed_ = false;         // in Turns::waiting_
};

}  // namespace etcd::rpc
