// Stream: the watches of one client's stream, by id, and their sink.
//
// Owner: whoever serves the stream, on the hub's thread; not from within the sink's calls. Destroying it ends all.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "mvcc/key_range.h"
#include "watch/hub.h"
#include "watch/watch.h"
#include "watch/watcher.h"

namespace etcd::watch {

// How far one watch is behind. The key and the range's end are as in a WatchRequest.
struct Lag {
  std::string_view key;
  std::string_view range_end;
  std::int64_t revisions = 0;  // published, and not yet searched for its events
};

class Stream {
 public:
  // Both must outlive it.
  Stream(Hub& hub, Sink& sink);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  struct Started {
    WatchId id;
    Revision revision;  // newest published: a watch without a start is told everything above
  };
  // Begins a watch; its first event comes with a later step. An id of 0 takes the lowest from 0 up that was neither
  // given nor taken. Errors: kEmptyWatcherRange, kDuplicateWatchId.
  Result<Started> watch(WatchId id, const WatchRequest& request);
  // Nothing more comes of it. False if there is none of that id.
  bool cancel(WatchId id);

  // A progress notice for the whole stream, as soon as none of its watches is behind. None if there is no watch, or one
  // that starts in the future. Asking again before the answer changes nothing.
  void ask_progress();
  // A progress notice for this watch alone, as soon as it has been told everything up to the newest
  // revision. None if events or another notice have taken it there by then, if it starts later, or
  // if there is no such watch.
  void ask_progress(WatchId id);
  // The same for each watch that has progress_notify.
  void ask_progress_where_wanted();
  // The time between two progress notices has passed: one for each watch that wants them, had no event since the last
  // tick and is synced.
  void tick();
  // The sink takes more again.
  void sink_is_ready();
  bool is_ready() const { return ready_; }

  // Calls `visitor` for about `limit` watches that have not ended. `place` is 0, or what the last
  // call returned: where to continue, or nothing at the end. If watches were added between two
  // calls, some may be missed or visited twice.
  std::optional<std::size_t> visit(std::size_t place, std::size_t limit,
                                   const std::function<void(const Lag&)>& visitor) const;

  // Returns the keys of the watches that have not ended. They are valid until one ends. Unlike the
  // other functions, this one may be called from within the sink's calls.
  std::vector<mvcc::KeyRange> ranges() const;

  std::size_t watches() const { return watchers_.size(); }
  // The newest published revision, for headers.
  Revision revision() const { return hub_.host_.view()->revision(); }

 private:
  friend class Hub;

  WatchId next_free_id();
  Lag lag_of(const Watcher& watcher, Revision newest) const;

  Hub& hub_;
  Sink& sink_;
  std::unordered_map<WatchId, Watcher> watchers_;
  WatchId next_id_{0};
  WatcherList parked_;
  std::size_t behind_ = 0;  // watches that are neither synced nor ended
  bool ready_ = true;
  bool wants_progress_ = false;  // ask_progress() is not answered
  bool ticked_ = false;          // a watch has progress_asked
  std::vector<WatchId> awaited_;  // watches whose own notice was asked for and has not come
  bool is_asking_ = false;       // in the hub's list
  bool is_resumed_ = false;      // likewise
};

}  // namespace etcd::watch
