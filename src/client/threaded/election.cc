#include "client/election.h"

#include <cstdint>
#include <map>
#include <utility>

#include "client/threaded/contender.h"
#include "client/threaded/feed.h"
#include "client/threaded/prefix_follower.h"
#include "client/threaded/promise.h"

namespace etcd::client {

namespace {

using Leader = std::optional<KeyValue>;

// Follows all candidates, and reports the oldest whenever that changes.
class LeaderObserver final : public detail::Activity, detail::PrefixFollower::Listener {
 public:
  LeaderObserver(detail::Runtime& runtime, const std::string& prefix,
                 std::shared_ptr<detail::Feed<Leader>> feed)
      : Activity(runtime), feed_(std::move(feed)), follower_(runtime, prefix, *this) {}
  ~LeaderObserver() override { feed_->end(errors::client_closed()); }

  void begin() override { follower_.start(); }
  void resume() { follower_.hold(false); }

 private:
  void on_content(Page content) override {
    candidates_.clear();
    for (const KeyValue& kv : content.kvs) candidates_[kv.key] = kv;
    report();
  }

  void on_events(const std::vector<Event>& events, std::int64_t) override {
    for (auto event = events.begin(); event != events.end(); ++event) {
      if (event->type == EventType::kDelete) {
        candidates_.erase(event->kv.key);
      } else {
        candidates_[event->kv.key] = event->kv;
      }
      // A revocation can delete several candidates at once. None of them leads in between.
      const auto next = std::next(event);
      if (next == events.end() || next->kv.mod_revision != event->kv.mod_revision) report();
    }
  }

  void on_failure(const Error& error) override {
    feed_->end(error);
    retire();
  }

  void report() {
    const KeyValue* oldest = nullptr;
    for (const auto& [key, kv] : candidates_) {
      if (oldest == nullptr || kv.create_revision < oldest->create_revision) oldest = &kv;
    }
    Leader leader = oldest != nullptr ? Leader(*oldest) : std::nullopt;
    if (std::exchange(has_reported_, true) && leader == reported_) return;
    reported_ = leader;
    const std::size_t bytes = leader ? detail::size_in_memory(*leader) : sizeof leader;
    if (!feed_->push(std::move(leader), bytes)) follower_.hold(true);
  }

  const std::shared_ptr<detail::Feed<Leader>> feed_;
  std::map<std::string, KeyValue> candidates_;
  bool has_reported_ = false;
  Leader reported_;
  detail::PrefixFollower follower_;
};

}  // namespace

Call<void> Leadership::proclaim(std::string value) const {
  Txn txn;
  txn.when(guard()).then(op::put(key(), std::move(value), session().lease()));
  return detail::convert<void>(
      session().client().commit(txn), [](const TxnResponse& response) -> Result<void> {
        if (response.succeeded) return {};
        return tl::unexpected(errors::lock_lost("this candidate is not the leader anymore"));
      });
}

Election::Election(SharedClient client, std::string_view name)
    : client_(std::move(client)), prefix_(std::string(name) + "/") {}

Call<Leadership> Election::campaign(const Session& session, std::string value) const {
  return detail::convert<Leadership>(
      detail::contend(session, {.prefix = prefix_, .value = std::move(value)}),
      [](Lock&& lock) { return Leadership(std::move(lock)); });
}

Call<Leader> Election::leader() const {
  RangeRequest request = op::get(Keys::prefix(prefix_));
  request.sort_target = SortTarget::kCreate;
  request.sort_order = SortOrder::kAscend;
  request.limit = 1;
  return detail::convert<Leader>(client_.call(request), detail::first_of);
}

Stream<Leader> Election::observe() const {
  detail::Runtime& runtime = client_.handle()->runtime();
  const auto feed = std::make_shared<detail::Feed<Leader>>(runtime.callbacks());
  auto observer = std::make_shared<LeaderObserver>(runtime, prefix_, feed);
  const auto remote = detail::remote(*observer);
  feed->connect({.resume = remote.poster(&LeaderObserver::resume),
                 .stop = remote.poster(&LeaderObserver::cancel)});
  runtime.launch(std::move(observer));
  return {feed, client_.handle()};
}

}  // namespace etcd::client
