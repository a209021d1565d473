// Feed<T>: the queue between an activity, which pushes items, and the Stream that reads them.
//
// Only the loop pushes; any thread may do all else. Invariant: each item goes to one reader,
// in order. Calls are finished outside the mutex, because that can run other code of the library.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "client/call.h"
#include "client/messages.h"
#include "client/own_errors.h"

namespace etcd::client::detail {

inline constexpr std::size_t kMaxUnreadBytes = std::size_t{4} << 20;

inline std::size_t size_in_memory(const KeyValue& kv) {
  return sizeof kv + kv.key.size() + kv.value.size();
}

template <typename T>
class Feed : public std::enable_shared_from_this<Feed<T>> {
 public:
  using Callback = std::function<void(Result<T>)>;
  struct Source {
    std::function<void()> resume = {};  // The queue was full, and is half empty again.
    std::function<void()> stop = {};    // The stream was closed.
  };

  explicit Feed(std::shared_ptr<JobThread> callbacks) : callbacks_(std::move(callbacks)) {}
  // Call it before other threads know the feed.
  void connect(Source source) { source_ = std::move(source); }

  // Returns false if the queue is full. Then the source should pause until it is resumed.
  bool push(T value, std::size_t bytes) {
    Result<T> item(std::move(value));
    const auto lock = offer(item);
    if (!lock) return true;
    items_.push_back({std::move(*item), bytes});
    bytes_ += bytes;
    is_full_ = is_full_ || bytes_ > kMaxUnreadBytes;
    return !is_full_;
  }

  // If the last item is still unread, calls merge(last, value) instead of adding another.
  template <typename Merge>
  void push_or_merge(T value, Merge merge) {
    Result<T> item(std::move(value));
    const auto lock = offer(item);
    if (!lock) return;
    if (items_.empty()) return items_.push_back({std::move(*item), 0});
    merge(items_.back().value, std::move(*item));
  }

  // The first error counts. Readers get it after the items in the queue.
  void end(const Error& error) {
    std::unique_lock lock(mutex_);
    if (!error_) error_ = error;
    const auto readers = std::exchange(readers_, {});
    lock.unlock();
    for (const auto& weak : readers) {
      if (const auto reader = weak.lock()) reader->fail(error);
    }
  }

  bool has_ended() const {
    const std::lock_guard lock(mutex_);
    return error_.has_value();
  }

  Call<T> next() {
    const auto reader = std::make_shared<Outcome<T>>(callbacks_);
    std::unique_lock lock(mutex_);
    // Nobody else knows `reader` yet, so finishing it runs no other code.
    if (!items_.empty()) {
      reader->finish(std::move(items_.front().value));
      bytes_ -= items_.front().bytes;
      items_.pop_front();
    } else if (error_) {
      reader->fail(*error_);
    } else {
      std::erase_if(readers_, [](const auto& other) { return other.expired(); });
      readers_.push_back(reader);
    }
    const bool resumes = bytes_ <= kMaxUnreadBytes / 2 && std::exchange(is_full_, false);
    lock.unlock();
    if (resumes) source_.resume();
    return Call<T>(reader);
  }

  // A second call replaces the callback.
  void for_each(Callback callback) {
    auto other = std::make_shared<const Callback>(std::move(callback));
    {
      const std::lock_guard lock(callback_mutex_);
      if (is_closed_) return;
      callback_.swap(other);
    }
    if (!other) deliver_next();
  }

  void close() {
    is_closed_ = true;
    end(errors::canceled());
    {
      const std::lock_guard lock(mutex_);
      error_ = errors::canceled();
      items_.clear();
      is_full_ = false;
    }
    if (source_.stop) source_.stop();
    std::shared_ptr<const Callback> dropped;
    const std::lock_guard lock(callback_mutex_);
    dropped.swap(callback_);
  }

 private:
  struct Item {
    T value;
    std::size_t bytes;
  };

  // Gives the item to a reader that waits. If there is none and the feed has not ended, returns
  // the locked mutex, so that the caller can queue the item.
  std::unique_lock<std::mutex> offer(Result<T>& item) {
    for (;;) {
      std::unique_lock lock(mutex_);
      if (error_) return {};
      if (readers_.empty()) return lock;
      const auto weak = std::move(readers_.front());
      readers_.pop_front();
      lock.unlock();
      // finish() leaves the item as it is if the reader has canceled.
      // NOLINTNEXTLINE(bugprone-use-after-move)
      if (const auto reader = weak.lock(); reader && reader->finish(std::move(item))) return {};
    }
  }

  void deliver_next() {
    next().then([self = this->shared_from_this()](Result<T> item) {
      const bool is_last = !item;
      std::shared_ptr<const Callback> callback;
      {
        const std::lock_guard lock(self->callback_mutex_);
        if (self->is_closed_) return;
        callback = is_last ? std::exchange(self->callback_, {}) : self->callback_;
        (*callback)(std::move(item));
      }
      if (!is_last && !self->is_closed_) self->deliver_next();
    });
  }

  const std::shared_ptr<JobThread> callbacks_;
  Source source_;

  mutable std::mutex mutex_;
  std::deque<Item> items_;
  std::size_t bytes_ = 0;
  bool is_full_ = false;
  std::optional<Error> error_;
  // A call that its reader has dropped takes no item. A call with a callback owns itself.
  std::deque<std::weak_ptr<Outcome<T>>> readers_;

  // It is held while the callback runs, which may close the stream.
  std::recursive_mutex callback_mutex_;
  std::shared_ptr<const Callback> callback_;
  std::atomic<bool> is_closed_ = false;
};

}  // namespace etcd::client::detail
