// SharedCalls: makes one call to the cluster for equal requests that arrive at the same time.
//
// A read must show all writes that finished before it was requested, and a lease must be renewed
// after the request. So a request never joins a call in flight. It waits for the next call, which
// it shares with all equal requests that have arrived by then.
//
// Owner: a service of the proxy, on its loop.
#pragma once

#include <compare>
#include <functional>
#include <map>
#include <string>
#include <vector>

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
  using Start = std::function<void(Upstream::OnAnswer)>;

  // `start` makes the call, either at once or after the call in flight. Only the `start` of the
  // latest request is used. `on_answer` is called once.
  void add(const Key& key, Start start, Upstream::OnAnswer on_answer);

 private:
  struct Queue {
    Start start;
    std::vector<Upstream::OnAnswer> in_flight;
    std::vector<Upstream::OnAnswer> waiting;
  };
  using Queues = std::map<Key, Queue>;

  void start_next(Queues::iterator queue);
  void on_answer(Queues::iterator queue, const Upstream::Answer& answer);

  Queues queues_;
};

}  // namespace etcd::proxy
