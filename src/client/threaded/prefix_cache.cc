#include "client/prefix_cache.h"

#include <list>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "client/durations.h"
#include "client/threaded/feed.h"
#include "client/threaded/prefix_follower.h"
#include "client/threaded/promise.h"

namespace etcd::client {

namespace detail {

// Only the loop changes it, so the loop reads it without the mutex.
struct CacheContent {
  std::mutex mutex;
  std::map<std::string, KeyValue, std::less<>> keys;
  std::int64_t revision = 0;
  std::optional<Error> failure;
};

class CacheKeeper final : public Activity, PrefixFollower::Listener {
 public:
  // A subscription ends its stream when it is dropped, which also happens to a task that a closed
  // client does not run.
  struct EndFeed {
    std::shared_ptr<Feed<Changes>> owner;
    void operator()(Feed<Changes>* feed) const { feed->end(errors::client_closed()); }
  };
  using Subscription = std::unique_ptr<Feed<Changes>, EndFeed>;

  CacheKeeper(Runtime& runtime, Promise<PrefixCache> promise, std::string prefix)
      : Activity(runtime), promise_(std::move(promise)), prefix_(std::move(prefix)) {}
  ~CacheKeeper() override { end(errors::client_closed()); }

  void begin() override { follower_.start(); }
  void cancel() override {
    end(errors::canceled());
    retire();
  }

  void subscribe(Subscription feed);
  void wait_for(std::int64_t revision, Promise<void> promise);

 private:
  static constexpr std::chrono::milliseconds kProgressInterval{100};

  using KeySet = std::set<std::string>;
  struct Subscriber {
    Subscription feed;
    KeySet unseen;  // These keys are in the feed's last item, and the reader does not have them.
  };
  struct Waiter {
    std::int64_t revision;
    LeaseClock::time_point deadline;
    Promise<void> promise;
  };

  bool has_reached(std::int64_t revision) const {
    return revision <= content_->revision && follower_.is_current();
  }
  void on_content(Page content) override;
  void on_events(const std::vector<Event>& events, std::int64_t revision) override;
  void on_failure(const Error& error) override;
  void apply(const Changes& changes);
  static void notify(Subscriber& subscriber, const Changes& changes, const KeySet& absent);
  void end(const Error& error);
  void poll();

  Promise<PrefixCache> promise_;
  const std::string prefix_;
  const std::shared_ptr<CacheContent> content_ = std::make_shared<CacheContent>();
  bool is_open_ = false;
  std::list<Subscriber> subscribers_;
  std::list<Waiter> waiters_;
  rpc::Timer poll_{[this] { poll(); }};
  PrefixFollower follower_{runtime_, prefix_, *this};
};

struct CacheHandle {
  CacheHandle(std::shared_ptr<ClientHandle> of, Remote<CacheKeeper> by, std::string with,
              std::shared_ptr<CacheContent> shared)
      : client(std::move(of)),
        keeper(std::move(by)),
        prefix(std::move(with)),
        content(std::move(shared)) {}
  ~CacheHandle() { keeper.post(&CacheKeeper::cancel); }

