// DiskState: what the stages tell each other about the member's disk space. It is a part of the
// Board. Without measurements it keeps its first values, which limit nothing.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>

namespace etcd::node {

struct DiskState {
  static constexpr std::int64_t kUnlimited = std::numeric_limits<std::int64_t>::max();
  static constexpr std::int64_t kUnknown = -1;

  // SpaceMeter writes these; space_rule.h says what they mean.
  std::atomic<bool> is_tight{false};
  std::atomic<bool> is_low{false};
  std::atomic<bool> is_full{false};
  std::atomic<bool> is_exhausted{false};
  std::atomic<std::int64_t> usable_bytes{kUnlimited};
  std::atomic<std::int64_t> max_in_flight_bytes{kUnlimited};
  std::atomic<std::int64_t> movable_bytes{kUnlimited};

  // FlushStage writes these.
  std::atomic<std::int64_t> db_in_use_bytes{0};
  std::atomic<std::int64_t> db_free_bytes{kUnknown};  // The free pages that it can reuse.
  std::atomic<bool> flush_waits{false};

  // DiskAlarm writes these.
  std::atomic<bool> has_alarm{false};
  std::atomic<bool> others_have_space{false};  // They are a quorum without this member.
  std::atomic<bool> should_hand_over{false};   // It is full, and the cluster needs no alarm.

  // DiskStage writes this. The WAL has released the segments with lower sequence numbers.
  std::atomic<std::uint64_t> first_needed_segment{0};

  // The member keeps its last space for a snapshot, as long as no quorum needs its entries.
  bool declines_entries() const { return is_exhausted.load() && others_have_space.load(); }
};

}  // namespace etcd::node
