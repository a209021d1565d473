// Watcher: one watch of one stream. Inside the watch room only.
//
// Owner: its Stream, on the hub's thread. Every watcher is in exactly one place:
//   synced       in its range's `synced`: has been told everything below the hub's next revision,
//   shares that; catching up  in its range's `behind` and in one list: of narrow watchers, of a
//   walk, of the
//                watchers that wait for a walk, or (parked) of its stream, which takes no more;
//   ended        in no list: history it needs is compacted. Only its id is still taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "watch/watch.h"

namespace etcd::watch {

class Stream;
struct Walk;
struct Watcher;
struct WatchedRange;

// Watchers in any order; each knows its place, so that leaving costs nothing.
class WatcherList {
 public:
  void add(Watcher& watcher);
  void remove(Watcher& watcher);
  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size(); }
  Watcher& back() const { return *items_.back(); }
  const std::vector<Watcher*>& items() const { return items_; }

 private:
  std::vector<Watcher*> items_;
};

// What decides which events a watcher is told, and how they look.
enum Flavor : std::uint8_t { kPrevKv = 1, kNoPut = 2, kNoDelete = 4 };
inline constexpr std::size_t kFlavors = 8;

struct Watcher {
  Stream* stream = nullptr;
  WatchedRange* range = nullptr;  // null: ended
  WatcherList* list = nullptr;    // null: synced or ended
  Walk* walk = nullptr;           // the one that `list` belongs to, if it does
  WatchId id;
  Revision next;  // it is told nothing below: the start, or what follows the last event or notice
  std::uint32_t place_in_range = 0;
  std::uint32_t place_in_list = 0;
  std::uint8_t flavor = 0;  // of Flavor
  bool fragment = false;
  bool progress_notify = false;
  bool progress_due = false;  // no event since the last tick
  bool progress_asked = false;  // the next step tells it how far it is, if it is synced
  bool progress_awaited = false;  // its id is in the stream's `awaited_`
  bool is_wide = false;           // It scans until it is synced.

  bool wants_prev_kv() const { return (flavor & kPrevKv) != 0; }
  bool is_ended() const { return range == nullptr; }
  bool is_synced() const { return range != nullptr && list == nullptr; }
  // Once the hub has told everything up to there: a notice of it is neither too early nor below the
  // start.
  bool takes_progress(Revision revision) const { return is_synced() && next <= revision.next(); }
};

inline void WatcherList::add(Watcher& watcher) {
  watcher.list = this;
  watcher.place_in_list = static_cast<std::uint32_t>(items_.size());
  items_.push_back(&watcher);
}

inline void WatcherList::remove(Watcher& watcher) {
  items_[watcher.place_in_list] = items_.back();
  items_[watcher.place_in_list]->place_in_list = watcher.place_in_list;
  items_.pop_back();
  watcher.list = nullptr;
}

}  // namespace etcd::watch
