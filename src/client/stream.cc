#include "client/stream.h"

#include <utility>

#include "client/prefix_cache.h"
#include "client/threaded/feed.h"

namespace etcd::client {

template <typename T>
Stream<T>::Stream(std::shared_ptr<detail::Feed<T>> feed, std::shared_ptr<const void> source)
    : source_(std::move(source)), feed_(std::move(feed)) {}

template <typename T>
Stream<T>& Stream<T>::operator=(Stream&& other) noexcept {
  Stream previous(std::move(other));
  source_.swap(previous.source_);
  feed_.swap(previous.feed_);
  return *this;
}

template <typename T>
Stream<T>::~Stream() {
  close();
}

// A callback may destroy the stream at any time after these have begun, so they copy the pointer.
template <typename T>
void Stream<T>::for_each(std::function<void(Result<T>)> callback) const {
  std::shared_ptr(feed_)->for_each(std::move(callback));
}

template <typename T>
void Stream<T>::close() const {
  if (const auto feed = feed_) feed->close();
}

template <typename T>
Call<T> Stream<T>::next() const {
  return feed_->next();
}

template class Stream<WatchResponse>;
template class Stream<std::optional<KeyValue>>;
template class Stream<Changes>;

}  // namespace etcd::client
