// Timeline: when a member saw each revision during the last hour. It gives times to the changes
// that the member stores late, after an outage or a hand-over. Pure.
//
// Owner: the LogWriter.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "archive/catalog.h"
#include "archive/log_format.h"
#include "base/ids.h"

namespace etcd::archive {

class Timeline {
 public:
  // Notes that `revision` is the cluster's newest one.
  void observe(std::int64_t time_ms, Revision revision);
  // Returns 0 before the first observation.
  std::int64_t observed_ms() const { return observed_ms_; }

  // The moments of a delta between two states. The last one is that of `to`.
  std::vector<Moment> between(const Reach& from, const Reach& to) const;

 private:
  // There is one for each revision that was seen first. The oldest has no `since_ms`.
  std::deque<Moment> moments_;
  std::int64_t observed_ms_ = 0;
};

}  // namespace etcd::archive