  const std::shared_ptr<ClientHandle> client;
  const Remote<CacheKeeper> keeper;
  const std::string prefix;
  const std::shared_ptr<CacheContent> content;
};

void CacheKeeper::on_content(Page content) {
  Changes changes{.revision = content.revision};
  for (const auto& [key, kv] : content_->keys) changes.keys.emplace(key, std::nullopt);
  for (KeyValue& kv : content.kvs) {
    const auto known = content_->keys.find(kv.key);
    if (known != content_->keys.end() && known->second == kv) {
      changes.keys.erase(kv.key);
    } else {
      std::optional<KeyValue>& changed = changes.keys[kv.key];
      changed = std::move(kv);
    }
  }
  apply(changes);
  if (std::exchange(is_open_, true)) return;
  if (auto client = runtime_.handle()) {
    promise_.finish(PrefixCache(
        std::make_shared<CacheHandle>(std::move(client), remote(*this), prefix_, content_)));
  }
}

void CacheKeeper::on_events(const std::vector<Event>& events, std::int64_t revision) {
  Changes changes{.revision = revision};
  for (const Event& event : events) {
    const bool is_put = event.type == EventType::kPut;
    changes.keys[event.kv.key] = is_put ? std::optional(event.kv) : std::nullopt;
  }
  apply(changes);
}

// A key that comes and goes before the reader has seen it is dropped. So an unread item has at
// most the keys that exist, and those that the reader has.
void CacheKeeper::notify(Subscriber& subscriber, const Changes& changes, const KeySet& absent) {
  bool is_merged = false;
  subscriber.feed->push_or_merge(changes, [&](Changes& unread, Changes&& newer) {
    is_merged = true;
    for (auto& [key, kv] : newer.keys) {
      if (absent.contains(key) && !unread.keys.contains(key)) subscriber.unseen.insert(key);
      if (!kv && subscriber.unseen.erase(key) > 0) {
        unread.keys.erase(key);
      } else {
        unread.keys[key] = std::move(kv);
      }
    }
    unread.revision = newer.revision;
  });
  if (!is_merged) subscriber.unseen = absent;
}

void CacheKeeper::apply(const Changes& changes) {
  subscribers_.remove_if([](const Subscriber& each) { return each.feed->has_ended(); });
  KeySet absent;  // The cache did not have these keys before.
  for (const auto& [key, kv] : changes.keys) {
    if (!subscribers_.empty() && !content_->keys.contains(key)) absent.insert(absent.end(), key);
  }
  {
    const std::lock_guard lock(content_->mutex);
    for (const auto& [key, kv] : changes.keys) {
      if (kv) {
        content_->keys.insert_or_assign(key, *kv);
      } else {
        content_->keys.erase(key);
      }
    }
    content_->revision = changes.revision;
  }
  if (!changes.keys.empty()) {
    for (Subscriber& subscriber : subscribers_) notify(subscriber, changes, absent);
  }
  waiters_.remove_if([&](Waiter& waiter) {
    if (has_reached(waiter.revision)) waiter.promise.finish({});
    return waiter.promise.is_finished();
  });
}

void CacheKeeper::on_failure(const Error& error) {
  end(error);
  if (!is_open_) retire();
}

void CacheKeeper::end(const Error& error) {
  if (content_->failure) return;
  {
    const std::lock_guard lock(content_->mutex);
    content_->failure = error;
  }
  promise_.fail(error);
  for (const Subscriber& each : std::exchange(subscribers_, {})) each.feed->end(error);
  for (Waiter& waiter : std::exchange(waiters_, {})) waiter.promise.fail(error);
}

void CacheKeeper::subscribe(Subscription feed) {
  if (content_->failure) return feed->end(*content_->failure);
  Changes all{.revision = content_->revision};
  all.keys.insert(content_->keys.begin(), content_->keys.end());
  feed->push(std::move(all), 0);
  KeySet unseen;
  for (const auto& [key, kv] : content_->keys) unseen.insert(unseen.end(), key);
  subscribers_.remove_if([](const Subscriber& each) { return each.feed->has_ended(); });
  subscribers_.push_back({std::move(feed), std::move(unseen)});
}

void CacheKeeper::wait_for(std::int64_t revision, Promise<void> promise) {
  if (content_->failure) return promise.fail(*content_->failure);
  if (has_reached(revision)) return promise.finish({});
  const std::chrono::nanoseconds timeout(clamped_ns(runtime_.request_timeout()));
  const auto deadline =
      timeout.count() > 0 ? LeaseClock::now() + timeout : LeaseClock::time_point::max();
  waiters_.push_back({revision, deadline, std::move(promise)});
  poll();
}

// The revision may be that of a key outside the prefix. Then only a progress notification brings
// the cache there, and a member that has not reached the revision must be asked again.
void CacheKeeper::poll() {
  waiters_.remove_if([now = LeaseClock::now()](Waiter& waiter) {
    if (waiter.deadline <= now) waiter.promise.fail(errors::timed_out());
    return waiter.promise.is_finished();
  });
  if (waiters_.empty()) return;
  follower_.ask_for_progress();
  start(poll_, kProgressInterval);
}

}  // namespace detail

Call<PrefixCache> PrefixCache::open(const SharedClient& client, std::string prefix) {
  return detail::launch<PrefixCache, detail::CacheKeeper>(client.handle()->runtime(),
                                                          std::move(prefix));
}

PrefixCache::PrefixCache(std::shared_ptr<detail::CacheHandle> handle)
    : handle_(std::move(handle)) {}

Result<std::optional<KeyValue>> PrefixCache::get(std::string_view key) const {
  if (!key.starts_with(handle_->prefix)) {
    return tl::unexpected(
        Error{Code::kInvalidArgument, "etcdpp: the key is outside the prefix of the cache"});
  }
  detail::CacheContent& content = *handle_->content;
  const std::lock_guard lock(content.mutex);
  if (content.failure) return tl::unexpected(*content.failure);
  const auto found = content.keys.find(key);
  if (found == content.keys.end()) return std::nullopt;
  return found->second;
}

Result<Page> PrefixCache::list() const {
  detail::CacheContent& content = *handle_->content;
  const std::lock_guard lock(content.mutex);
  if (content.failure) return tl::unexpected(*content.failure);
  Page all{.revision = content.revision};
  all.kvs.reserve(content.keys.size());
  for (const auto& [key, kv] : content.keys) all.kvs.push_back(kv);
  return all;
}

Call<void> PrefixCache::wait_for_revision(std::int64_t revision) const {
  detail::Promise<void> promise(handle_->client->runtime().callbacks());
  Call<void> call = promise.call();
  handle_->keeper.post([revision, owned = std::move(promise)](detail::CacheKeeper& keeper) mutable {
    keeper.wait_for(revision, std::move(owned));
  });
  return call;
}

Stream<Changes> PrefixCache::changes() const {
  const auto feed = std::make_shared<detail::Feed<Changes>>(handle_->client->runtime().callbacks());
  detail::CacheKeeper::Subscription subscription(feed.get(), {feed});
  handle_->keeper.post([owned = std::move(subscription)](detail::CacheKeeper& keeper) mutable {
    keeper.subscribe(std::move(owned));
  });
  return {feed, handle_};
}

}  // namespace etcd::client
