// How the clients of a server share a base::MemoryBudget.
// ClientCharge: the bytes that one owner counts for a client.
// MemoryQueue: work that waits for memory.
//
// A client is greedy while it holds more than a sixteenth of a kind's limit on one loop. A greedy
// client gets no more once half the limit is used; the other half is kept for the rest. Free memory
// is checked before it is taken, so a request or an answer of any size gets its turn.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <tuple>

#include "base/memory_budget.h"
#include "base/unique_function.h"
#include "rpc/account.h"
#include "rpc/loop.h"

namespace etcd::rpc {

using base::MemoryKind;

// Several programs on one host are one client. So a connection that holds little itself may use
// three quarters of the limit, even if its client is greedy.
enum class ConnectionLoad : std::uint8_t { kHeavy, kLight };
inline constexpr std::size_t kMaxLightBytes = std::size_t{64} << 10;
inline ConnectionLoad load_of(std::size_t connection_bytes) {
  return connection_bytes <= kMaxLightBytes ? ConnectionLoad::kLight : ConnectionLoad::kHeavy;
}
// A request up to this size is small. Renewals, compactions and most reads are.
inline constexpr std::size_t kMaxSmallRequestBytes = std::size_t{8} << 10;
// A large request that takes longer to arrive loses its reservation.
inline constexpr std::chrono::nanoseconds kReservationTime = std::chrono::seconds(2);
// While answers are under pressure, no queue or batch grows beyond this and one message.
inline constexpr std::size_t kShortQueueBytes = std::size_t{16} << 10;

// Returns whether the client may take more memory of the kind. Any thread.
bool has_free_memory(const Account& account, MemoryKind kind,
                     ConnectionLoad load = ConnectionLoad::kHeavy);

// One owner at a time, on any thread.
class ClientCharge {
 public:
  explicit ClientCharge(MemoryKind kind) : kind_(kind) {}
  ~ClientCharge() { clear(); }
  ClientCharge(const ClientCharge&) = delete;
  ClientCharge& operator=(const ClientCharge&) = delete;

  void set(const std::shared_ptr<Account>& account, std::size_t bytes);
  // The same for memory that will be taken later. Call it once, and set() never.
  void promise(const std::shared_ptr<Account>& account, std::size_t bytes);
  // Like set(), for a sum that changes with each call. It is rounded down to 16 KiB, so that most
  // calls write to no counter that the threads share.
  void set_roughly(const std::shared_ptr<Account>& account, std::size_t bytes) {
    bytes &= ~((std::size_t{16} << 10) - 1);
    if (bytes != bytes_) set(account, bytes);
  }
  void clear() {
    if (bytes_ != 0) set(nullptr, 0);
  }
  std::size_t bytes() const { return bytes_; }
  MemoryKind kind() const { return kind_; }

 private:
  const MemoryKind kind_;
  bool is_promised_answer_ = false;
  std::size_t bytes_ = 0;
  std::shared_ptr<Account> account_;
};

// Owner: one loop, which must outlive it. Clients take turns; the tasks of each run in order.
class MemoryQueue {
 public:
  using Ticket = std::tuple<std::uint64_t, std::uint64_t>;  // The client's id, and a serial number.

  MemoryQueue(Loop& loop, MemoryKind kind) : loop_(loop), kind_(kind) {}
  ~MemoryQueue() { clear(); }
  MemoryQueue(const MemoryQueue&) = delete;
  MemoryQueue& operator=(const MemoryQueue&) = delete;

  MemoryKind kind() const { return kind_; }
  // True if there is no free memory for the client, or if earlier work of it waits.
  bool must_wait(const Account& account) const;
  // Runs `task` when there is free memory for the client, never within this call.
  Ticket wait(std::shared_ptr<Account> account, base::UniqueFunction<void()> task);
  // The ticket's task must not have run.
  void cancel(const Ticket& ticket);
  void clear();

 private:
  struct Waiter {
    std::shared_ptr<Account> account;
    base::UniqueFunction<void()> task;
  };
  using Waiters = std::map<Ticket, Waiter>;

  Waiters::iterator first_of_client_after(std::uint64_t client);
  Waiter take(Waiters::iterator waiter);
  void poll_later();
  void serve();

  Loop& loop_;
  const MemoryKind kind_;
  Waiters waiters_;
  std::uint64_t serial_ = 0;
  std::uint64_t last_served_ = 0;  // A client's id.
  Timer timer_{[this] { serve(); }};
};

}  // namespace etcd::rpc
