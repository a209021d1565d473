// Links that pass heartbeats, but not all else, and the priorities of leaders.

#include <algorithm>

#include "sim/world.h"

namespace etcd::sim {

namespace {

std::int64_t election_timeouts(const Profile& profile, std::int64_t count) {
  return count * 10 * profile.heartbeat_ns;
}

}  // namespace

// Each link of the member gets a fault of its own, or none.
void World::spoil_links(Member& member, std::size_t max_bytes) {
  const std::uint64_t common = rng_.below(6);
  for (const auto& other : members_) {
    if (other.get() == &member) continue;
    switch (rng_.one_in(2) ? common : rng_.below(6)) {
      case 0: network_.close_port(*other, member); break;
      case 1: network_.close_port(member, *other); break;
      case 2:
        network_.cut(member, *other);
        network_.cut(*other, member);
        break;
      case 3:
      case 4: network_.drop_large(member, *other, max_bytes); break;
      default: break;
    }
  }
}

bool World::has_sound_quorum(const Member& leading) {
  const auto works = [&](const auto& member) { return network_.is_sound(leading, *member); };
  return std::ranges::count_if(members_, works) > std::ssize(members_) / 2;
}

bool World::wait_for_highest_priority() {
  const auto is_highest = [this] {
    const Member* const leading = leader();
    return leading != nullptr && std::ranges::all_of(members_, [&](const auto& member) {
             return member->priority() <= leading->priority();
           });
  };
  if (wait_until(is_highest, election_timeouts(profile_, 200))) return true;
  violate(leader(), "leads though a healthy member has a higher priority");
  return false;
}

void World::play_bad_links() {
  clients_[0]->stop();
  if (!wait_for_highest_priority()) return;
  pass(election_timeouts(profile_, 3));
  wait_until([this] { return clients_[0]->is_idle(); }, election_timeouts(profile_, 30));
  Member& first = *leader();
  if (members_.size() == 3 && rng_.one_in(8)) return stay_without_a_successor(first);
  const Term term = status_of(first).term;
  spoil_links(rng_.one_in(3) ? *members_[rng_.below(members_.size())] : first, 0);
  clients_[0]->put_now(0, first, [](bool) {});
  const auto is_led_well = [this] { return leader() != nullptr && has_sound_quorum(*leader()); };
  if (!wait_until(is_led_well, election_timeouts(profile_, 10)))
    return violate(leader(), "does not hand over to members that reach each other");
  if (!takes_a_write(*leader())) return violate(leader(), "takes no write beside a bad link");
  const auto is_led_badly = [&] { return leader() != nullptr && !is_led_well(); };
  if (wait_until(is_led_badly, election_timeouts(profile_, 40)))
    return violate(leader(), "takes the lead though it has no quorum of sound links");
  if (has_sound_quorum(first) && status_of(first).term != term)
    return violate(&first, "has lost its term though it has a quorum of sound links");
  check_readiness(*wait_for_leader());
  network_.mend_all();
  scenes_played_ += wait_for_highest_priority() ? 1 : 0;
}

void World::check_readiness(Member& leading) {
  if (!takes_a_write(leading)) return violate(&leading, "takes no write beside a bad link");
  for (const auto& member : members_) {
    const auto is_ready_if_it_works = [&] {
      node::NodeStatus status;
      member->run([&](node::LocalNode& node) { status = node.status(); });
      const bool is_ready = status.leader != MemberId(0) && status.stall == node::Stall::kNone;
      return leader() != &leading || is_ready == network_.is_sound(leading, *member);
    };
    if (!wait_until(is_ready_if_it_works, election_timeouts(profile_, 10)))
      violate(member.get(), "is ready though it does not work, or works and is not ready");
  }
}

// Nothing commits, but this leader still confirms reads and renews leases. No other one would.
void World::stay_without_a_successor(Member& leading) {
  const Term term = status_of(leading).term;
  std::vector<Member*> others;
  for (const auto& member : members_) {
    if (member.get() != &leading) others.push_back(member.get());
  }
  others[0]->end(false);
  network_.drop_large(leading, *others[1], 0);
  clients_[0]->put_now(0, leading, [](bool) {});
  pass(election_timeouts(profile_, 20));
  if (leader() != &leading || status_of(leading).term != term)
    violate(&leading, "has stepped down though no other member can lead");
  clients_[0]->go_on();
  ++scenes_played_;
}

}  // namespace etcd::sim
