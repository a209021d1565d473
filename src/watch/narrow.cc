// The part of the hub that catches narrow watchers up from the index, each watcher by itself.
#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "watch/hub.h"
#include "watch/stream.h"

namespace etcd::watch {

namespace {

// These costs are in changes that a slice reads.
constexpr std::uint64_t kTurnCost = 8;
constexpr std::uint64_t kKeysOfOneChange = 8;

}  // namespace

// Finds a place for a watcher that is behind and in no list. A new watch gets its first turn
// without a pause, since most watches need no second turn.
void Hub::admit(Watcher& watcher, const mvcc::ReadView& view, Arrival arrival) {
  if (watcher.is_wide || !searches_.is_worthwhile(view, watcher.next)) return enroll(watcher);
  (arrival == Arrival::kNew || is_near(watcher.next) ? prompt_ : paced_).add(watcher);
}

// Returns true if there is more to do right away.
bool Hub::catch_up_narrow(const mvcc::ReadView& view, History history) {
  if (loading_ != nullptr && !narrow_pages_.is_waiting()) take_turn(*loading_, view, history);
  if (history != History::kWaits) take_turns(paced_, view, history);
  take_turns(prompt_, view, history);
  const bool may_continue = !prompt_.empty() || (history == History::kFast && !paced_.empty());
  return !narrow_pages_.is_waiting() && (may_continue || loading_ != nullptr);
}

// The turns of one step together do about the work of one slice.
void Hub::take_turns(const WatcherList& watchers, const mvcc::ReadView& view, History history) {
  const bool is_gentle = &watchers == &paced_ && history == History::kGentle;
  const SliceLimits& limits = is_gentle ? limits_.gentle_slice : limits_.slice;
  const auto cost = [&] {
    return narrow_turns_ * kTurnCost + searches_.work() / kKeysOfOneChange + slice_.changes_read();
  };
  const std::uint64_t max_cost = cost() + limits.changes;
  const std::uint64_t max_bytes = slice_.bytes_read() + limits.bytes;
  std::size_t& turn = &watchers == &paced_ ? paced_turn_ : prompt_turn_;
  while (!watchers.empty() && cost() < max_cost && slice_.bytes_read() < max_bytes) {
    if (loading_ != nullptr || narrow_pages_.is_waiting()) return;
    // The turns go backwards, so a watcher that leaves or arrives makes no other miss its turn.
    turn = (turn == 0 ? watchers.size() : std::min(turn, watchers.size())) - 1;
    take_turn(*watchers.items()[turn], view, history);
  }
}

void Hub::take_turn(Watcher& watcher, const mvcc::ReadView& view, History history) {
  ++narrow_turns_;
  if (std::exchange(loading_, nullptr) == nullptr) narrow_pages_ = {};
  if (watcher.next < view.compact_revision()) return end(watcher, view.compact_revision());
  if (watcher.next >= next_) return sync(watcher);
  const bool is_gentle = history != History::kFast && !is_near(watcher.next);
  if (!is_near(watcher.next) && watcher.list == &prompt_) {
    prompt_.remove(watcher);
    paced_.add(watcher);
  }
  const Searches::Answer answer = searches_.find(watcher, view, next_.prev());
  if (answer.outcome == Searches::Outcome::kUnfinished) return;
  if (answer.outcome == Searches::Outcome::kScanAll) return widen(*watcher.range, watcher.next);
  const std::optional<Revision> unread =
      read_slice(watcher, answer, view, is_gentle ? limits_.gentle_slice : limits_.slice);
  if (unread) return deliver_slice(watcher, *unread);
  loading_ = &watcher;
}

// The range's narrow watchers near that revision share a scan. The oldest watcher begins the walk.
void Hub::widen(const WatchedRange& range, Revision from) {
  std::vector<Watcher*> wide;
  for (Watcher* watcher : range.behind.items()) {
    const bool is_narrow = watcher->list == &prompt_ || watcher->list == &paced_;
    if (is_narrow && std::abs(watcher->next.value - from.value) <= limits_.near)
      wide.push_back(watcher);
  }
  std::ranges::stable_sort(wide, {}, &Watcher::next);
  for (Watcher* watcher : wide) {
    searches_.forget(*watcher);
    watcher->list->remove(*watcher);
    watcher->is_wide = true;
    enroll(*watcher);
  }
}

// Returns the first revision that the slice does not have, or nothing if pages are being loaded.
std::optional<Revision> Hub::read_slice(const Watcher& watcher, const Searches::Answer& answer,
                                        const mvcc::ReadView& view, const SliceLimits& limits) {
  const Revision from = watcher.next;
  if (answer.outcome == Searches::Outcome::kScanOneRevision) {
    const PageWait::Read read{view, from, from, ranges_, Audience::kBehind, limits.changes};
    if (narrow_pages_.last_readable(read, host_) < from) return std::nullopt;
    return slice_.read(view, from, from, ranges_, Audience::kBehind, limits);
  }
  const std::span<const mvcc::IndexedChange> readable =
      narrow_pages_.readable(view, answer.changes, watcher, host_);
  const std::span<const mvcc::IndexedChange> unread =
      answer.changes.subspan(slice_.read(view, readable, watcher, limits));
  if (unread.empty()) return answer.to.next();
  return readable.empty() ? std::nullopt : std::optional(unread.front().revision.main);
}

void Hub::deliver_slice(Watcher& watcher, Revision unread) {
  const Revision told = unread.prev();
  if (const std::optional<Error>& error = slice_.unreadable()) {
    host_.report_damage(*error);
    damaged_.emplace_back(&watcher, *error);
  } else if (watcher.range->first_match != 0) {
    deliver(watcher, *watcher.range, &told);
  }
  slice_.clear();
  if (!damaged_.empty()) return end_damaged(watcher.next, nullptr);
  if (!refused_.empty()) return park_refused(watcher.next);
  // A synced watcher's `next` says what its client knows, and so must not pass the last event.
  if (unread == next_) return sync(watcher);
  watcher.next = unread;
}

}  // namespace etcd::watch
