#include "watch/searches.h"

#include <algorithm>
#include <utility>

#include "watch/stream.h"
#include "watch/watched_ranges.h"

namespace etcd::watch {

namespace {

// Estimates how many changes a scan from `from` on would read, since a revision may have many.
// After a compaction, each live key may have a record that is older than any scan.
double changes_since(const mvcc::ReadView& view, Revision from) {
  const mvcc::KeyUsage all = view.index().usage(mvcc::KeyRange::all());
  const Revision oldest = view.complete_from();
  const auto changes = static_cast<double>(all.revisions - (oldest > Revision(0) ? all.keys : 0));
  const auto revisions_since = [&](Revision revision) {
    return static_cast<double>(view.revision().next().value - revision.value);
  };
  return revisions_since(from) * std::max(changes / std::max(revisions_since(oldest), 1.0), 1.0);
}

}  // namespace

bool Searches::is_worthwhile(const mvcc::ReadView& view, Revision from) const {
  return changes_since(view, from) >= static_cast<double>(limits_.min_history);
}

Searches::Answer Searches::find(const Watcher& watcher, const mvcc::ReadView& view, Revision to) {
  if (watcher.next <= view.compact_revision()) return {Outcome::kScanOneRevision};
  kept_.remove_if([&](const Kept& kept) { return kept.search.to() < kept.watcher->next; });
  if (const auto kept = std::ranges::find(kept_, &watcher, &Kept::watcher); kept != kept_.end())
    return step(kept->search, watcher, view);

  mvcc::IndexSearch::Options options{watcher.next, to, limits_.changes};
  const Answer answer = step(last_.emplace(options), watcher, view);
  if (answer.outcome != Outcome::kUnfinished) return answer;
  if (!make_room()) return {Outcome::kScanAll};
  options.max_changes = limits_.kept_changes;
  kept_.push_back({&watcher, mvcc::IndexSearch(options)});
  return answer;
}

// The watchers of a range share a scan, but may each look the records up again. That counts only
// if they have missed more than a single search finds. A search that cannot hold all its changes is
// repeated for the remainder.
Searches::Answer Searches::step(mvcc::IndexSearch& search, const Watcher& watcher,
                                const mvcc::ReadView& view) {
  if (!search.is_finished()) {
    work_ += search.step(view.index(), WatchedRanges::keys_of(*watcher.range), limits_.work);
    const bool is_long = std::cmp_greater(search.counted(), limits_.changes);
    const auto watchers = static_cast<double>(is_long ? watcher.range->behind.size() : 1);
    const auto repeats = static_cast<std::uint64_t>(search.counted()) / limits_.kept_changes;
    const std::uint64_t searching = repeats * search.work() / kKeysOfOneChange;
    const double cost = static_cast<double>(search.counted() * limits_.lookup_cost) +
                        static_cast<double>(searching);
    if (limits_.lookup_cost > 0 && cost * watchers > changes_since(view, watcher.next))
      return {Outcome::kScanAll};
  }
  if (!search.is_finished()) return {Outcome::kUnfinished};
  if (search.to() < watcher.next) return {Outcome::kScanOneRevision};
  return {Outcome::kFound, search.changes_from(watcher.next), search.to()};
}

// A client that has stopped reading must not keep a place for ever.
bool Searches::make_room() {
  if (kept_.size() >= limits_.kept)
    kept_.remove_if([](const Kept& kept) { return !kept.watcher->stream->is_ready(); });
  return kept_.size() < limits_.kept;
}

void Searches::forget(const Watcher& watcher) {
  kept_.remove_if([&](const Kept& kept) { return kept.watcher == &watcher; });
}

}  // namespace etcd::watch
