#include "member/detached_store.h"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "member/threads.h"

namespace etcd::member {

struct DetachedStore::Shared {
  void serve() {
    std::unique_lock lock(mutex);
    for (;;) {
      changed.wait(lock, [&] { return job || is_stopped; });
      if (is_stopped) return;
      lock.unlock();
      job();
      lock.lock();
      job = nullptr;
      changed.notify_all();
    }
  }

  std::unique_ptr<base::FileSystem> files;
  std::unique_ptr<archive::Store> inner;
  std::mutex mutex;
  std::condition_variable changed;
  std::function<void()> job;  // It is set until it has returned.
  bool is_started = false;
  bool is_stopped = false;
};

DetachedStore::DetachedStore(std::unique_ptr<base::FileSystem> files,
                             std::unique_ptr<archive::Store> inner, const Timeouts& timeouts)
    : timeouts_(timeouts), shared_(std::make_shared<Shared>()) {
  shared_->files = std::move(files);
  shared_->inner = std::move(inner);
}

template <typename Value>
Result<Value> DetachedStore::call(std::chrono::milliseconds timeout,
                                  std::function<Result<Value>(archive::Store&)> work) {
  Shared& shared = *shared_;
  const auto result = std::make_shared<std::optional<Result<Value>>>();
  std::unique_lock lock(shared.mutex);
  if (!shared.job && !shared.is_stopped) {
    shared.job = [result, work = std::move(work), &shared] { *result = work(*shared.inner); };
    if (!std::exchange(shared.is_started, true))
      start_detached_thread("archive-folder", Share::kHalf, [owned = shared_] { owned->serve(); });
    shared.changed.notify_all();
    shared.changed.wait_for(lock, timeout, [&] { return !shared.job || shared.is_stopped; });
    if (!shared.job) return std::move(**result);
  }
  if (shared.is_stopped) return fail(Errc::kStopped, "the archive is closed");
  return fail(Errc::kTimeout, "the archive's folder does not answer");
}

Status DetachedStore::put(const std::string& name, std::string_view content) {
  return call<void>(timeouts_.object, [name, copy = std::string(content)](archive::Store& store) {
    return store.put(name, copy);
  });
}

Result<std::string> DetachedStore::get(const std::string& name) {
  return call<std::string>(timeouts_.object, [name](auto& store) { return store.get(name); });
}

Result<std::string> DetachedStore::get_range(const std::string& name, archive::ByteRange range) {
  return call<std::string>(timeouts_.object,
                           [name, range](auto& store) { return store.get_range(name, range); });
}

Result<std::vector<archive::StoredObject>> DetachedStore::list(const std::string& prefix) {
  // A folder that hangs is noticed long before the timeout of a listing.
  const auto probed = get(prefix + "probe");
  if (!probed && probed.error().code == Errc::kTimeout) return fail(probed.error());
  return call<std::vector<archive::StoredObject>>(
      timeouts_.listing, [prefix](auto& store) { return store.list(prefix); });
}

Status DetachedStore::remove(const std::string& name) {
  return call<void>(timeouts_.object, [name](auto& store) { return store.remove(name); });
}

Status DetachedStore::remove_unfinished(const std::string& prefix, std::int64_t before_ms) {
  return call<void>(timeouts_.listing, [prefix, before_ms](auto& store) {
    return store.remove_unfinished(prefix, before_ms);
  });
}

Result<bool> DetachedStore::ask(std::function<bool()> question) {
  return call<bool>(timeouts_.object,
                    [question = std::move(question)](auto&) { return question(); });
}

void DetachedStore::stop_calls() {
  shared_->inner->stop();
  const std::lock_guard lock(shared_->mutex);
  shared_->is_stopped = true;
  shared_->changed.notify_all();
}

}  // namespace etcd::member
