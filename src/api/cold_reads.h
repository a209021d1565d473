// ColdReads: the calls of one loop that wait for records which are not in memory.
//
// The loop requests their pages and serves other calls meanwhile. The system does not say when a
// page has arrived, so the loop asks each millisecond. The waiting calls share a fixed number of
// reads in flight: a request blocks if the device's queue is full.
//
// Owner: a Lane, on its loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>

#include "api/client_slots.h"
#include "base/unique_function.h"
#include "mvcc/record_loader.h"
#include "node/node.h"
#include "rpc/call.h"
#include "rpc/loop.h"

namespace etcd::api {

class ColdReads {
 public:
  static constexpr std::size_t kMaxReadsInFlight = 32;
  // If no record arrives for so long, the call continues, and meets the disk's fault itself.
  static constexpr std::chrono::seconds kMaxStall{1};

  // Both must outlive it.
  ColdReads(rpc::Loop& loop, node::Node& node) : loop_(loop), node_(node) {}

  // Call it in each pass of the loop. It looks at the process's page faults now and then.
  void observe() {
    if (now() >= next_look_) look_at_page_faults();
  }
  // False if the db seems to be in memory.
  bool are_likely() const { return are_likely_; }
  // Runs `then` in the client's turn when the records are in memory, or when the call is canceled.
  void wait(const rpc::Origin& origin, mvcc::RecordLoader records,
            base::UniqueFunction<void()> then);

 private:
  struct Waiter {
    rpc::Origin origin;
    mvcc::RecordLoader records;
    base::UniqueFunction<void()> then;
    std::chrono::nanoseconds gives_up_at = std::chrono::nanoseconds::max();
  };

  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(loop_.now_ns()); }
  void look_at_page_faults();
  void start(Waiter waiter);
  bool step(Waiter& waiter, const mvcc::ReadView& view) const;
  void poll();
  void poll_later();

  rpc::Loop& loop_;
  node::Node& node_;
  bool are_likely_ = false;
  std::chrono::nanoseconds next_look_ = std::chrono::nanoseconds::min();
  ClientSlots slots_{kMaxReadsInFlight / 2};
  std::list<Waiter> waiters_;  // Only the first kMaxReadsInFlight read.
  rpc::Timer timer_{[this] { poll(); }};
};

}  // namespace etcd::api
