// Stream<T>: items that arrive over time, such as the responses of a watch. Either pull them with
// next(), or have for_each() call you. An error ends the stream, after all items before it.
//
// Any thread may use a stream. It keeps its client open. Its memory is bounded: if the program
// reads slowly, further changes wait on the server or are merged, as the stream's source says.
#pragma once

#include <functional>
#include <memory>

#include "call.h"

namespace etcd::client {

namespace detail {
template <typename T>
class Feed;
}

template <typename T>
class [[nodiscard]] Stream {
 public:
  Stream(Stream&&) noexcept = default;
  Stream& operator=(Stream&& other) noexcept;
  ~Stream();  // It calls close().

  // Takes the next item. To poll, use next().get_for(): after a timeout, the item stays in the
  // stream. It also stays if cancel() returns true. But a future() that is dropped still takes an
  // item, and a call may have got one between wait_for() and cancel().
  Call<T> next() const;
  // Calls `callback` on the callback thread for each item in order, and last for the error.
  void for_each(std::function<void(Result<T>)> callback) const;
  // Ends the stream: next() fails with ErrorKind::kCanceled, and the callback is not called again.
  // If the callback is running on another thread, this waits until it has returned.
  void close() const;

  // This is internal to the library. The stream keeps `source` alive.
  Stream(std::shared_ptr<detail::Feed<T>> feed, std::shared_ptr<const void> source);

 private:
  std::shared_ptr<const void> source_;
  std::shared_ptr<detail::Feed<T>> feed_;
};

}  // namespace etcd::client
