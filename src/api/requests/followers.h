// Followers: the responses that receive matching records as they are made.
//
// publish() is for any thread and never waits for a reader. At most kMaxUnsentBytes wait for each
// follower; further records are dropped, and a line says how many.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "api/requests/record.h"
#include "rpc/call.h"
#include "rpc/loop.h"

namespace etcd::api {

class Followers {
 public:
  static constexpr std::size_t kMaxFollowers = 16;
  static constexpr std::size_t kMaxUnsentBytes = std::size_t{1} << 20;

  struct Request {
    RecordFilter filter;
    // It is asked on the loop before each write. The response ends once it returns false.
    std::function<bool()> is_still_allowed;
    // The loop calls these two after add() has returned. If `write` returns false, the next lines
    // wait for the event on_writable.
    std::function<bool(std::string lines)> write;
    std::function<void()> end;
  };

  // Call it in the request's handler, on `loop`. Returns the events that the caller must set for
  // the response, or nothing if there are too many followers.
  std::optional<rpc::StreamEvents> add(Request request, rpc::Loop& loop);
  bool empty() const { return !has_followers_.load(std::memory_order_relaxed); }
  void publish(const RequestRecord& record);
  // Ends all responses. Any thread.
  void stop();

 private:
  struct Follower;

  void send(const std::shared_ptr<Follower>& follower);
  void remove(const std::shared_ptr<Follower>& follower);

  std::atomic<bool> has_followers_ = false;
  std::mutex mutex_;
  std::vector<std::shared_ptr<Follower>> followers_;
};

}  // namespace etcd::api
