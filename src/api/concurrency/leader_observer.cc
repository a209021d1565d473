#include "api/concurrency/leader_observer.h"

#include <utility>
#include <vector>

#include "api/concurrency/messages.h"
#include "api/errors.h"
#include "api/messages.h"

namespace etcd::api {

LeaderObserver::LeaderObserver(Context& context, Callers& callers, ReadPermits& permits,
                               std::string prefix, rpc::StreamCall call)
    : context_(context),
      permits_(permits),
      prefix_(std::move(prefix)),
      prefix_end_(client::end_of_prefix(prefix_)),
      call_(std::move(call)),
      client_(context, callers, call_.info()) {}

void LeaderObserver::start(OpenStreams::Place place) {
  call_.set_events({.on_writable =
                        [self = shared_from_this()] {
                          if (std::exchange(self->client_is_slow_, false)) self->look();
                        },
                    .on_cancel = [place = std::move(place)] {}});
  look();
}

rpc::Task<> LeaderObserver::look([[maybe_unused]] std::shared_ptr<LeaderObserver> keep) {
  watch_.reset();
  Result<FoundKey> oldest;
  if (permit_) {
    oldest = co_await client_.find_oldest(prefix_);
  } else {
    const Status barrier = co_await client_.linearizable();
    if (!barrier) co_return end({});  // etcd ends the stream without an error.
    oldest = co_await client_.find_leader(prefix_);
  }
  if (!oldest) co_return end(client_status(oldest.error()));
  if (!permit_) take_permit();
  if (!permit_->holds()) co_return end_for_lost_permit();
  term_ = oldest->term;
  if (oldest->kv.empty()) co_return await_leader(oldest->revision);
  const auto leader = mvcc::decode_key_value(oldest->kv);
  leader ? follow(*leader, oldest->revision) : end(client_status(leader.error()));
}

void LeaderObserver::take_permit() {
  const auth::Access keys{.key = prefix_, .range_end = prefix_end_};
  permit_.emplace(permits_,
                  ReadPermit::Stream{.call = call_.info(),
                                     .reads = [keys] { return std::vector<auth::Access>(1, keys); },
                                     .on_lost = [this] { end_for_lost_permit(); }});
  permit_->note_user();
}

// After this status, as after a restart, the client calls again and gets etcd's refusal.
void LeaderObserver::end_for_lost_permit() {
  end(to_status(Error{Errc::kStopped}));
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
  watch({.key = prefix_, .range_end = prefix_end_, .start = revision.next(), .no_delete = true},
        &LeaderObserver::on_candidate_update);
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
  const auto header = to_message(context_.lanes.here().header(revision, term_));
  const std::string response = base::to_proto(ConcurrencyResponse{header, mvcc::encode(leader)});
  client_is_slow_ = !call_.send(base::Rope(response)) && call_.queued_bytes() > 0;
}

void LeaderObserver::watch(const watch::WatchRequest& request, void (LeaderObserver::*on_update)(const watch::LocalUpdate&)) {
  auto watching = context_.lanes.here().hub().watch(request, [this, on_update](const watch::LocalUpdate& update) {
    const auto keep = shared_from_this();
    permit_->holds() ? (this->*on_update)(update) : end_for_lost_permit();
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
