// Two hubs watch the same random history. One only scans, and never lags. The other prefers the
// index, takes tiny steps, and has a slow sink. Both must deliver the same events.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>

#include "base/rng.h"
#include "watch/testing/hub_rig.h"

namespace etcd::watch {
namespace {

class TwoHubs : private Host {
 public:
  explicit TwoHubs(std::uint64_t seed) : rng_(seed) {}

  void run(int rounds) {
    for (int i = 0; i < rounds && !::testing::Test::HasFailure(); ++i) act();
    for (int i = 0; step_index() || index_.hub.slow_watchers() > 0; ++i) ASSERT_LT(i, 100'000);
    for (const auto& [id, watch] : watches_) {
      EXPECT_TRUE(watch.has_ended || (watch.missing.empty() && !watch.must_end)) << "watch " << id;
    }
  }
  int loaded_indexes() const { return store_.loaded_indexes(); }

 private:
  struct Side {
    Side(Host& host, const HubLimits& limits) : hub(host, {}, limits) {}
    Hub hub;
    testing::KeepingSink sink;
    Stream stream{hub, sink};
  };
  struct Watch {
    std::deque<testing::SeenEvent> missing;  // Only the scan has delivered these.
    std::int64_t known = 0;                  // The client has all events up to this revision.
    bool must_end = false;
    bool has_ended = false;
  };

  mvcc::ReadViewRef view() override { return store_.view(); }
  void wake() override {}

  HubLimits draw_limits() {
    return {.slice = {.changes = 1 + rng_.below(40), .bytes = 1 + rng_.below(2000)},
            .gentle_slice = {.changes = 1},
            .near = below(30),
            .search = {.min_history = 0,
                       .lookup_cost = rng_.one_in(4) ? 4 : 0,
                       .work = 1 + rng_.below(100),
                       .changes = 1 + rng_.below(10),
                       .kept_changes = 1 + rng_.below(40),
                       .kept = 1 + rng_.below(16)}};
  }
  std::int64_t below(std::int64_t end) {
    return static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(end)));
  }
  // The keys fill several leaves, and the first keys have long histories.
  std::int64_t draw_key() { return below(rng_.one_in(3) ? 4 : 400); }
  static std::string key(std::int64_t number) { return std::to_string(1000 + number); }

  void act() {
    write();
    step_scan();
    if (rng_.one_in(40)) compact();
    if (rng_.one_in(4)) store_.store().step_compaction(1);
    if (rng_.one_in(8)) store_.flush();
    if (rng_.one_in(30)) store_.save_index();
    if (rng_.one_in(40)) replace_store();
    if (rng_.one_in(60)) view()->cache_misses().note_miss();
    if (rng_.one_in(4)) begin_watch();
    if (rng_.one_in(3)) cancel(below(last_id_ + 1));
    if (rng_.one_in(8)) index_.stream.ask_progress(WatchId(below(last_id_ + 1)));
    index_.hub.skip(*view());
    for (auto steps = below(12); steps > 0; --steps) step_index();
  }

  void write() {
    mvcc::WriteTxn txn = store_.store().begin();
    for (auto puts = below(rng_.one_in(10) ? 40 : 3); puts > 0; --puts)
      txn.put(key(draw_key()), std::to_string(below(1'000'000)), LeaseId(0));
    // As in a nested Txn, this may delete a key that the same revision has put.
    const std::int64_t first = draw_key();
    const bool deletes =
        rng_.one_in(3) && !txn.delete_range(key(first), key(first + 1 + below(20))).empty();
    const Revision revision = txn.commit();
    if (deletes) deletions_.push_back(revision);
  }

  void compact() {
    if (deletions_.empty()) return;
    const Revision deletion = deletions_[rng_.below(deletions_.size())];
    (void)store_.store().compact(rng_.one_in(4) ? deletion.prev() : deletion);
  }

  // The hubs continue with another index, as after a leader's snapshot.
  void replace_store() {
    store_.flush();
    store_.restart();
  }

