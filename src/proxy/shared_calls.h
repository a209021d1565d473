// SharedCalls: makes one call to the cluster for equal requests that arrive at the same time.
//
// A read must show all writes that finished before it was requested, and a lease must be renewed
// after the request. So a request never joins a call in flight. It waits for the next call, which
// it shares with all equal requests that have arrived by then.
// A call is canceled when its last waiter is removed.
//
// Owner: a service of the proxy, on its loop.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "proxy/caller.h"
#include "proxy/upstream.h"

namespace etcd::proxy {

class SharedCalls {
 public:
  struct Key {
    std::string request;
    Caller caller = {};
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  using Id = Upstream::CallId;
  struct Waiter {
    Id id = 0;  // It comes from Upstream::new_id().
    std::optional<Time> deadline = {};
    Upstream::OnAnswer on_answer;
  };
  // A call has the id of one of its waiters, and the latest of their deadlines.
  using Start = std::function<void(Id call, std::optional<Time> deadline, Upstream::OnAnswer)>;
  using Cancel = std::function<void(Id call)>;

  explicit SharedCalls(Cancel cancel) : cancel_(std::move(cancel)) {}

  // `start` makes the call, either at once or after the call in flight. Only the `start` of the
  // latest request is used. The waiter is answered once, unless it is removed first.
  void add(const Key& key, Start start, Waiter waiter);
  // Does nothing if the waiter has been answered.
  void remove(Id waiter);

 private:
  using Waiters = std::map<Id, Waiter>;
  struct Queue {
    Start start;
    Id call = 0;
    Waiters in_flight;
    Waiters waiting;
  };
  using Queues = std::map<Key, Queue>;

  void start_next(Queues::iterator queue);
  void on_answer(Queues::iterator queue, const Upstream::Answer& answer);

  const Cancel cancel_;
  Queues queues_;
  std::map<Id, Queues::iterator> queue_of_waiter_;
};

}  // namespace etcd::proxy
