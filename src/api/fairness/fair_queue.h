// FairQueue: one queue for each key. The keys take turns, and the items of a key stay in order.
//
// Owner: one thread. A key takes memory only while it has items.
#pragma once

#include <iterator>
#include <list>
#include <optional>
#include <unordered_map>
#include <utility>

namespace etcd::api {

template <typename Key, typename Item>
class FairQueue {
 public:
  bool empty() const { return order_.empty(); }

  void push(const Key& key, Item item) {
    const auto [found, is_new] = places_.try_emplace(key);
    if (is_new) found->second = order_.insert(order_.end(), Queue{key, {}});
    found->second->items.push_back(std::move(item));
  }

  // Takes the first item of the first key for which `accepts(item)` is true. That key's next turn
  // comes after all others.
  template <typename Accepts>
  std::optional<Item> pop_if(Accepts accepts) {
    for (auto queue = order_.begin(); queue != order_.end(); ++queue) {
      if (!accepts(std::as_const(queue->items.front()))) continue;
      std::optional<Item> item = std::move(queue->items.front());
      queue->items.pop_front();
      if (queue->items.empty()) {
        erase(queue);
      } else {
        order_.splice(order_.end(), order_, queue);
      }
      return item;
    }
    return std::nullopt;
  }
  std::optional<Item> pop() {
    return pop_if([](const Item&) { return true; });
  }

  // Takes items from the front of each key's queue for as long as `matches(item)` is true.
  template <typename Matches>
  std::list<Item> take_while(Matches matches) {
    std::list<Item> taken;
    for (auto queue = order_.begin(); queue != order_.end();) {
      std::list<Item>& items = queue->items;
      while (!items.empty() && matches(std::as_const(items.front()))) {
        taken.splice(taken.end(), items, items.begin());
      }
      queue = items.empty() ? erase(queue) : std::next(queue);
    }
    return taken;
  }

 private:
  struct Queue {
    Key key;
    std::list<Item> items;  // never empty
  };
  using Place = typename std::list<Queue>::iterator;

  Place erase(Place queue) {
    places_.erase(queue->key);
    return order_.erase(queue);
  }

  std::list<Queue> order_;
  std::unordered_map<Key, Place> places_;
};

}  // namespace etcd::api
