// ColdReads: the calls of one loop that wait for records which are not in memory.
//
// The loop requests their pages and serves other calls meanwhile. A request is only a hint, and the
// system does not say when a page has arrived. So another thread reads some of the pages, for each
// call in turn, and then reports back. The waiting calls share a fixed number of reads in flight: a
// request blocks if the device's queue is full.
//
// Owner: a Lane, on its loop.
#pragma once

#include <cstddef>
#include <list>

#include "api/fairness/client_slots.h"
#include "api/options.h"
#include "base/unique_function.h"
#include "mvcc/cache_misses.h"
#include "mvcc/record_loader.h"
#include "node/node.h"
#include "rpc/call.h"
#include "rpc/loop.h"

namespace etcd::api {

class ColdReads {
 public:
  static constexpr std::size_t kMaxReadsInFlight = 32;

  // `loop` and `node` must outlive it, and it must outlive what `page_thread` runs.
  ColdReads(rpc::Loop& loop, node::Node& node, RunElsewhere page_thread)
      : loop_(loop), node_(node), page_thread_(std::move(page_thread)) {}

  // False if the db seems to be in memory.
  bool are_likely();
  // Runs `then` in the client's turn when the records are in memory, or when the call is canceled.
  void wait(const rpc::Origin& origin, mvcc::RecordLoader records,
            base::UniqueFunction<void()> then);
  // Runs `pages` on the other thread, with the newest view, and then `then` on the loop.
  void load(mvcc::PageLoad pages, rpc::Loop::Task then);

 private:
  struct Waiter {
    rpc::Origin origin;
    mvcc::RecordLoader records;
    base::UniqueFunction<void()> then;
  };

  std::size_t reads_of_each() const;
  void start(Waiter waiter);
  void load_for_first_waiter();
  void release_waiters();

  rpc::Loop& loop_;
  node::Node& node_;
  const RunElsewhere page_thread_;
  const mvcc::CacheMisses* misses_ = nullptr;  // All views of the node share it.
  ClientSlots slots_{kMaxReadsInFlight / 2};
  std::list<Waiter> waiters_;  // Only the first kMaxReadsInFlight read.
  bool is_loading_ = false;    // For one of the waiters.
};

}  // namespace etcd::api
