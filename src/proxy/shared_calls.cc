#include "proxy/shared_calls.h"

#include <utility>

namespace etcd::proxy {

void SharedCalls::add(const Key& key, Start start, Upstream::OnAnswer on_answer) {
  const auto [queue, is_new] = queues_.try_emplace(key);
  queue->second.start = std::move(start);
  queue->second.waiting.push_back(std::move(on_answer));
  if (is_new) start_next(queue);
}

void SharedCalls::start_next(Queues::iterator queue) {
  queue->second.in_flight = std::exchange(queue->second.waiting, {});
  const Start start = std::move(queue->second.start);
  start([this, queue](const Upstream::Answer& answer) { on_answer(queue, answer); });
}

// The callbacks run last, because they may add requests.
void SharedCalls::on_answer(Queues::iterator queue, const Upstream::Answer& answer) {
  std::vector<Upstream::OnAnswer> answered = std::move(queue->second.in_flight);
  if (queue->second.waiting.empty()) {
    queues_.erase(queue);
  } else {
    start_next(queue);
  }
  for (Upstream::OnAnswer& callback : answered) callback(answer);
}

}  // namespace etcd::proxy
