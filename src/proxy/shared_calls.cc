#include "proxy/shared_calls.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

void SharedCalls::add(const Key& key, Start start, Waiter waiter) {
  const auto [queue, is_new] = queues_.try_emplace(key);
  const Id id = waiter.id;
  queue_of_waiter_.emplace(id, queue);
  queue->second.start = std::move(start);
  queue->second.waiting.emplace(id, std::move(waiter));
  if (is_new) start_next(queue);
}

void SharedCalls::remove(Id waiter) {
  const auto found = queue_of_waiter_.extract(waiter);
  if (!found) return;
  const Queues::iterator queue = found.mapped();
  queue->second.waiting.erase(waiter);
  queue->second.in_flight.erase(waiter);
  if (!queue->second.in_flight.empty()) return;
  cancel_(queue->second.call);
  start_next(queue);
}

void SharedCalls::start_next(Queues::iterator queue) {
  Queue& next = queue->second;
  if (next.waiting.empty()) {
    queues_.erase(queue);
    return;
  }
  next.in_flight = std::exchange(next.waiting, {});
  next.call = next.in_flight.begin()->first;
  std::optional<Time> deadline;
  for (const auto& [id, waiter] : next.in_flight) deadline = std::max(deadline, waiter.deadline);
  const Start start = std::move(next.start);
  start(next.call, deadline,
        [this, queue](const Upstream::Answer& answer) { on_answer(queue, answer); });
}

// The callbacks run last, because they may add and remove requests.
void SharedCalls::on_answer(Queues::iterator queue, const Upstream::Answer& answer) {
  Waiters answered = std::exchange(queue->second.in_flight, {});
  for (const auto& [id, waiter] : answered) queue_of_waiter_.erase(id);
  start_next(queue);
  for (auto& [id, waiter] : answered) waiter.on_answer(answer);
}

}  // namespace etcd::proxy
