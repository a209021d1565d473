// Scenes in which one member's disk is far behind the disks of the others.

#include <algorithm>

#include "sim/world.h"

namespace etcd::sim {

// The member keeps applying while its WAL stalls. Then it loses power, alone or with all others.
void World::log_falls_behind() {
  if (wait_for_leader() == nullptr) return;
  pass(2 * kSecond);
  Member& behind = *members_[rng_.below(members_.size())];
  behind.hang_log(10 * kSecond);
  const auto is_ahead = [&] {
    const raft::RaftStatus status = status_of(behind);
    return status.applied > status.durable;
  };
  if (!wait_until(is_ahead, 2 * kSecond)) {
    return violate(&behind, "waits for its own disk though a quorum has stored the entries");
  }
  if (rng_.one_in(2)) add_member(true);
  pass(static_cast<std::int64_t>(rng_.below(2 * kSecond)));
  const bool is_alone = rng_.one_in(2);
  for (const auto& member : members_) {
    if (member->is_up() && (!is_alone || member.get() == &behind)) member->end(true);
  }
  behind.heal();
  start_all();
  scenes_played_ += wait_for_catching_up(behind) ? 1 : 0;
}

// The disk is too fast for the leader to step down, so only a transfer ends its term.
void World::leader_disk_stays_slow() {
  constexpr std::int64_t kSlowForNs = 30 * kSecond;
  constexpr std::int64_t kRoundTripsOfASync = 20;
  Member* slow = wait_for_leader();
  if (slow == nullptr) return;
  const std::int64_t round_trip_ns =
      profile_.sync_ns + 2 * (profile_.latency_ns + profile_.jitter_ns);
  const std::int64_t sync_ns = std::max(kRoundTripsOfASync * round_trip_ns, 40 * kMillisecond);
  slow->slow_disk(scheduler_.now_ns() + kSlowForNs, sync_ns / profile_.sync_ns);
  const auto has_successor = [&] {
    Member* leading = leader();
    return leading != nullptr && leading != slow;
  };
  if (!wait_until(has_successor, kSlowForNs)) {
    return violate(slow, "keeps leading though its disk stays far slower than the others");
  }
  slow->heal();
  scenes_played_ += wait_for_catching_up(*slow) ? 1 : 0;
}

}  // namespace etcd::sim
