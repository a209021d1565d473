#include "watch/hub.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/plant.h"
#include "watch/local_watch.h"
#include "watch/stream.h"

namespace etcd::watch {

Hub::Hub(Host& host, const HubMetrics& metrics, const HubLimits& limits)
    : host_(host), metrics_(metrics), limits_(limits) {}

Hub::~Hub() { CHECK(streams_ == 0, streams_); }

bool Hub::step(History history) {
  CHECK(!stepping_, "a sink called its hub");
  const std::uint64_t told_before = told_;
  bool more = false;
  {
    stepping_ = true;
    next_ = filter_.next();  // Before the view is taken, so that the view is not older.
    const mvcc::ReadViewRef view = host_.view();
    readmit(*view);
    more = tell_synced(*view);
    filter_.advance(next_);
    more |= catch_up_narrow(*view, history);
    more |= catch_up(*view, history);
    more |= !resumed_.empty();
    tell_progress(*view);
    stepping_ = false;
  }
  metrics_.events.add(static_cast<double>(told_ - told_before));
  if (has_history() != had_history_) {
    had_history_ = !had_history_;
    metrics_.totals->hubs_with_history += had_history_ ? 1 : -1;
  }
  run_callbacks();
  return more;
}

// ---- Watchers come and go

// Puts a new watcher where it belongs; returns the newest published revision.
Revision Hub::place(Watcher& watcher, const mvcc::KeyRange& range, Revision start) {
  watcher.range = &filter_.get(range);
  next_ = filter_.next();
  const mvcc::ReadViewRef view = host_.view();
  const Revision newest = view->revision();
  if (synced_ == 0) next_ = newest.next();
  filter_.advance(next_);
  watcher.next = start.value > 0 ? start : newest.next();
  ++watchers_;
  ++metrics_.totals->watchers;
  metrics_.watchers.add(1);
  if (watcher.next >= next_) {
    watcher.range->synced.add(watcher);
    ++synced_;
  } else {
    watcher.range->behind.add(watcher);
    ++behind_;
    ++watcher.stream->behind_;
    metrics_.slow_watchers.add(1);
    admit(watcher, *view, Arrival::kNew);
  }
  host_.wake();
  return newest;
}

void Hub::leave(Watcher& watcher) {
  if (!watcher.is_ended()) leave_range(watcher);
  --watchers_;
  --metrics_.totals->watchers;
  metrics_.watchers.add(-1);
}

void Hub::leave_range(Watcher& watcher) {
  WatchedRange& range = *std::exchange(watcher.range, nullptr);
  if (watcher.list == nullptr) {
    range.synced.remove(watcher);
    --synced_;
  } else {
    forget_narrow(watcher);
    range.behind.remove(watcher);
    watcher.list->remove(watcher);
    watcher.walk = nullptr;
    --behind_;
    --watcher.stream->behind_;
    metrics_.slow_watchers.add(-1);
  }
  filter_.release(range);
}

// The history that it needs is gone.
void Hub::end(Watcher& watcher, Revision compact_revision) {
  leave_range(watcher);
  Stream& stream = *watcher.stream;
  stream.ready_ = stream.sink_.on_compacted(watcher.id, compact_revision) && stream.ready_;
}

void Hub::resume(Stream& stream) {
  if (stream.is_resumed_ || stream.parked_.empty()) return;
  stream.is_resumed_ = true;
  resumed_.push_back(&stream);
  host_.wake();
}

void Hub::ask_progress(Stream& stream) {
  if (!std::exchange(stream.is_asking_, true)) asking_.push_back(&stream);
  host_.wake();
}

void Hub::forget(Stream& stream) {
  std::erase(resumed_, &stream);
  std::erase(asking_, &stream);
}

// Parked watchers of streams that take more again continue to catch up.
void Hub::readmit(const mvcc::ReadView& view) {
  std::size_t moves = limits_.moves;
  while (!resumed_.empty() && moves > 0) {
    Stream& stream = *resumed_.back();
    if (!stream.ready_ || stream.parked_.empty()) {
      stream.is_resumed_ = false;
      resumed_.pop_back();
      continue;
    }
    Watcher& watcher = stream.parked_.back();
    stream.parked_.remove(watcher);
    admit(watcher, view, Arrival::kResumed);
    --moves;
  }
}

// ---- Synced watchers

bool Hub::tell_synced(const mvcc::ReadView& view) {
  if (synced_ == 0) next_ = view.revision().next();
  if (next_ < view.complete_from()) end_missed(view);
  if (next_ > view.revision()) return false;
  const Revision last = synced_pages_.last_readable(
      {view, next_, view.revision(), ranges_, Audience::kSynced, limits_.slice.changes}, host_);
  if (last < next_) return false;
  const Revision from = std::exchange(
      next_, slice_.read(view, next_, last, ranges_, Audience::kSynced, limits_.slice));
  for (WatchedRange* range : slice_.matched()) {
    for (Watcher* watcher : range->synced.items()) deliver(*watcher, *range, nullptr);
  }
  end_damaged(from, nullptr);
  slice_.clear();
  park_refused(from);
  return next_ <= view.revision();
}

// This hub was so late that a compaction took away what it had not told yet. Those who may have missed something are
// told that it is compacted, as etcd tells its slow watchers.
void Hub::end_missed(const mvcc::ReadView& view) {
  std::vector<Watcher*> missed;
  ranges_.for_each([&](WatchedRange& range) {
    for (Watcher* watcher : range.synced.items()) {
      if (watcher->next < view.complete_from()) missed.push_back(watcher);
    }
  });
  for (Watcher* watcher : missed) end(*watcher, view.compact_revision());
  next_ = view.complete_from();
}

// `revision`: for the header; null for that of the last event.
void Hub::deliver(Watcher& watcher, const WatchedRange& range, const Revision* revision) {
  const Revision read_to = watcher.walk != nullptr ? watcher.walk->next : next_;
  if (watcher.next >= read_to) return;  // it starts in the future: it misses nothing, whether its sink takes more or not
  Stream& stream = *watcher.stream;
  if (!stream.ready_) return refused_.push_back(&watcher);
  if (const Error* damage = slice_.damage_for(range, watcher.flavor, watcher.next)) {
    return damaged_.push_back({&watcher, *damage});
  }
  const Payload& events = slice_.payload(range, watcher.flavor, watcher.next);
  if (events.empty()) return;
  told_ += events.count();
  told_bytes_ += events.bytes().size();
  watcher.progress_due = false;
  stream.ready_ = stream.sink_.on_events({.id = watcher.id,
                                          .revision = revision != nullptr ? *revision : events.last(),
                                          .fragment = watcher.fragment,
                                          .events = events});
  watcher.next = events.last().next();
}

// Those who were to be told of a slice that began at `from`, but whose sinks took no more.
void Hub::park_refused(Revision from) {
  for (Watcher* watcher : refused_) {
    watcher->next = std::max(watcher->next, from);
    fall_behind(*watcher);
    watcher->stream->parked_.add(*watcher);
  }
  refused_.clear();
}

// Ends the watchers that need a damaged part of the slice, which began at `from`. The slice was for
// the members of `walk`, or without one for the synced watchers.
void Hub::end_damaged(Revision from, const Walk* walk) {
  if (const std::optional<Error>& error = slice_.unreadable()) {
    host_.report_damage(*error);
    const auto add = [&](const std::vector<Watcher*>& watchers) {
      for (Watcher* watcher : watchers) {
        if (watcher->next <= from) damaged_.emplace_back(watcher, *error);
      }
    };
    if (walk != nullptr) add(walk->members.items());
    if (walk == nullptr) ranges_.for_each([&](WatchedRange& range) { add(range.synced.items()); });
  }
  if (damaged_.empty()) return;
  slice_.clear();  // It points to ranges, which go with their last watcher.
  for (const auto& [watcher, error] : std::exchange(damaged_, {})) {
    leave_range(*watcher);
    watcher->stream->sink_.on_damaged(watcher->id, error);
  }
}

// Out of the list of its walk, or out of the synced ones.
void Hub::fall_behind(Watcher& watcher) {
  if (watcher.list != nullptr) {
    watcher.list->remove(watcher);
    watcher.walk = nullptr;
    return;
  }
  watcher.range->synced.remove(watcher);
  watcher.range->behind.add(watcher);
  --synced_;
  ++behind_;
  ++watcher.stream->behind_;
  metrics_.slow_watchers.add(1);
}

// ---- Progress

void Hub::tell_progress(const mvcc::ReadView& view) {
  if (asking_.empty() || next_ <= view.revision()) return;
  std::erase_if(asking_, [&](Stream* stream) {
    if (!tell_progress(*stream, view.revision())) return false;
    stream->is_asking_ = false;
    return true;
  });
}

// False if an answer has to wait.
bool Hub::tell_progress(Stream& stream, Revision revision) {
  if (std::exchange(stream.ticked_, false)) tell_ticked(stream, revision);
  tell_awaited(stream, revision);
  return tell_progress_of_all(stream, revision) && stream.awaited_.empty();
}

// These notices do not wait: there will be a next tick.
void Hub::tell_ticked(Stream& stream, Revision revision) {
  for (auto& [id, watcher] : stream.watchers_) {
    const bool asked = std::exchange(watcher.progress_asked, false);
    if (!asked || !stream.ready_ || !watcher.takes_progress(revision)) continue;
    stream.ready_ = stream.sink_.on_progress(id, revision);
    watcher.next = revision.next();
  }
}

// Keeps those that are behind, or whose sink takes no more.
void Hub::tell_awaited(Stream& stream, Revision revision) {
  std::erase_if(stream.awaited_, [&](WatchId id) {
    const auto found = stream.watchers_.find(id);
    if (found == stream.watchers_.end() || !found->second.progress_awaited) return true;
    Watcher& watcher = found->second;
    const bool is_behind = !watcher.is_ended() && !watcher.is_synced();
    if ((is_behind && !PLANTED(awaited_progress_ahead_of_events)) || !stream.ready_) return false;
    watcher.progress_awaited = false;
    if (watcher.is_ended() || watcher.next > revision) return true;
    stream.ready_ = stream.sink_.on_progress(id, revision);
    watcher.next = revision.next();
    return true;
  });
}

// One notice for the whole stream, if that was asked for.
bool Hub::tell_progress_of_all(Stream& stream, Revision revision) {
  if (!stream.wants_progress_) return true;
  if ((stream.behind_ > 0 && !PLANTED(progress_ahead_of_events)) || !stream.ready_) return false;
  stream.wants_progress_ = false;
  bool any = false;
  for (const auto& [id, watcher] : stream.watchers_) {
    if (watcher.is_ended()) continue;
    if (!watcher.takes_progress(revision) && !PLANTED(progress_ahead_of_events)) return true;
    any = true;
  }
  if (any) stream.ready_ = stream.sink_.on_progress(kNoWatchId, revision);
  return true;
}

// ---- In-process watches

Result<std::unique_ptr<LocalWatch>> Hub::watch(const WatchRequest& request, LocalWatch::Callback callback) {
  std::unique_ptr<LocalWatch> watch(new LocalWatch(*this, std::move(callback)));
  TRY_ASSIGN(const Stream::Started started, watch->stream_.watch(kAutoWatchId, request));
  watch->revision_ = started.revision;
  return watch;
}

void Hub::run_callbacks() {
  for (std::size_t i = 0; i < to_call_.size(); ++i) {
    if (LocalWatch* const watch = std::exchange(to_call_[i], nullptr)) watch->call();
  }
  to_call_.clear();
}

}  // namespace etcd::watch
