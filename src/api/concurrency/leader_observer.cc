#include "api/concurrency/leader_observer.h"

#include <utility>

#include "api/concurrency/messages.h"
#include "api/errors.h"

namespace etcd::api {

void LeaderObserver::start(OpenStreams::Place place) {
  call_.set_events({.on_writable =
                        [self = shared_from_this()] {
                          if (std::exchange(self->client_is_slow_, false)) self->look();
                        },
                    .on_cancel = [place = std::move(place)] {}});
  client_.when_linearizable([self = shared_from_this()](const Status& barrier) {
    barrier ? self->look() : self->end({});  // etcd ends the stream without an error
  });
}

void LeaderObserver::look() {
  watch_.reset();
  client_.find_oldest(prefix_, [self = shared_from_this()](const Result<FoundKey>& oldest) { self->on_looked(oldest); });
}

void LeaderObserver::on_looked(const Result<FoundKey>& oldest) {
  if (!oldest) return end(client_status(oldest.error()));
  term_ = oldest->term;
  if (oldest->kv.empty()) return await_leader(oldest->revision);
  const auto leader = mvcc::decode_key_value(oldest->kv);
  leader ? follow(*leader, oldest->revision) : end(client_status(leader.error()));
}

// Who was slow mostly finds what it was told last.
void LeaderObserver::follow(const mvcc::KeyValue& leader, Revision revision) {
  if (leader.key != told_key_ || leader.mod_revision != told_) tell(revision, leader);
  if (client_is_slow_) return watch_.reset();
  watch({.key = leader.key, .start = revision.next()}, &LeaderObserver::on_leader_update);
}

void LeaderObserver::on_leader_update(const watch::LocalUpdate& update) {
  term_ = context_.lanes.here().watched_term();
  bool leads_on = update.compacted == Revision(0) && !update.is_damaged;
  for (const watch::LocalEvent& event : update.events) {
    leads_on = leads_on && !event.is_delete;
    if (!leads_on || client_is_slow_) break;
    tell(update.events.back().kv.mod_revision, event.kv);
  }
  if (client_is_slow_) return watch_.reset();
  if (!leads_on) look();
}

// The first to come leads.
void LeaderObserver::await_leader(Revision revision) {
  const std::string end = prefix_end(prefix_);
  watch({.key = prefix_, .range_end = end, .start = revision.next(), .no_delete = true}, &LeaderObserver::on_candidate_update);
}

void LeaderObserver::on_candidate_update(const watch::LocalUpdate& update) {
  if (update.events.empty()) return look();  // compacted
  term_ = context_.lanes.here().watched_term();
  const mvcc::KeyValue& first = update.events.front().kv;
  follow(first, first.mod_revision);
}

// Through the JSON gateway a large message may have been taken, and on_writable have come, before send() returns.
void LeaderObserver::tell(Revision revision, const mvcc::KeyValue& leader) {
  told_key_ = leader.key;
  told_ = leader.mod_revision;
  client_is_slow_ =
      !call_.send(encode_leader(header_at(context_, revision, term_), mvcc::encode(leader))) &&
      call_.queued_bytes() > 0;
}

void LeaderObserver::watch(const watch::WatchRequest& request, void (LeaderObserver::*on_update)(const watch::LocalUpdate&)) {
  auto watching = context_.lanes.here().hub().watch(request, [this, on_update](const watch::LocalUpdate& update) {
    const auto keep = shared_from_this();
    (this->*on_update)(update);
  });
  if (!watching) return end(client_status(watching.error()));
  watch_ = std::move(*watching);
}

void LeaderObserver::end(rpc::GrpcStatus status) {
  const auto keep = shared_from_this();  // the events hold it
  watch_.reset();
  call_.finish(std::move(status));
}

}  // namespace etcd::api
