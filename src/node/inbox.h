// How stages hand work to each other: an Inbox gathers items from any thread; the owner drains all of them at once. Stages that share a thread
// share its Wakeup, so that one wake-up carries everything that has gathered.
#pragma once

#include <cstdint>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include "node/wakeup.h"

namespace etcd::node {

// Not bounded by itself: what enters the node is bounded by the proposer's limits, and each stage produces at most in proportion to that.
template <typename Item>
class Inbox {
 public:
  // `wakeup` is the one of the thread that drains; it must outlive the inbox.
  explicit Inbox(Wakeup& wakeup) : wakeup_(wakeup) {}

  // Any thread.
  void push(Item item) {
    {
      std::lock_guard lock(mutex_);
      items_.push_back(std::move(item));
    }
    wakeup_.notify();
  }

  // The owner: replaces `out` by all items in order of arrival; false if there were none.
  bool drain(std::vector<Item>& out) {
    out.clear();
    std::lock_guard lock(mutex_);
    out.swap(items_);
    return !out.empty();
  }

 private:
  Wakeup& wakeup_;
  std::mutex mutex_;
  std::vector<Item> items_;
};

}  // namespace etcd::node
