#include "proxy/shared_watches.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

SharedWatches::SharedWatches(Open open, base::Metrics& metrics)
    : open_(std::move(open)),
      shared_watchers_(metrics.gauge("etcd_grpc_proxy_watchers_coalescing_total",
                                     "Total number of current watchers coalescing")),
      shared_events_(metrics.counter("etcd_grpc_proxy_events_coalescing_total",
                                     "Total number of events coalescing")) {}

void SharedWatches::add(const WatchKey& key, Watcher& watcher) {
  const auto source = std::make_shared<Source>(
      Source{.id = ++last_id_, .key = key, .next_revision = watcher.next_revision});
  sources_.emplace(source->id, source);
  source->watchers.insert(&watcher);
  watcher.source_ = source;
  ++watchers_;
  open(source);
}

void SharedWatches::remove(Watcher& watcher) {
  const SourcePtr source = std::exchange(watcher.source_, nullptr);
  if (!source) return;
  --watchers_;
  source->watchers.erase(&watcher);
  if (source->watchers.empty()) close(*source);
  update_gauge();
}

// Holding is better than removing, because the member checks the token again for a new source.
void SharedWatches::pause(Watcher& watcher) {
  const SourcePtr source = watcher.source_;
  if (!source || source->watchers.size() > 1) return remove(watcher);
  source->is_held = true;
  source->stream->hold_responses(true);
  stop_sharing(*source);
}

void SharedWatches::resume(const WatchKey& key, Watcher& watcher) {
  if (!watcher.source_) return add(key, watcher);
  watcher.source_->is_held = false;
  watcher.source_->stream->hold_responses(false);
}

// The answer to a request in flight may be older than this call, so it does not count.
void SharedWatches::request_progress(Watcher& watcher) {
  if (watcher.awaits_progress()) return;
  const bool is_in_flight = watcher.source_ && watcher.source_->is_progress_requested;
  watcher.awaited_answers_ = is_in_flight ? 2 : 1;
  if (watcher.source_ && !is_in_flight) send_progress_request(*watcher.source_);
}

// A Go member reports no progress before it has reached the start revision of a watch. So such a
// source starts over one revision earlier, and its watchers skip the events of that revision.
void SharedWatches::retry_progress(Watcher& watcher) {
  const SourcePtr source = watcher.source_;
  if (!source || !watcher.awaits_progress()) return;
  if (!source->awaits_start) return send_progress_request(*source);
  source->next_revision = source->created_at;
  open(source);
}

void SharedWatches::refresh(std::size_t count) {
  auto next = sources_.upper_bound(last_refreshed_);
  for (count = std::min(count, sources_.size()); count > 0; --count, ++next) {
    if (next == sources_.end()) next = sources_.begin();
    last_refreshed_ = next->first;
    send_progress_request(*next->second);
  }
}

void SharedWatches::send_progress_request(Source& source) {
  if (!source.is_created || source.is_held) return;
  source.is_progress_requested = true;
  source.stream->request_progress();
}

void SharedWatches::open(const SourcePtr& source, bool is_retry) {
  source->is_created = source->is_progress_requested = source->awaits_start = false;
  source->fragments.clear();
  const std::weak_ptr<Source> weak = source;
  UpstreamCall::Events events;
  events.on_message = [this, weak](const base::SharedBytes& bytes) {
    if (const auto alive = weak.lock()) on_message(alive, bytes);
  };
  events.on_end = [this, weak](const UpstreamCall::End& end) {
    if (const auto alive = weak.lock()) on_end(alive, end);
  };
  source->stream = open_({source->key, source->next_revision, is_retry}, std::move(events));
}

void SharedWatches::on_message(const SourcePtr& source, const base::SharedBytes& bytes) {
  std::optional<WatchMessage> message = parse_watch_message(bytes.view());
  // The first response, and only that one, answers the creation.
  if (!message || message->head.created == source->is_created)
    return on_end(source, {{rpc::GrpcCode::kInternal, "malformed watch response"}});
  const client::WatchResponse& head = message->head;
  if (head.created && head.canceled) return on_refused(source, head);
  if (head.canceled) return on_canceled(source, head);
  if (head.created) return on_created(source, head);
  source->awaits_start = false;
  if (message->events.empty()) {
    on_progress(source, head);
  } else {
    on_events(source, std::move(*message));
  }
  merge(source);
}

void SharedWatches::on_created(const SourcePtr& source, const client::WatchResponse& response) {
  const std::int64_t next = response.header.revision + 1;
  // A member reports no progress for a watch that starts in the future. So such a source starts
  // over at the present, and its watchers skip the events that are too early for them.
  const bool starts_in_future = source->next_revision > next;
  source->awaits_start = source->next_revision == next;
  if (source->next_revision == 0 || starts_in_future) source->next_revision = next;
  source->is_created = true;
  source->created_at = response.header.revision;
  if (source->is_held) source->stream->hold_responses(true);
  bool is_progress_awaited = false;
  for_each_watcher(*source, [&](Watcher& watcher) {
    is_progress_awaited |= watcher.awaits_progress();
    if (std::exchange(watcher.is_created_, true)) return;
    if (watcher.next_revision == 0) watcher.next_revision = next;
    watcher.on_created(response);
  });
  merge(source);
  if (source->watchers.empty()) return;
  if (starts_in_future) return open(source);
  if (is_progress_awaited || !source->has_caught_up()) send_progress_request(*source);
}

