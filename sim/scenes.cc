// Scenes: what is rare by chance, brought about on purpose, under the same load and the same checks.
#include <algorithm>

#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kLimitNs = 20 * kSecond;

}  // namespace

void World::play() {
  const std::int64_t end_ns = scheduler_.now_ns() + profile_.duration_ns;
  while (!violation_ && scheduler_.now_ns() < end_ns) {
    play_scene();
    network_.mend_all();
    network_.set_filter({});
    start_all();
    pass(kSecond);
  }
}

void World::play_scene() {
  switch (profile_.scene) {
    case Scene::kNone:
    case Scene::kSecondHistory: return;  // It is played once, by run().
    case Scene::kFigureEight: return play_figure_eight();
    case Scene::kSnapshotDuringDefragmentation:
      return snapshot_during([](Member& leader, Member& behind) {
        for (Member* member : {&leader, &behind}) member->run([](node::LocalNode& node) { node.defragment(0, [](Status) {}); });
      });
    case Scene::kSnapshotDuringCompaction: return snapshot_during([this](Member&, Member&) { compact(); });
    case Scene::kSnapshotToLearner: return snapshot_to_learner();
    case Scene::kTwoSnapshots: return two_snapshots();
    case Scene::kSenderDies: return sender_dies();
    case Scene::kLateSnapshot: return late_snapshot();
    case Scene::kPowerLossDuringInstallation: return power_loss_during_installation();
    case Scene::kAloneByForce: return alone_by_force();
    case Scene::kDiskHangs: return disk_hangs();
    case Scene::kDbAheadOfLog: return db_ahead_of_log();
    case Scene::kLeaderStandsStill: return leader_stands_still();
    case Scene::kRollingRestart: return restart_each_in_turn();
    case Scene::kOneDbStaysFull: return one_db_stays_full();
    case Scene::kShrinkUnderSnapshots: return shrink_under_snapshots();
    case Scene::kSuspendedHost: return suspend_host();
    case Scene::kRottingDb: return rotting_db();
    case Scene::kRottingDisks: return play_rotting_disks();
    case Scene::kStatefulSet: return play_stateful_set();
    case Scene::kDamagedSnapshot: return damaged_snapshot();
    case Scene::kDamageUnderIndexFile: return damage_under_index_file();
    case Scene::kLogFallsBehind: return log_falls_behind();
    case Scene::kLeaderDiskStaysSlow: return leader_disk_stays_slow();
    case Scene::kOneMemberDiffers: return one_member_differs();
    case Scene::kBadLinks: return play_bad_links();
    case Scene::kStaleReads: return play_stale_reads();
    case Scene::kLostProposals: return play_lost_proposals();
    case Scene::kPair: return play_pair();
  }
}

void World::start_all() {
  for (const auto& member : members_) member->start();
}

Member* World::wait_for_leader() {
  wait_until([this] { return leader() != nullptr; }, kLimitNs);
  return leader();
}

// A follower that hears nothing until the leader has dropped what it would need; it hears everything again when this returns.
Member* World::leave_behind() {
  Member* leading = wait_for_leader();
  if (leading == nullptr) return nullptr;
  const auto is_other = [&](const auto& member) { return member.get() != leading && member->is_up(); };
  const auto found = std::ranges::find_if(members_, is_other);
  if (found == members_.end()) return nullptr;
  Member* behind = found->get();
  for (const auto& other : members_) {
    if (other.get() == behind) continue;
    network_.cut(*behind, *other);
    network_.cut(*other, *behind);
  }
  const auto is_behind = [&] {
    Member* now_leading = leader();
    return now_leading != nullptr && now_leading != behind && status_of(*now_leading).compacted > status_of(*behind).last;
  };
  const bool left = wait_until(is_behind, kLimitNs);
  network_.mend_all();
  return left ? behind : nullptr;
}

bool World::wait_for_transfer(Member& to) {
  const std::int64_t end_ns = scheduler_.now_ns() + kLimitNs;
  while (!violation_ && scheduler_.now_ns() < end_ns) {
    if (network_.sending_to(to).from != nullptr) return true;
    pass(100 * kMicrosecond);
  }
  return false;
}

