// The part of the hub that tells wide watchers what they missed.
#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "watch/hub.h"
#include "watch/stream.h"

namespace etcd::watch {

// The walk that has the least way to go until it meets a watcher there; null if all are past it.
Walk* Hub::walk_for(Revision next) {
  Walk* nearest = nullptr;
  for (const auto& walk : walks_) {
    if (walk->next > next) continue;
    const bool is_nearer = nearest == nullptr || walk->next > nearest->next || (walk->next == nearest->next && walk->members.size() < nearest->members.size());
    if (is_nearer) nearest = walk.get();
  }
  return nearest;
}

// Finds a walk for a watcher that is behind and in no list. Who is near the end joins nobody who has a long way to go, if
// there is a choice.
void Hub::enroll(Watcher& watcher) {
  Walk* const nearest = walk_for(watcher.next);
  const bool near = is_near(watcher.next);
  const std::int64_t join_distance = near ? std::min(limits_.join_distance, limits_.near) : limits_.join_distance;
  const bool has_room = nearest != nullptr && (nearest->members.size() < limits_.walk_members || walks_.size() >= limits_.walks / 2);
  if (has_room && watcher.next.value - nearest->next.value <= join_distance) return join(*nearest, watcher);
  if (walks_.size() < (near ? 2 : 1) * limits_.walks) return join(begin_walk(watcher.next), watcher);
  if (nearest != nullptr) return join(*nearest, watcher);
  waiting_.add(watcher);
  waiting_from_ = std::min(waiting_from_, watcher.next);
}

Walk& Hub::begin_walk(Revision next) {
  walks_.push_back(std::make_unique<Walk>());
  walks_.back()->next = next;
  return *walks_.back();
}

void Hub::join(Walk& walk, Watcher& watcher) {
  walk.members.add(watcher);
  watcher.walk = &walk;
}

// One slice of one walk.
bool Hub::catch_up(const mvcc::ReadView& view, History history) {
  end_compacted(view.compact_revision());
  drop_empty_walks();
  begin_waiting_walks();
  Walk* const walk = next_walk(history);
  if (walk == nullptr) return false;
  const bool is_gentle = history == History::kGentle && !is_near(walk->next);
  if (walk->next < next_) advance(*walk, view, is_gentle ? limits_.gentle_slice : limits_.slice);
  if (walk->next == next_) sync_some(*walk);
  drop_empty_walks();
  if (history == History::kFast && has_place_for_waiting()) return true;
  const History next = history == History::kFast ? history : History::kWaits;
  return std::ranges::any_of(walks_, [&](const auto& left) { return may_advance(*left, next); });
}

bool Hub::may_advance(const Walk& walk, History history) const {
  return !walk.pages.is_waiting() && (history != History::kWaits || is_near(walk.next));
}

// In turn, of those that may go on; null if there is none.
Walk* Hub::next_walk(History history) {
  for (std::size_t i = walks_.size(); i > 0; --i) {
    Walk& walk = *walks_[turn_++ % walks_.size()];
    if (may_advance(walk, history)) return &walk;
  }
  return nullptr;
}

bool Hub::has_history() const {
  if (paced_.has_work()) return true;
  return has_place_for_waiting() || std::ranges::any_of(walks_, [&](const auto& walk) {
           return !walk->pages.is_waiting() && (!waiting_.empty() || !is_near(walk->next));
         });
}

void Hub::drop_empty_walks() {
  std::erase_if(walks_, [](const std::unique_ptr<Walk>& walk) { return walk->members.empty(); });
}

void Hub::begin_waiting_walks() {
  while (has_place_for_waiting()) {
    const std::vector<Watcher*> waiting = waiting_.items();
    const auto first = std::ranges::min_element(waiting, {}, [](const Watcher* watcher) { return watcher->next; });
    waiting_.remove(**first);
    join(begin_walk((*first)->next), **first);
    for (Watcher* watcher : waiting) {
      if (watcher->list != &waiting_) continue;
      waiting_.remove(*watcher);
      enroll(*watcher);
    }
  }
}

// Those whose history is gone are told so at once: it does not matter how far others have come.
void Hub::end_compacted(Revision compacted) {
  for (const auto& walk : walks_) {
    if (walk->next >= compacted) continue;
    if (!PLANTED(watchers_miss_what_is_compacted)) end_below(compacted, walk->members);
    walk->next = compacted;
  }
  if (waiting_from_ >= compacted) return;
  end_below(compacted, waiting_);
  waiting_from_ = compacted;
}

void Hub::end_below(Revision compacted, const WatcherList& watchers) {
  std::vector<Watcher*> ended;
  for (Watcher* watcher : watchers.items()) {
    if (watcher->next < compacted) ended.push_back(watcher);
  }
  for (Watcher* watcher : ended) end(*watcher, compacted);
}

void Hub::advance(Walk& walk, const mvcc::ReadView& view, const SliceLimits& limits) {
  const Revision last = walk.pages.last_readable(
      {view, walk.next, next_.prev(), ranges_, Audience::kBehind, limits.changes}, host_);
  if (last < walk.next) return;
  const Revision from = std::exchange(
      walk.next, slice_.read(view, walk.next, last, ranges_, Audience::kBehind, limits));
  // Some clients begin anew behind the revision of the last header, so it must not be ahead of
  // events that are still to come.
  const Revision told = walk.next.prev();
  for (WatchedRange* range : slice_.matched()) {
    for (Watcher* watcher : range->behind.items()) {
      if (watcher->walk == &walk) deliver(*watcher, *range, &told);
    }
  }
  end_damaged(from, &walk);
  slice_.clear();
  park_refused(from);
}

// Its members have been told all that the synced ones have.
void Hub::sync_some(Walk& walk) {
  for (std::size_t moves = limits_.moves; moves > 0 && !walk.members.empty(); --moves) {
    sync(walk.members.back());
  }
}

void Hub::sync(Watcher& watcher) {
  forget_narrow(watcher);
  watcher.list->remove(watcher);
  watcher.walk = nullptr;
  watcher.is_wide = false;
  watcher.range->behind.remove(watcher);
  watcher.range->synced.add(watcher);
  ++synced_;
  --behind_;
  --watcher.stream->behind_;
  metrics_.slow_watchers.add(-1);
}

}  // namespace etcd::watch
