// Which history has taken the place of which. Pure.
//
// A restore in place gives the new cluster a mark that names the cluster it replaces. The high half
// of the new history id is that mark. Histories that are linked by marks form a lineage.
//
// A mark alone proves little: the old cluster may run on, and an old disk with a mark may return.
// So a history succeeds another one only if it began after that one's end, in time and in
// revisions.
#pragma once

#include <cstdint>
#include <vector>

#include "archive/history.h"
#include "base/ids.h"

namespace etcd::archive {

// A mark is never 0.
std::uint32_t mark_of_cluster(ClusterId cluster);
// The mark of the first cluster in the lineage of `history`, as far as `all` reach back.
std::uint32_t lineage_of(const History& history, const std::vector<HistoryPtr>& all);
// The histories in the lineage of a member's data. The data belongs to `cluster`, which may have no
// history yet, and has `mark` from its restore. Either is 0 if it is unknown.
std::vector<HistoryPtr> histories_related_to(ClusterId cluster, std::uint32_t mark,
                                             const std::vector<HistoryPtr>& all);

// The mark for a cluster that takes the place of `history` at the time `now_ms`. If a clock was
// ahead, times cannot show that the new cluster began later. The mark then names the exact end of
// the history, and holds until the old cluster writes again.
std::uint32_t mark_for_successor(const HistoryPtr& history, const std::vector<HistoryPtr>& all,
                                 std::int64_t now_ms);

bool succeeds(const History& later, const History& earlier, const std::vector<HistoryPtr>& all);
// The histories that no other one succeeds.
std::vector<HistoryPtr> current_histories(const std::vector<HistoryPtr>& all);
// The only current history that succeeds `history`; without one, `history` itself.
HistoryPtr last_successor(const HistoryPtr& history, const std::vector<HistoryPtr>& all);

// Whether its cluster seems to run: it has just stored something, and no other history of its
// lineage has begun since then.
bool is_live(const History& history, const std::vector<HistoryPtr>& all, std::int64_t now_ms);

}  // namespace etcd::archive