bool World::wait_for_catching_up(Member& member) {
  const auto has_caught_up = [&] {
    Member* leading = leader();
    if (leading == nullptr || !member.is_up()) return false;
    const LogIndex compacted = status_of(*leading).compacted;
    return status_of(member).applied >= compacted;
  };
  return wait_until(has_caught_up, kLimitNs);
}

void World::snapshot_during(const std::function<void(Member&, Member&)>& act) {
  Member* behind = leave_behind();
  if (behind == nullptr || !wait_for_transfer(*behind)) return;
  const std::int64_t end_ns = scheduler_.now_ns() + static_cast<std::int64_t>(rng_.below(300 * kMillisecond));
  while (!violation_ && scheduler_.now_ns() < end_ns) {
    if (Member* leading = leader()) act(*leading, *behind);
    pass(static_cast<std::int64_t>(rng_.below(20 * kMillisecond)));
  }
  if (rng_.one_in(2)) behind->end(true);
  behind->start();
  scenes_played_ += wait_for_catching_up(*behind) ? 1 : 0;
}

// It begins with nothing, and the log does not go back so far.
void World::snapshot_to_learner() {
  if (leave_behind() == nullptr) return;
  const std::size_t before = members_.size();
  if (!changing_members_) add_member(true);
  if (!wait_until([&] { return members_.size() > before; }, kLimitNs)) return;
  Member& learner = *members_.back();
  if (!wait_for_catching_up(learner)) return;
  ++scenes_played_;
  wait_until([&] { return !changing_members_; }, kLimitNs);
  rng_.one_in(2) ? promote_member() : remove_member(learner);
  wait_until([&] { return !changing_members_; }, kLimitNs);
}

// The second is sent when the first has just come: before, while or after it is installed.
void World::two_snapshots() {
  Member* behind = leave_behind();
  if (behind == nullptr || !wait_for_transfer(*behind)) return;
  const std::uint64_t delivered = network_.snapshots_delivered();
  wait_until([&] { return network_.snapshots_delivered() > delivered; }, kLimitNs);
  pass(static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(4 * profile_.sync_ns))));
  for (const auto& other : members_) {
    if (other.get() != behind) network_.cut(*behind, *other);  // what it says of the first is not heard
  }
  pass(static_cast<std::int64_t>(rng_.below(kSecond)));
  network_.mend_all();
  wait_until([&] { return network_.snapshots_delivered() > delivered + 1; }, 3 * kSecond);
  if (rng_.one_in(2)) behind->end(true);
  behind->start();
  scenes_played_ += wait_for_catching_up(*behind) && network_.snapshots_delivered() > delivered + 1 ? 1 : 0;
}

void World::sender_dies() {
  Member* behind = leave_behind();
  if (behind == nullptr || !wait_for_transfer(*behind)) return;
  const int parts = static_cast<int>(rng_.below(6));
  const auto is_half_way = [&] { return network_.sending_to(*behind).from == nullptr || network_.sending_to(*behind).parts >= parts; };
  while (!violation_ && !is_half_way()) pass(100 * kMicrosecond);
  Member* sender = network_.sending_to(*behind).from;
  if (sender == nullptr) return;
  sender->end(rng_.one_in(2));
  scenes_played_ += wait_for_catching_up(*behind) ? 1 : 0;
}

// Raft hears of it when a newer one is there already, or the log has come by itself.
void World::late_snapshot() {
  network_.delay_next_snapshot(static_cast<std::int64_t>(rng_.below(4 * kSecond)));
  Member* behind = leave_behind();
  if (behind == nullptr || !wait_for_transfer(*behind)) return;
  scenes_played_ += wait_for_catching_up(*behind) ? 1 : 0;
  wait_until([this] { return !network_.has_late_snapshot(); }, 4 * kSecond);
}

