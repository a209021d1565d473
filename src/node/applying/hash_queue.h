// HashQueue: works on one hash after the other, each in slices, and lets the worker do its other
// jobs between two slices.
//
// Owner: the worker's thread; add() is for any thread.
// Invariant: hashes are computed in the order in which they were added.
#pragma once

#include <chrono>
#include <deque>
#include <utility>

#include "base/unique_function.h"
#include "node/worker.h"

namespace etcd::node {

class HashQueue {
 public:
  // Computes one slice; returns true when the hash is finished. The first slice takes the version
  // of the db that is hashed, so that hashes hold none while they wait.
  using Slice = base::UniqueFunction<bool()>;

  // `worker` must outlive the queue.
  explicit HashQueue(Worker& worker) : worker_(worker) {}

  // The hash pauses for `pause` between two slices.
  void add(Slice slice, std::chrono::nanoseconds pause = {}) {
    worker_.inbox().push([this, hash = Hash{std::move(slice), pause}]() mutable {
      hashes_.push_back(std::move(hash));
      if (hashes_.size() == 1) run_slice();
    });
  }

 private:
  struct Hash {
    Slice slice;
    std::chrono::nanoseconds pause;
  };

  void run_slice() {
    std::chrono::nanoseconds pause{};
    if (hashes_.front().slice()) {
      hashes_.pop_front();
    } else {
      pause = hashes_.front().pause;
    }
    if (!hashes_.empty()) worker_.schedule(worker_.now() + pause, [this] { run_slice(); });
  }

  Worker& worker_;
  std::deque<Hash> hashes_;
};

}  // namespace etcd::node
