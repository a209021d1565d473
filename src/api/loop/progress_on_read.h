// ProgressOnRead: has watches told how far they are when a client reads the newest revision.
//
// A cache that lives on a watch, as in Kubernetes' API server, answers a consistent read once its
// watch has reached the newest revision. It learns that revision from a Range that finds no key
// ("/registry/pods") and then waits for its watch below that key ("/registry/pods/"). If other keys
// were written last, no event ends the wait, but a progress notice does.
//
// Owner: the Api. Any thread may call has_listeners() and revision_read(). A Listening belongs to
// the loop that made it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/unique_function.h"
#include "rpc/loop.h"

namespace etcd::api {

class ProgressOnRead {
  struct Listener;
  using Listeners = std::multimap<std::string, std::shared_ptr<Listener>, std::less<>>;

 public:
  // The least time between two calls of one listener.
  static constexpr std::int64_t kPauseNs = 2'000'000;
  // A read calls the first so many of those that begin below its key.
  static constexpr std::size_t kMaxCalls = 128;

  // While this exists, `notify` is called on `loop` after each read above `begin`: at once or when
  // the pause since the last call is over, and once for all reads until then.
  class Listening {
   public:
    // On the loop's thread.
    Listening(ProgressOnRead& reads, std::string_view begin, rpc::Loop& loop,
              base::UniqueFunction<void()> notify);
    ~Listening();
    Listening(const Listening&) = delete;
    Listening& operator=(const Listening&) = delete;

   private:
    ProgressOnRead& reads_;
    Listeners::iterator place_;
  };

  // Cheap: what every read asks first.
  bool has_listeners() const { return count_.load(std::memory_order_relaxed) != 0; }
  // A client is about to learn the newest revision from a Range that begins at `key`.
  void revision_read(std::string_view key);

 private:
  std::atomic<std::size_t> count_ = 0;
  std::mutex mutex_;
  Listeners listeners_;  // under mutex_, by the key at which they begin
};

}  // namespace etcd::api
