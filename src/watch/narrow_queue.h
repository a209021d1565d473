// NarrowQueue: narrow watchers that take turns, and wait together for one load of pages at a time.
//
// Owner: one hub.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "watch/page_wait.h"
#include "watch/watcher.h"

namespace etcd::watch {

struct NarrowQueue {
  WatcherList members;
  PageWait pages;
  Watcher* loading = nullptr;  // The load is for this watcher, which has the next turn.
  std::size_t turn = 0;

  bool has_work() const { return !members.empty() && !pages.is_waiting(); }

  // The turns go backwards, so a watcher that leaves or arrives makes no other miss its turn.
  Watcher& next() {
    if (loading != nullptr) return *std::exchange(loading, nullptr);
    pages = {};
    turn = (turn == 0 ? members.size() : std::min(turn, members.size())) - 1;
    return *members.items()[turn];
  }
};

}  // namespace etcd::watch
