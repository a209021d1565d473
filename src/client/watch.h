// Watch: delivers the changes of a key or a range as they happen. It continues after lost
// connections and restarts of servers, without losing or repeating changes.
//
// Use it on the loop's thread; the client must outlive it. The loop calls the handlers, which may
// destroy the watch. Invariant: every revision is delivered completely, once and in order.
#pragma once

#include <functional>
#include <memory>

#include "client.h"

namespace etcd::client {

class Watch {
 public:
  struct Events {
    // A response with events, or a progress notification without any: all changes up to
    // header.revision have been delivered.
    std::function<void(const WatchResponse&)> on_response;
    // The watch has failed, for example because its revision is compacted (kOutOfRange) or
    // permission is denied.
    std::function<void(const Error&, const WatchResponse&)> on_end = {};
    // The server has created the watch.
    std::function<void(const WatchResponse&)> on_created = {};
  };

  // Uses key, range_end, start_revision, progress_notify, filters and prev_kv of `request`.
  Watch(Client& client, WatchCreateRequest request, Events events);
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Requests a progress notification.
  void ask_for_progress();
  // While the watch is held, the server sends no more than some megabytes; the other changes come
  // after it is released. A connection that has been lost meanwhile ends the hold.
  void hold(bool is_held);

 private:
  class Stream;
  std::shared_ptr<Stream> stream_;
};

}  // namespace etcd::client
