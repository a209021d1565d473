#include "mvcc/drop_list.h"

#include <algorithm>

namespace etcd::mvcc {

namespace {

// Whether `second` can be the db's next record after `first`. The list does not know whether the
// transaction of `first` has further changes.
bool may_follow(const ChangeId& first, const ChangeId& second) {
  const auto [main, sub] = first.revision;
  return second.revision == RevisionPair{main, sub + 1} ||
         second.revision == RevisionPair{main.next(), 0};
}

}  // namespace

void DropList::add(std::vector<ChangeId> changes) {
  size_ += changes.size();
  gathering_.insert(gathering_.end(), changes.begin(), changes.end());
  if (gathering_.size() >= kRunLength) seal();
}

// What was gathered becomes a run.
void DropList::seal() {
  if (gathering_.empty()) return;
  std::ranges::sort(gathering_);
  runs_.push_back({std::exchange(gathering_, {})});
  std::ranges::push_heap(runs_, later);
}

std::vector<ChangeId> DropList::take(const Portion& most) {
  seal();
  std::vector<ChangeId> lowest;
  lowest.reserve(std::min(most.changes, size_ - taken_));
  std::size_t places = 0;
  while (lowest.size() < most.changes && !runs_.empty()) {
    if (lowest.empty() || !may_follow(lowest.back(), runs_.front().head())) ++places;
    if (places > most.places) break;
    std::ranges::pop_heap(runs_, later);
    Run& run = runs_.back();
    lowest.push_back(run.changes[run.next++]);
    if (run.next == run.changes.size()) {
      runs_.pop_back();
    } else {
      std::ranges::push_heap(runs_, later);
    }
  }
  taken_ += lowest.size();
  return lowest;
}

}  // namespace etcd::mvcc