// Of all members, when the one that installs comes to one more operation of its disk than the time before.
void World::power_loss_during_installation() {
  constexpr std::uint64_t kSteps = 40;
  for (std::uint64_t operations = 1 + rng_.below(5); operations < kSteps && !violation_; operations += 1 + rng_.below(5)) {
    Member* behind = leave_behind();
    if (behind == nullptr || !wait_for_transfer(*behind)) return;
    const std::uint64_t life = behind->life();
    behind->lose_power_in(operations);
    wait_until([&] { return behind->life() != life; }, 2 * kSecond);
    for (const auto& member : members_) {
      if (member->is_up()) member->end(true);
    }
    start_all();
    scenes_played_ += wait_for_catching_up(*behind) ? 1 : 0;
  }
}

// All but one are lost for good, and this one goes on as a cluster of its own, which grows again. What is acknowledged and not known to be committed to
// the one that is left is lost with the others, as in etcd; so all is at rest when it happens, and then nothing may be.
void World::alone_by_force() {
  if (wait_for_leader() == nullptr) return;
  if (rng_.one_in(2) && !changing_members_) {
    const std::size_t before = members_.size();
    add_member(true);  // it may be the one
    if (!wait_until([&] { return members_.size() > before; }, kLimitNs) || !wait_for_catching_up(*members_.back())) return;
  }
  const bool is_forced = rng_.one_in(4);  // Otherwise the operator runs `etcdutl recover`.
  if (is_forced && (!quiet_clients() || !wait_for_a_quiet_second())) return;
  Member* left = is_forced ? go_on_alone() : recover_lost_quorum();
  for (const auto& client : clients_) client->go_on();
  if (left == nullptr) return;
  pass(static_cast<std::int64_t>(rng_.below(kSecond)));
  if (rng_.one_in(2)) left->end(rng_.one_in(2));
  left->start();
  grow();
  grow();
  scenes_played_ += wait_for_catching_up(*members_.back()) ? 1 : 0;
}

// Whoever leads can do nothing for anybody then: the others go on with another leader, which it follows once its disk answers again.
void World::disk_hangs() {
  constexpr std::int64_t kHangsNs = 12 * kSecond;
  Member* stuck = wait_for_leader();
  if (stuck == nullptr) return;
  stuck->hang_disk(kHangsNs);
  const auto has_successor = [&] {
    Member* leading = leader();
    return leading != nullptr && leading != stuck;
  };
  if (!wait_until(has_successor, kHangsNs)) return violate(stuck, "leads on though its disk hangs");
  pass(static_cast<std::int64_t>(rng_.below(kSecond)));
  stuck->heal();
  scenes_played_ += wait_for_catching_up(*stuck) ? 1 : 0;
}

// All that the member loses the others have, and its db. It may lose power again at any step until
// the log has caught up.
void World::db_ahead_of_log() {
  const bool rests = quiet_clients() && wait_for_a_quiet_second();
  Member& behind = *members_[rng_.below(members_.size())];
  if (rests) {
    // The entries that add the founders were synced before the first start.
    const std::uint64_t later_entries = status_of(behind).last.value - members_.size();
    for (const auto& member : members_) member->end(false);
    pass(3 * kSecond);  // what is on its way speaks to a log that has everything
    behind.shorten_log(std::min(1 + rng_.below(8), later_entries));
    behind.lose_power_in(1 + rng_.below(60));
    start_all();
  }
  for (const auto& client : clients_) client->go_on();
  pass(static_cast<std::int64_t>(rng_.below(kSecond)));
  if (rng_.one_in(2) && behind.is_up()) behind.end(true);
  behind.start();
  scenes_played_ += rests && wait_for_catching_up(behind) ? 1 : 0;
}

