// Pace: slows down watchers that are far behind while clients write, for a limited time.
//
// The first kGraceNs of catching up have no pauses. After that, and while new revisions arrive, a
// pause follows each small slice. The pause is kPauses times the slice's duration, which includes
// sending, and has an upper limit. If more than two loops catch up, the grace shrinks and the
// pauses grow, so that all loops together get the share of two.
//
// The pauses shrink steadily, and end kPatienceNs after a watcher fell far behind. So writes delay
// a watcher by at most that time. Only time is measured, because the number of remaining revisions
// says little about their cost.
//
// Owner: the host of one hub. Pure: the caller passes the time.
#pragma once

#include <cstdint>

#include "base/ids.h"
#include "watch/hub.h"

namespace etcd::watch {

class Pace {
 public:
  // Writers at work bring another revision within that time.
  static constexpr std::int64_t kQuietNs = 50'000'000;
  // A thousand watches that resume after a restart need several tenths of a second together. With
  // pauses they would be slower than in etcd, and a compaction could end them.
  static constexpr std::int64_t kGraceNs = 1'000'000'000;
  // As many as keep what two loops take of the cores that writers need, too, to a few percent.
  static constexpr std::int64_t kPauses = 32;
  static constexpr std::int64_t kLongestPauseNs = 40'000'000;
  static constexpr std::int64_t kPatienceNs = 30'000'000'000;
  // After so long without anybody far behind the next one finds all of the patience. Less is no end: a client may take what it is told bit by bit.
  static constexpr std::int64_t kForgottenNs = 1'000'000'000;
  // What sending costs once the step is over, for each byte: copying it, and as much for whoever receives it here.
  static constexpr std::int64_t kByteNs = 1;
  // Slices come by so much too early, or make good so much that they came too late: timers tick in milliseconds.
  static constexpr std::int64_t kSlackNs = 1'000'000;

  // What a step at `now_ns` may do; `newest` is the revision published.
  History next(Revision newest, std::int64_t now_ns);
  // That step ended, and gave its sinks so many bytes. `is_behind`: somebody is still far behind.
  // `loops` counts the loops of the process on which somebody is.
  void ended(std::int64_t now_ns, std::uint64_t bytes, bool is_behind, int loops = 1);
  // When to step again for those far behind. Now, if that is not later than now.
  std::int64_t due_ns() const { return due_ns_ - kSlackNs; }

 private:
  static constexpr std::int64_t kLongAgo = INT64_MIN / 2;

  History allowed(std::int64_t now_ns) const;
  std::int64_t patience_ns(std::int64_t now_ns) const;

  Revision newest_{0};
  std::int64_t written_ns_ = kLongAgo;  // when a new revision was seen
  std::int64_t since_ns_ = kLongAgo;    // somebody has been far behind
  std::int64_t behind_ns_ = kLongAgo;   // when somebody last was
  History history_ = History::kFast;    // of the last step
  std::int64_t began_ns_ = 0;           // likewise
  std::int64_t due_ns_ = 0;
  std::int64_t worked_ns_ = 0;  // The work since `since_ns_`.
};

}  // namespace etcd::watch
