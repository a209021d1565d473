// Hub: watches the key space for the streams of one event loop. Sink: where a stream's events go.
// Host: what the hub needs of its surroundings.
//
// The log of events is the key space itself: a published ReadView and mvcc::changes() over it.
// After a publication the host has the hub step(), unless skip() finds that no change is watched. A
// step walks the changes from where the hub is to the view's revision, matches each against what is
// watched, encodes it once and gives it to the sinks.
//
// Watchers that have seen everything so far share the hub's place in the log (synced). Watchers
// that start in the past, or whose sink was full, catch up in slices, between which the loop does
// other work. A narrow watcher gets its changes from the index. Wide watchers, which want a large
// part of the history, scan it on walks that they share. A sink that takes nothing holds nothing
// here: its watchers keep their revision and go on from there. A watcher whose history is compacted
// meanwhile is told so and ends. Nothing else is dropped.
//
// Owner: one event loop; all but skip() on its thread. Pure: no threads, sockets, clocks.
// Guarantees for each watcher: events in order of revision, each once, none left out from its start
// on; the events of a revision in one delivery; a progress notice never ahead of an event that is
// still to come. Invariants: next() <= newest published revision + 1; a walk is never ahead of
// next().
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/metrics.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "mvcc/read_view.h"
#include "watch/narrow_queue.h"
#include "watch/page_wait.h"
#include "watch/payload.h"
#include "watch/searches.h"
#include "watch/slice.h"
#include "watch/wake_filter.h"
#include "watch/watch.h"
#include "watch/watched_ranges.h"
#include "watch/watcher.h"

namespace etcd::watch {

class Stream;
class LocalWatch;
struct LocalUpdate;

class Host {
 public:
  virtual ~Host() = default;
  // The newest published view; later ones never have a lower revision.
  virtual mvcc::ReadViewRef view() = 0;
  // Has step() called soon, not from within this call. Often called when that is already under way.
  virtual void wake() = 0;
  // The log of events cannot be read, since the db is damaged.
  virtual void report_damage(const Error& /*error*/) {}
  // Runs `pages` where it may wait for the disk, and then `then` on the hub's thread.
  virtual void load(mvcc::PageLoad pages, base::UniqueFunction<void()> then) {
    pages(*view());
    then();
  }
};

struct Delivery {
  WatchId id;
  // For the response's header: of the last event; or, while the watch catches up, the revision up
  // to which it has been told everything.
  Revision revision;
  bool fragment = false;  // as asked for
  const Payload& events;  // at least one; valid during the call
};

// Called by Hub::step() alone. An implementation must not call the hub or its streams from within; each call takes what
// it is given and returns whether it takes more. After a false, Stream::sink_is_ready() has the hub go on.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual bool on_events(const Delivery& delivery) = 0;
  // The watch ends: what it needs is compacted up to there. Its id stays taken until it is cancelled.
  virtual bool on_compacted(WatchId id, Revision compact_revision) = 0;
  // The watch ends, since it needs a damaged part of the db. Its id stays taken, too.
  virtual void on_damaged(WatchId id, const Error& error) = 0;
  // Everything up to `revision` has been delivered: to that watch, or with kNoWatchId to all of the stream.
  virtual bool on_progress(WatchId id, Revision revision) = 0;
};

// How much of history a step may tell to those far behind. Who is near the end is told as at kFast.
enum class History : std::uint8_t {
  kFast,
  kGentle,  // one small slice
  kWaits,
};

struct HubLimits {
  SliceLimits slice = {};
  SliceLimits gentle_slice = {.changes = 64, .deliveries = 128, .bytes = 64 * 1024};
  // Revisions from the end at which a watcher or a walk is near it.
  std::int64_t near = 1000;
  // Walks at a time, one slice of one of them in each step; and as many again that begin near the end.
  std::size_t walks = 16;
  // Watchers that a walk takes while half of the walks are free: a revision goes to all of them at once, and whoever writes waits for that.
  std::size_t walk_members = 128;
  // Revisions that a watcher may be ahead of a walk and still join it rather than begin another.
  std::int64_t join_distance = 10'000;
  // Watchers that change their place in one step, some 0.1 us each.
  std::size_t moves = 1024;
  SearchLimits search = {};
};

struct HubTotals {
  std::atomic<std::size_t> watchers = 0;
  std::atomic<int> hubs_with_history = 0;  // As of each hub's last step.
};

// Shared by all hubs of the process.
struct HubMetrics {
  base::Gauge streams;
  base::Gauge watchers;
  base::Gauge slow_watchers;  // not synced
  base::Counter events;       // given to sinks
  std::shared_ptr<HubTotals> totals = std::make_shared<HubTotals>();
};

// Watchers that catch up together: they have been told everything below `next`.
struct Walk {
  Revision next;
  WatcherList members;
  PageWait pages;
};

class Hub {
 public:
  // `host` must outlive it.
  explicit Hub(Host& host, const HubMetrics& metrics = {}, const HubLimits& limits = {});
  // No stream is left (CHECK).
  ~Hub();
  Hub(const Hub&) = delete;
  Hub& operator=(const Hub&) = delete;

  // Tells what is new, up to the limits. True if there is more to do right away, `history` allowing. Not from within a
  // Sink.
  bool step(History history = History::kFast);
  // True while the synced watchers wait for Host::load(). No publication needs a step then.
  bool waits_for_disk() const { return synced_pages_.is_waiting(); }
  // Nobody watches: no need to step, whatever is published.
  bool is_idle() const { return watchers_ == 0; }
  // Synced watchers have been told everything below.
  Revision next() const { return filter_.next(); }
  // For the thread that has published the view. True if the view needs no step.
  bool skip(const mvcc::ReadView& view) { return filter_.skip(view); }

