// The revision with which a cluster continues after it may have lost writes. Pure.
//
// The data does not show how far the cluster got, or whether another copy was recovered before. So
// the revision comes from a clock that counts faster than a cluster writes: 50,000 a second since
// 2020. That stays below kFirstLongRevision until 2083.
#pragma once

#include <chrono>

#include "base/ids.h"

namespace etcd::mvcc {

// Lua's JSON library writes numbers with 14 digits, so it rounds revisions from here on.
inline constexpr Revision kFirstLongRevision{100'000'000'000'000};

// Returns a revision above `highest`, the highest one that is known. `now` counts from 1970.
Revision revision_by_clock(Revision highest, std::chrono::nanoseconds now);

}  // namespace etcd::mvcc
