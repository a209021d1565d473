#include "archive/succession.h"

#include <algorithm>

#include "archive/idle_marker.h"
#include "base/rng.h"

namespace etcd::archive {

namespace {

// Returns 0 if the history does not come from a restore in place.
std::uint32_t mark_in(const History& history) {
  const bool began_in_version_1 = history.history == history.cluster.value;
  return began_in_version_1 ? 0 : static_cast<std::uint32_t>(history.history >> 32);
}

// Release 1.1.0 always marks the very end of the history from which it restores.
std::uint32_t mark_of_end(const History& history) {
  base::Rng mixed(base::Rng(history.id).next() ^ end_of(history).index.value);
  return static_cast<std::uint32_t>(mixed.next()) | 1;
}

std::uint32_t own_or_inherited_mark(const History& history) {
  return mark_in(history) != 0 ? mark_in(history) : mark_of_cluster(history.cluster);
}

// This is later than the time of its end if a clock was set back.
std::int64_t latest_time_ms(const History& history) {
  std::int64_t latest = end_of(history).time_ms;
  for (const Base& base : history.bases) latest = std::max(latest, base.time_ms);
  for (const LogFile& file : history.logs) latest = std::max(latest, file.time_ms);
  for (const IdleMark& mark : history.idle_marks) latest = std::max(latest, mark.time_ms);
  return latest;
}

// Follows the marks back, from successor to predecessor.
std::uint32_t first_mark_before(std::uint32_t mark, const std::vector<HistoryPtr>& all) {
  for (std::size_t steps = 0; steps < all.size(); ++steps) {
    const auto named = std::ranges::find_if(all, [&](const HistoryPtr& one) {
      return (mark_in(*one) != 0 && mark_of_cluster(one->cluster) == mark) ||
             mark_of_end(*one) == mark;
    });
    if (named == all.end()) break;
    mark = own_or_inherited_mark(**named);
  }
  return mark;
}

}  // namespace

std::uint32_t mark_of_cluster(ClusterId cluster) {
  return static_cast<std::uint32_t>(base::Rng(cluster.value).next()) | 1;
}

std::uint32_t lineage_of(const History& history, const std::vector<HistoryPtr>& all) {
  return first_mark_before(own_or_inherited_mark(history), all);
}

std::vector<HistoryPtr> histories_related_to(ClusterId cluster, std::uint32_t mark,
                                             const std::vector<HistoryPtr>& all) {
  const std::uint32_t by_cluster = first_mark_before(mark_of_cluster(cluster), all);
  const std::uint32_t by_mark = first_mark_before(mark, all);
  std::vector<HistoryPtr> related = all;
  std::erase_if(related, [&](const HistoryPtr& history) {
    const std::uint32_t lineage = lineage_of(*history, all);
    return history->cluster != cluster && lineage != by_cluster && lineage != by_mark;
  });
  return related;
}

std::uint32_t mark_for_successor(const HistoryPtr& history, const std::vector<HistoryPtr>& all,
                                 std::int64_t now_ms) {
  const HistoryPtr last = last_successor(history, all);
  const bool was_ahead = latest_time_ms(*last) > now_ms + kMaxSilence.count();
  return was_ahead ? mark_of_end(*last) : lineage_of(*history, all);
}

bool succeeds(const History& later, const History& earlier, const std::vector<HistoryPtr>& all) {
  if (mark_in(later) == 0 || later.cluster == earlier.cluster) return false;
  if (mark_in(later) == mark_of_end(earlier)) return true;
  const Reach beginning = beginning_of(later);
  return latest_time_ms(earlier) <= beginning.time_ms &&
         end_of(earlier).revision <= beginning.revision &&
         lineage_of(later, all) == lineage_of(earlier, all);
}

std::vector<HistoryPtr> current_histories(const std::vector<HistoryPtr>& all) {
  std::vector<HistoryPtr> current = all;
  std::erase_if(current, [&](const HistoryPtr& history) {
    return std::ranges::any_of(
        all, [&](const HistoryPtr& other) { return succeeds(*other, *history, all); });
  });
  return current;
}

HistoryPtr last_successor(const HistoryPtr& history, const std::vector<HistoryPtr>& all) {
  std::vector<HistoryPtr> successors = current_histories(all);
  std::erase_if(successors, [&](const HistoryPtr& one) { return !succeeds(*one, *history, all); });
  return successors.size() == 1 ? successors.front() : history;
}

bool is_live(const History& history, const std::vector<HistoryPtr>& all, std::int64_t now_ms) {
  const std::int64_t end_ms = end_of(history).time_ms;
  // The history's own first base may bear a later time than the changes that follow it.
  const auto began_later = [&](const HistoryPtr& one) {
    return one.get() != &history && beginning_of(*one).time_ms > end_ms &&
           lineage_of(*one, all) == lineage_of(history, all);
  };
  return now_ms - end_ms < kMaxSilence.count() && std::ranges::none_of(all, began_later);
}

}  // namespace etcd::archive