// If a member refuses to resume a watch, the token has usually expired or was lost in a restart.
// The client can fix that, but it only logs in again when its stream breaks.
void SharedWatches::on_refused(const SourcePtr& source, const client::WatchResponse& response) {
  for_each_watcher(*source, [&](Watcher& watcher) {
    remove(watcher);
    if (!watcher.is_created()) return watcher.on_created(response);
    watcher.on_failure(
        {rpc::GrpcCode::kUnavailable, "the watch could not resume: " + response.cancel_reason});
  });
}

// A compaction ends only the watchers that need the revisions which it has removed.
void SharedWatches::on_canceled(const SourcePtr& source, const client::WatchResponse& response) {
  const std::int64_t compacted = response.compact_revision;
  for_each_watcher(*source, [&](Watcher& watcher) {
    if (compacted > 0 && watcher.next_revision >= compacted) return;
    remove(watcher);
    watcher.on_canceled(response);
  });
  if (source->watchers.empty()) return;
  source->next_revision =
      (*std::ranges::min_element(source->watchers, {}, &Watcher::next_revision))->next_revision;
  open(source, true);
}

// Fragments are collected, because a source can only resume at the start of a revision.
void SharedWatches::on_events(const SourcePtr& source, WatchMessage message) {
  if (source->fragments.emplace_back(std::move(message)).head.fragment) return;
  const EventBatch batch = std::exchange(source->fragments, {});
  const std::int64_t last = batch.back().events.back().revision;
  source->next_revision = std::max(source->next_revision, last + 1);
  shared_events_.add(static_cast<double>(source->watchers.size() - 1));
  for_each_watcher(*source, [&](Watcher& watcher) {
    if (watcher.next_revision > last) return;
    watcher.on_events(batch, std::exchange(watcher.next_revision, last + 1));
  });
}

void SharedWatches::on_progress(const SourcePtr& source, const client::WatchResponse& response) {
  const std::int64_t next = response.header.revision + 1;
  const bool is_answer = response.watch_id == kNoWatchId;
  source->next_revision = std::max(source->next_revision, next);
  if (is_answer) source->is_progress_requested = false;
  // All answers are counted before a callback can request another one.
  std::set<Watcher*> answered;
  bool is_another_awaited = false;
  for (Watcher* const watcher : source->watchers) {
    watcher->next_revision = std::max(watcher->next_revision, next);
    if (!is_answer || !watcher->awaits_progress()) continue;
    if (--watcher->awaited_answers_ == 0) answered.insert(watcher);
    is_another_awaited |= watcher->awaits_progress();
  }
  if (is_another_awaited) send_progress_request(*source);
  for_each_watcher(*source, [&](Watcher& watcher) {
    if (answered.contains(&watcher)) return watcher.on_progress(response.header);
    if (!is_answer && watcher.next_revision == next) watcher.on_notification(response.header);
  });
}

// A member that shuts down may also end a stream with kOk or kCanceled.
void SharedWatches::on_end(const SourcePtr& source, const UpstreamCall::End& end) {
  if (end.is_interruption || end.status.ok() || end.status.code == rpc::GrpcCode::kCanceled)
    return open(source, true);
  for_each_watcher(*source, [&](Watcher& watcher) {
    remove(watcher);
    watcher.on_failure(end.status);
  });
}

// Both sources must have caught up. Otherwise, watchers would wait for the history of others, or
// miss the error for a compacted start revision.
void SharedWatches::merge(const SourcePtr& source) {
  if (source->watchers.empty() || source->is_held || !source->has_caught_up()) return;
  Source& shared = *shared_.try_emplace(source->key, source.get()).first->second;
  if (&shared == source.get() || !shared.has_caught_up()) return;
  if (shared.next_revision > source->next_revision) return;
  const SourcePtr& target = sources_.at(shared.id);
  for (Watcher* const watcher : std::exchange(source->watchers, {})) {
    shared.watchers.insert(watcher);
    watcher->source_ = target;
    if (std::exchange(watcher->awaited_answers_, 0) > 0) request_progress(*watcher);
  }
  close(*source);
  update_gauge();
}

void SharedWatches::close(Source& source) {
  source.stream.reset();
  stop_sharing(source);
  sources_.erase(source.id);
}

void SharedWatches::stop_sharing(const Source& source) {
  const auto shared = shared_.find(source.key);
  if (shared != shared_.end() && shared->second == &source) shared_.erase(shared);
}

// Skips the watchers that an earlier visit has removed.
void SharedWatches::for_each_watcher(Source& source, const std::function<void(Watcher&)>& visit) {
  for (Watcher* const watcher : std::vector(source.watchers.begin(), source.watchers.end())) {
    if (source.watchers.contains(watcher)) visit(*watcher);
  }
}

void SharedWatches::update_gauge() {
  shared_watchers_.set(static_cast<double>(watchers_ - sources_.size()));
}

}  // namespace etcd::proxy