  // For services of this loop: one watch with a callback. The callback is run by step() after all sinks, and may do what
  // it likes: destroy its watch, begin others. Errors: kEmptyWatcherRange.
  Result<std::unique_ptr<LocalWatch>> watch(const WatchRequest& request,
                                            base::UniqueFunction<void(const LocalUpdate&)> callback);

  // Of all kinds, ended ones included; and those that are behind.
  std::size_t watchers() const { return watchers_; }
  std::size_t slow_watchers() const { return behind_; }
  std::size_t walks() const { return walks_.size(); }
  // Somebody who is far behind could be told more: how soon is for History to say.
  bool has_history() const;
  std::uint64_t changes_read() const { return slice_.changes_read(); }
  // Events given to sinks, ever; and their bytes.
  std::uint64_t told() const { return told_; }
  std::uint64_t told_bytes() const { return told_bytes_; }

 private:
  friend class Stream;
  friend class LocalWatch;

  // For Stream.
  Revision place(Watcher& watcher, const mvcc::KeyRange& range, Revision start);
  void leave(Watcher& watcher);
  void resume(Stream& stream);
  void ask_progress(Stream& stream);
  void forget(Stream& stream);

  // The parts of a step.
  void readmit(const mvcc::ReadView& view);
  bool tell_synced(const mvcc::ReadView& view);
  bool catch_up(const mvcc::ReadView& view, History history);
  void tell_progress(const mvcc::ReadView& view);
  bool tell_progress(Stream& stream, Revision revision);
  void tell_ticked(Stream& stream, Revision revision);
  void tell_awaited(Stream& stream, Revision revision);
  bool tell_progress_of_all(Stream& stream, Revision revision);
  void run_callbacks();

  enum class Arrival : std::uint8_t { kNew, kResumed };
  void admit(Watcher& watcher, const mvcc::ReadView& view, Arrival arrival);
  bool catch_up_narrow(const mvcc::ReadView& view, History history);
  bool is_narrow(const Watcher& watcher) const;
  void forget_narrow(const Watcher& watcher);
  void take_turns(NarrowQueue& queue, const mvcc::ReadView& view, History history);
  void take_turn(Watcher& watcher, NarrowQueue& queue, const mvcc::ReadView& view, History history);
  void continue_at(Watcher& watcher, Revision unread);
  void widen(const WatchedRange& range, Revision from);
  std::optional<Revision> read_slice(const Watcher& watcher, const Searches::Answer& answer,
                                     PageWait& pages, const mvcc::ReadView& view,
                                     const SliceLimits& limits);
  std::vector<Watcher*> audience_of(const Watcher& watcher, Searches::Outcome outcome) const;
  void deliver_slice(const std::vector<Watcher*>& audience, Revision from, Revision unread);

  void enroll(Watcher& watcher);
  Walk* walk_for(Revision next);
  Walk& begin_walk(Revision next);
  void join(Walk& walk, Watcher& watcher);
  bool is_near(Revision revision) const { return next_.value - revision.value <= limits_.near; }
  bool may_advance(const Walk& walk, History history) const;
  Walk* next_walk(History history);
  bool has_place_for_waiting() const { return !waiting_.empty() && walks_.size() < limits_.walks; }
  void begin_waiting_walks();
  void drop_empty_walks();
  void advance(Walk& walk, const mvcc::ReadView& view, const SliceLimits& limits);
  void end_compacted(Revision compacted);
  void end_below(Revision compacted, const WatcherList& watchers);
  void sync_some(Walk& walk);
  void sync(Watcher& watcher);

  void deliver(Watcher& watcher, const WatchedRange& range, const Revision* revision);
  void park_refused(Revision from);
  void end_damaged(Revision from, const Walk* walk);
  void fall_behind(Watcher& watcher);
  void end_missed(const mvcc::ReadView& view);
  void end(Watcher& watcher, Revision compact_revision);
  void leave_range(Watcher& watcher);

  Host& host_;
  const HubMetrics metrics_;
  const HubLimits limits_;
  WatchedRanges ranges_;
  WakeFilter filter_{ranges_};
  Slice slice_;
  PageWait synced_pages_;
  Revision next_{1};
  std::size_t watchers_ = 0;
  std::size_t synced_ = 0;
  std::size_t behind_ = 0;
  std::size_t streams_ = 0;
  std::uint64_t told_ = 0;
  std::uint64_t told_bytes_ = 0;
  std::vector<std::unique_ptr<Walk>> walks_;
  std::size_t turn_ = 0;  // the walk to advance next
  WatcherList waiting_;   // for a walk: all are ahead of them
  Revision waiting_from_;  // none of those needs anything below
  Searches searches_{limits_.search};
  NarrowQueue prompt_;  // Watchers that are new or near the end.
  NarrowQueue paced_;   // The other narrow watchers, which History may hold back.
  std::uint64_t narrow_turns_ = 0;
  bool had_history_ = false;
  std::vector<Watcher*> refused_;
  std::vector<std::pair<Watcher*, Error>> damaged_;  // They need damaged records of the slice.
  std::vector<Stream*> resumed_;         // their sinks are ready again, and they have parked watchers
  std::vector<Stream*> asking_;          // for progress
  std::vector<LocalWatch*> to_call_;     // null: gone meanwhile
  bool stepping_ = false;
};

}  // namespace etcd::watch