// By its own clock a lease is over when it goes on. The next leader has given that lease more time.
void World::leader_stands_still() {
  Member* still = wait_for_leader();
  if (still == nullptr) return;
  const std::int64_t election_ns = 10 * profile_.heartbeat_ns;
  std::int64_t left_ns = 0;  // of the lease that lasts longest
  const auto has_lease = [&] {
    left_ns = 0;
    still->run([&](node::LocalNode& node) {
      const lease::Lessor& lessor = node.machine().lessor();
      if (!lessor.is_primary()) return;
      for (const lease::LeaseEnd& end : lessor.list({}).items)
        left_ns = std::max(left_ns, end.expiry_ns - still->monotonic_ns());
    });
    return left_ns > 3 * election_ns;
  };
  if (!wait_until(has_lease, kLimitNs) || leader() != still) return;
  const auto late_ns = rng_.below(static_cast<std::uint64_t>(election_ns));
  still->pause(left_ns + static_cast<std::int64_t>(late_ns));
  pass(left_ns + 2 * election_ns);
  scenes_played_ += leader() != still && wait_for_catching_up(*still) ? 1 : 0;
}

// As for an upgrade, under load. A stop may come at any moment of what its member is at: a snapshot
// that it gets or sends, a defragmentation, a compaction, a change of members.
void World::restart_each_in_turn() {
  for (std::size_t i = 0; i < members_.size() && !violation_; ++i) {
    Member* stopped = members_[i].get();
    if (!stopped->is_up()) continue;
    switch (rng_.below(6)) {
      case 0:
        if (Member* behind = leave_behind(); behind != nullptr && wait_for_transfer(*behind)) {
          if (rng_.one_in(3))
            stopped = network_.sending_to(*behind).from;
          else
            stopped = behind;
          pass(static_cast<std::int64_t>(rng_.below(100 * kMillisecond)));
        }
        break;
      case 1: stopped->run([](node::LocalNode& node) { node.defragment(0, [](Status) {}); }); break;
      case 2: compact(); break;
      case 3: update_member(*stopped); break;
      case 4: move_leader(); break;
      default: break;
    }
    pass(static_cast<std::int64_t>(rng_.below(30 * kMillisecond)));
    if (stopped == nullptr) continue;
    stopped->stop();
    if (rng_.one_in(3)) pass(static_cast<std::int64_t>(rng_.below(3 * kSecond)));
    stopped->start();
    if (!wait_for_catching_up(*stopped)) return;
  }
  ++scenes_played_;
}

bool World::quiet_clients() {
  for (const auto& client : clients_) client->stop();
  return wait_until([this] { return !changing_members_ && std::ranges::all_of(clients_, &Client::is_idle) && is_at_rest(); }, kLimitNs);
}

// At rest, and for so long that what is known to be committed and what is in the dbs is written, too.
bool World::wait_for_a_quiet_second() {
  const auto newest = [this] {
    LogIndex applied;
    for (const auto& member : members_) {
      if (member->is_up()) member->run([&](node::LocalNode& node) { applied = std::max(applied, node.status().applied); });
    }
    return applied;
  };
  return wait_until(
      [&] {
        if (!is_at_rest()) return false;
        const LogIndex before = newest();
        pass(kSecond);
        return is_at_rest() && newest() == before;
      },
      kLimitNs);
}

// Any of them: a learner becomes a voter by that.
Member* World::go_on_alone() {
  Member* left = any_up();
  for (const auto& member : members_) {
    if (member.get() == left) continue;
    member->remove();
    if (member->is_up()) member->end(true);
  }
  left->end(false);  // with power, for the last that it knows to be committed is written and not synced, as in etcd
  trace_.add(scheduler_.now_ns(), left->number(), "goes on alone");
  left->start_alone();
  const bool leads = wait_until([&] { return leader() == left; }, kLimitNs);
  if (!leads || members_known().size() != 1) violate(left, "does not go on as the only member of its cluster");
  return leads ? left : nullptr;
}

void World::grow() {
  const std::size_t before = members_.size();
  if (!wait_until([&] { return !changing_members_ && leader() != nullptr; }, kLimitNs)) return;
  add_member();
  if (!wait_until([&] { return members_.size() > before; }, kLimitNs) || !wait_for_catching_up(*members_.back())) return;
  if (!changing_members_) promote_member();
  wait_until([&] { return !changing_members_; }, kLimitNs);
}

}  // namespace etcd::sim
