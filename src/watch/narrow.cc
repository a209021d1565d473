// The part of the hub that catches narrow watchers up from the index.
#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <span>
#include <vector>

#include "watch/hub.h"
#include "watch/stream.h"

namespace etcd::watch {

namespace {

constexpr std::uint64_t kTurnCost = 8;  // A turn takes as long as reading so many changes.

}  // namespace

// Finds a place for a watcher that is behind and in no list. A new watch gets its first turn
// without a pause, since most watches need no second turn. A watcher near the end rather scans than
// waits for the pages of others.
void Hub::admit(Watcher& watcher, const mvcc::ReadView& view, Arrival arrival) {
  const bool near = is_near(watcher.next);
  if (watcher.is_wide || (near && prompt_.loading != nullptr) ||
      !searches_.is_worthwhile(view, watcher.next))
    return enroll(watcher);
  (arrival == Arrival::kNew || near ? prompt_ : paced_).members.add(watcher);
}

bool Hub::is_narrow(const Watcher& watcher) const {
  return watcher.list == &prompt_.members || watcher.list == &paced_.members;
}

void Hub::forget_narrow(const Watcher& watcher) {
  searches_.forget(watcher);
  for (NarrowQueue* queue : {&prompt_, &paced_}) {
    if (queue->loading == &watcher) queue->loading = nullptr;
  }
}

// Returns true if there is more to do right away.
bool Hub::catch_up_narrow(const mvcc::ReadView& view, History history) {
  if (history != History::kWaits) take_turns(paced_, view, history);
  take_turns(prompt_, view, history);
  return prompt_.has_work() || (history == History::kFast && paced_.has_work());
}

// The turns of one step together do about the work of one slice.
void Hub::take_turns(NarrowQueue& queue, const mvcc::ReadView& view, History history) {
  const bool is_gentle = &queue == &paced_ && history == History::kGentle;
  const SliceLimits& limits = is_gentle ? limits_.gentle_slice : limits_.slice;
  const auto cost = [&] {
    return narrow_turns_ * kTurnCost + searches_.cost() + slice_.changes_read();
  };
  const std::uint64_t max_cost = cost() + limits.changes;
  const std::uint64_t max_bytes = slice_.bytes_read() + limits.bytes;
  while (queue.has_work() && cost() < max_cost && slice_.bytes_read() < max_bytes) {
    Watcher& watcher = queue.next();
    ++narrow_turns_;
    take_turn(watcher, queue, view, history);
  }
}

void Hub::take_turn(Watcher& watcher, NarrowQueue& queue, const mvcc::ReadView& view,
                    History history) {
  const Revision from = watcher.next;
  if (from < view.compact_revision()) return end(watcher, view.compact_revision());
  if (from >= next_) return sync(watcher);
  const Searches::Answer answer = searches_.find(watcher, view, next_.prev());
  if (answer.outcome == Searches::Outcome::kUnfinished) return continue_at(watcher, from);
  if (answer.outcome == Searches::Outcome::kScanAll) return widen(*watcher.range, from);
  if (!answer.changes.empty() && !watcher.stream->is_ready()) {
    refused_.push_back(&watcher);
    return park_refused(answer.changes.front().revision.main);
  }
  const bool is_gentle = history != History::kFast && !is_near(from);
  const std::optional<Revision> unread = read_slice(
      watcher, answer, queue.pages, view, is_gentle ? limits_.gentle_slice : limits_.slice);
  if (unread) return deliver_slice(audience_of(watcher, answer.outcome), from, *unread);
  queue.loading = &watcher;
}

// The watcher has all events below that revision.
void Hub::continue_at(Watcher& watcher, Revision unread) {
  // A synced watcher's `next` says what its client knows, and so must not pass the last event.
  if (unread == next_) return sync(watcher);
  watcher.next = unread;
  if (is_near(unread) || watcher.list == &paced_.members) return;
  prompt_.members.remove(watcher);
  paced_.members.add(watcher);
}

// The range's narrow watchers near that revision share a scan. The oldest watcher begins the walk.
void Hub::widen(const WatchedRange& range, Revision from) {
  std::vector<Watcher*> wide;
  for (Watcher* watcher : range.behind.items()) {
    if (is_narrow(*watcher) && std::abs(watcher->next.value - from.value) <= limits_.near)
      wide.push_back(watcher);
  }
  std::ranges::stable_sort(wide, {}, &Watcher::next);
  for (Watcher* watcher : wide) {
    forget_narrow(*watcher);
    watcher->list->remove(*watcher);
    watcher->is_wide = true;
    enroll(*watcher);
  }
}

// Returns the first revision that the slice does not have, or nothing if pages are being loaded.
std::optional<Revision> Hub::read_slice(const Watcher& watcher, const Searches::Answer& answer,
                                        PageWait& pages, const mvcc::ReadView& view,
                                        const SliceLimits& limits) {
  const Revision from = watcher.next;
  if (answer.outcome == Searches::Outcome::kScanOneRevision) {
    const PageWait::Read read{view, from, from, ranges_, Audience::kBehind, limits.changes};
    if (pages.last_readable(read, host_) < from) return std::nullopt;
    return slice_.read(view, from, from, ranges_, Audience::kBehind, limits);
  }
  const std::span<const mvcc::IndexedChange> readable =
      pages.readable(view, answer.changes, watcher, host_);
  const std::span<const mvcc::IndexedChange> unread =
      answer.changes.subspan(slice_.read(view, readable, watcher, limits));
  if (unread.empty()) return answer.to.next();
  return readable.empty() ? std::nullopt : std::optional(unread.front().revision.main);
}

// Returns the narrow watchers that the watcher's slice serves, including that watcher. A scanned
// revision serves all ranges. Changes from the index serve the watcher's neighbours in its range.
std::vector<Watcher*> Hub::audience_of(const Watcher& watcher, Searches::Outcome outcome) const {
  const bool is_scanned = outcome == Searches::Outcome::kScanOneRevision;
  std::span<Watcher* const> candidates = watcher.list->items();
  if (!is_scanned) {
    const std::size_t first = watcher.place_in_range / limits_.walk_members * limits_.walk_members;
    candidates = std::span(watcher.range->behind.items()).subspan(first);
    candidates = candidates.first(std::min(candidates.size(), limits_.walk_members));
  }
  std::vector<Watcher*> audience;
  std::ranges::copy_if(candidates, std::back_inserter(audience), [&](const Watcher* other) {
    return other->list == watcher.list && other->next == watcher.next &&
           (is_scanned || other->wants_prev_kv() == watcher.wants_prev_kv());
  });
  return audience;
}

void Hub::deliver_slice(const std::vector<Watcher*>& audience, Revision from, Revision unread) {
  const Revision told = unread.prev();
  const std::optional<Error>& error = slice_.unreadable();
  if (error) host_.report_damage(*error);
  for (Watcher* watcher : audience) {
    if (error) damaged_.emplace_back(watcher, *error);
    if (watcher->range->first_match != 0) deliver(*watcher, *watcher->range, &told);
  }
  slice_.clear();
  end_damaged(from, nullptr);
  park_refused(from);
  narrow_turns_ += audience.size() - 1;
  for (Watcher* watcher : audience) {
    if (is_narrow(*watcher)) continue_at(*watcher, unread);
  }
}

}  // namespace etcd::watch
