#include "api/loop/progress_on_read.h"

#include <utility>

namespace etcd::api {

struct ProgressOnRead::Listener {
  Listener(rpc::Loop& its_loop, base::UniqueFunction<void()> its_notify)
      : loop(its_loop), notify(std::move(its_notify)), pause([this] { call(); }) {}

  // On the loop's thread.
  void call() {
    if (!notify) return;
    if (loop.now_ns() < next_ns) return loop.timers().start(pause, next_ns);
    next_ns = loop.now_ns() + kPauseNs;
    // Before `notify` looks for the newest revision: a read from here on may know a later one.
    is_called.exchange(false);
    notify();
  }

  rpc::Loop& loop;
  base::UniqueFunction<void()> notify;  // empty once the Listening is gone
  std::int64_t next_ns = 0;             // no call before
  rpc::Timer pause;
  std::atomic<bool> is_called = false;  // call() is on its way
};

ProgressOnRead::Listening::Listening(ProgressOnRead& reads, std::string_view begin, rpc::Loop& loop,
                                     base::UniqueFunction<void()> notify)
    : reads_(reads) {
  auto listener = std::make_shared<Listener>(loop, std::move(notify));
  const std::lock_guard lock(reads_.mutex_);
  place_ = reads_.listeners_.emplace(begin, std::move(listener));
  reads_.count_.fetch_add(1, std::memory_order_relaxed);
}

ProgressOnRead::Listening::~Listening() {
  place_->second->pause.cancel();
  place_->second->notify = nullptr;
  const std::lock_guard lock(reads_.mutex_);
  reads_.listeners_.erase(place_);
  reads_.count_.fetch_sub(1, std::memory_order_relaxed);
}

void ProgressOnRead::revision_read(std::string_view key) {
  const std::lock_guard lock(mutex_);
  std::size_t calls = 0;
  for (auto at = listeners_.lower_bound(key); at != listeners_.end(); ++at) {
    if (!at->first.starts_with(key) || ++calls > kMaxCalls) return;
    Listener& listener = *at->second;
    if (listener.is_called.exchange(true)) continue;
    // On this loop the notice leaves with the answer to the read.
    if (listener.loop.runs_here()) {
      listener.call();
    } else {
      listener.loop.post([called = at->second] { called->call(); });
    }
  }
}

}  // namespace etcd::api
