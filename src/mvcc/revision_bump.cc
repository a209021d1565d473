#include "mvcc/revision_bump.h"

#include <cstdint>

#include "mvcc/newest_revision.h"

namespace etcd::mvcc {

Revision revision_by_clock(Revision highest, std::chrono::nanoseconds now) {
  using namespace std::chrono;
  constexpr microseconds kTick{20};
  constexpr days kEpoch = sys_days(2020y / January / 1).time_since_epoch();
  // Releases up to 1.2.0 count microseconds since 1970. A cluster that has such revisions stays
  // with that clock, which is above all their bumps.
  const Revision of_clock(highest < kFirstLongRevision ? (now - kEpoch) / kTick : now / 1us);
  if (of_clock > highest) return of_clock;
  // A clock that is behind still sets two recoveries apart.
  return Revision(revision_far_above(highest).value + now / kTick % 1'000'000'000);
}

}  // namespace etcd::mvcc
