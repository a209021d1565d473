// Waiters: the callers that wait for the outcomes of their proposals.
//
// Any thread. Each waiter is answered exactly once: by apply with the response, by a rejection or
// an expiry with the reason, or by stop() with kStopped. Invariant: a proposal whose id is not here
// has been answered, or comes from another member or an earlier run of this one.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

#include "node/node.h"

namespace etcd::node {

class Waiters {
 public:
  struct Waiter {
    std::uint64_t id = 0;
    std::int64_t deadline_ns = 0;
    ProposeCallback done;
    std::int64_t asked_ns = 0;  // when the proposal was made
    base::RequestProgress* progress = nullptr;
    Requester requester = Requester::kMember;
    const std::atomic<bool>* is_canceled = nullptr;
  };

  // Takes all of `waiters` and leaves the vector empty.
  void add(std::vector<Waiter>& waiters);
  // Removes the waiters of `ids`. `out` gets the callback of each id, or an empty one; the caller
  // must run them. `progress`, if given, gets the progress of each id, or null.
  void take(const std::vector<std::uint64_t>& ids, std::vector<ProposeCallback>& out,
            std::vector<base::RequestProgress*>* progress = nullptr);
  bool has(std::uint64_t id) const;
  // Returns nothing if the waiter has been answered, or its call was canceled.
  std::optional<Requester> requester_of(std::uint64_t id) const;
  // Fails every waiter whose deadline is not after `now_ns`; returns how many. `why` chooses the
  // error by the time at which the proposal was made.
  std::size_t expire(std::int64_t now_ns, const std::function<Error(std::int64_t asked_ns)>& why);
  // Fails every waiter, now and later, with kStopped.
  void stop();
  std::size_t size() const;

 private:
  mutable std::mutex mutex_;
  bool stopped_ = false;
  std::unordered_map<std::uint64_t, Waiter> waiting_;
};

}  // namespace etcd::node