  void begin_watch() {
    const std::int64_t first = draw_key();
    const std::string begin = key(first);
    std::string end = rng_.one_in(3) ? "" : key(first + 1 + below(150));
    if (rng_.one_in(10)) end.assign(1, '\0');
    const std::int64_t oldest = std::max<std::int64_t>(view()->compact_revision().value - 1, 1);
    const std::int64_t start =
        oldest + below(rng_.one_in(2) ? 3 : view()->revision().value + 3 - oldest);
    for (auto copies = rng_.one_in(3) ? 3 : 1; copies > 0; --copies) {
      begin_watch({.key = begin,
                   .range_end = end,
                   .start = Revision(start),
                   .prev_kv = rng_.one_in(2),
                   .no_put = rng_.one_in(6),
                   .no_delete = rng_.one_in(6)});
    }
  }

  void begin_watch(const WatchRequest& request) {
    watches_[++last_id_].known = request.start.value - 1;
    ASSERT_TRUE(scan_.stream.watch(WatchId(last_id_), request));
    ASSERT_TRUE(index_.stream.watch(WatchId(last_id_), request));
    step_scan();
  }

  void cancel(std::int64_t id) {
    scan_.stream.cancel(WatchId(id));
    index_.stream.cancel(WatchId(id));
    watches_.erase(id);
  }

  void step_scan() {
    while (scan_.hub.step()) {
    }
    for (const testing::Seen& call : std::exchange(scan_.sink.seen, {})) {
      Watch& watch = watches_.at(call.id);
      watch.must_end = call.what == testing::Seen::What::kCompacted;
      watch.missing.insert(watch.missing.end(), call.events.begin(), call.events.end());
    }
  }

  bool step_index() {
    if (rng_.one_in(2)) {
      index_.sink.make_room(1 + rng_.below(8));
      index_.stream.sink_is_ready();
    }
    const bool has_more = index_.hub.step(static_cast<History>(rng_.below(3)));
    for (const testing::Seen& call : std::exchange(index_.sink.seen, {})) check(call);
    return has_more;
  }

  void check(const testing::Seen& call) {
    Watch& watch = watches_.at(call.id);
    ASSERT_FALSE(watch.has_ended || call.what == testing::Seen::What::kDamaged) << call.text();
    if (call.what == testing::Seen::What::kCompacted) {
      watch.has_ended = true;
      ASSERT_EQ(call.revision, view()->compact_revision().value);
      ASSERT_GT(call.revision, watch.known + 1);
      return;
    }
    for (const testing::SeenEvent& event : call.events) check(event, watch);
    watch.known = call.revision;
    ASSERT_TRUE(watch.missing.empty() || watch.missing.front().revision > call.revision)
        << call.text();
  }

  // At the compact revision, a later reader lacks the previous values. It may also lack a change
  // that the same revision has overwritten, once the db has dropped it.
  void check(const testing::SeenEvent& event, Watch& watch) {
    while (event.revision <= view()->complete_from().value && is_overwritten(watch.missing) &&
           watch.missing.front().kv != event.kv)
      watch.missing.pop_front();
    ASSERT_FALSE(watch.missing.empty()) << event.key << " at " << event.revision;
    const testing::SeenEvent& scanned = watch.missing.front();
    ASSERT_EQ(event.kv, scanned.kv);
    ASSERT_EQ(event.is_delete, scanned.is_delete);
    const bool has_previous = event.revision > view()->compact_revision().value;
    ASSERT_EQ(event.prev_kv, has_previous ? scanned.prev_kv : std::nullopt);
    watch.missing.pop_front();
  }

  static bool is_overwritten(const std::deque<testing::SeenEvent>& events) {
    return std::ranges::count_if(events, [&](const testing::SeenEvent& event) {
             return event.revision == events.front().revision && event.key == events.front().key;
           }) > 1;
  }

  base::Rng rng_;
  mvcc::testing::StoreRig store_;
  Side scan_{*this, {.search = {.min_history = INT64_MAX}}};
  Side index_{*this, draw_limits()};
  std::map<std::int64_t, Watch> watches_;
  std::int64_t last_id_ = 0;
  std::vector<Revision> deletions_;
};

TEST(NarrowProperty, DeliversTheSameEventsFromTheIndexAsFromTheScan) {
  int loaded_indexes = 0;
  for (std::uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    TwoHubs hubs(seed);
    hubs.run(250);
    loaded_indexes += hubs.loaded_indexes();
  }
  EXPECT_GT(loaded_indexes, 20);
}

}  // namespace
}  // namespace etcd::watch
