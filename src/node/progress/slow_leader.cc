#include "node/progress/slow_leader.h"

#include <algorithm>

namespace etcd::node {

namespace {

// An entry is slow if it takes several times as long here as on a quorum, and at least as long as
// etcd's documentation allows for the 99th percentile of a sync.
constexpr int kMinSlowdown = 4;
constexpr std::chrono::milliseconds kMinSlowWrite(10);
// A slow entry raises a score by one, and any other lowers it by two. A disk stays slow if the
// score is high and has not been 0 for so many election timeouts. A single stall is no reason for a
// new leader, and a single fast write is no reason to keep this one.
constexpr int kMinSlowScore = 8;
constexpr int kMaxSlowScore = 32;
constexpr int kMinSlowElections = 10;

}  // namespace

std::optional<SlowLeader::Timing> SlowLeader::observe(const Log& log) {
  const std::optional<Timing> reason = timed_ ? judge(log) : std::nullopt;
  if (!timed_ && log.last > log.durable && log.last > log.committed) {
    timed_ = TimedEntry{.index = log.last, .appended = log.now, .committed = std::nullopt};
  }
  if (transferred_ && log.now - *transferred_ >= kMinTimeBetweenTransfers) transferred_.reset();
  if (!reason || transferred_ || !log.may_hand_over) return std::nullopt;
  transferred_ = log.now;
  return reason;
}

bool SlowLeader::is_slow() const {
  return transferred_ || score_ >= kMinSlowScore;
}

void SlowLeader::reset() {
  timed_.reset();
  score_ = 0;
}

std::optional<SlowLeader::Timing> SlowLeader::judge(const Log& log) {
  if (!timed_->committed && log.committed >= timed_->index) timed_->committed = log.now;
  const Timing timing{.local = log.now - timed_->appended,
                      .quorum = timed_->committed.value_or(log.now) - timed_->appended};
  const bool is_slow =
      timing.local >= kMinSlowWrite && timing.local >= kMinSlowdown * timing.quorum;
  const bool is_durable = log.durable >= timed_->index;
  if (score_ == 0) slow_since_ = timed_->appended;
  if (is_durable) {
    timed_.reset();
    score_ = std::clamp(score_ + (is_slow ? 1 : -2), 0, kMaxSlowScore);
  }
  if (!is_slow) return std::nullopt;
  const Duration slow_for = log.now - slow_since_;
  const bool stays_slow =
      score_ >= kMinSlowScore && slow_for >= kMinSlowElections * options_.election_timeout;
  const bool nears_limit = slow_for >= options_.election_timeout &&
                           log.unpersisted_committed_bytes > options_.max_apply_ahead_bytes / 2;
  return stays_slow || nears_limit ? std::optional(timing) : std::nullopt;
}

}  // namespace etcd::node
