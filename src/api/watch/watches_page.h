// /debug/watches: the watches that are furthest behind. docs/internals/pages.md describes its JSON.
//
// Watches are not counted as they go. The page visits the loops one after the other, and looks at a
// limited number of watches in each pass. It may miss a watch that begins or ends meanwhile.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "api/watch/watch_session.h"
#include "base/unique_function.h"

namespace etcd::api {

inline constexpr std::size_t kMaxRowsOfWatchesPage = 100;
inline constexpr std::size_t kWatchesPerPass = 10'000;

// Any thread. `done` gets the JSON on the loop of the last lane. `lanes` must not be empty.
void collect_watches(std::vector<WatchLane*> lanes, base::UniqueFunction<void(std::string)> done);

}  // namespace etcd::api
