// Two voters with a witness. Random faults seldom hit the few milliseconds of a pairing, so these
// scenes aim at them. Only worlds without random faults are judged by whether they fail over.

#include <algorithm>

#include "policy/witness/note.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kPairLimitNs = 4 * kSecond;
// It covers the first probations.
constexpr std::int64_t kCalmPairLimitNs = 90 * kSecond;

}  // namespace

void World::play_pair() {
  if (pair_voters().empty()) return;  // No member has applied the member list yet.
  if (pair_voters().size() > 2) return shrink_to_a_pair();
  if (profile_.replicas && members_.size() == 2 && !changing_members_) add_member(true);
  const bool is_calm = profile_.total_trouble() == 0;
  tickets_.set_flaky(!is_calm);
  if (!wait_for_pair(is_calm ? kCalmPairLimitNs : kPairLimitNs) && is_calm)
    return violate(nullptr, "the members do not pair, though nothing is wrong");
  const std::vector<Member*> voters = pair_voters();
  if (voters.size() != 2) return;
  const std::size_t first = rng_.below(2);
  Member& one = *voters[first];
  Member& other = *voters[1 - first];
  ++scenes_played_;
  tickets_.delay_a_read(0);
  if (!is_calm) return rng_.one_in(4) ? split_pair(one, other) : disturb_a_pairing(one, other);
  switch (rng_.below(11)) {
    case 0: return fail_over(one, other);
    case 1: return fail_inside_a_pairing();
    case 2: return roll_back_a_disk(one, other);
    case 3: return promote_unnoticed();
    case 4: return replace_partner(one, other);
    case 5: return restart_a_holder(one, other);
    case 6: return go_alone_during_an_offer(one, other);
    case 7: return repeat_an_offer_after_a_rollback(one, other);
    case 8:
    case 9: return lose_a_win(one, other);
    default: return split_pair(one, other);
  }
}

std::vector<Member*> World::pair_voters() {
  std::vector<Member*> voters;
  for (const cluster::Member& known : members_known()) {
    for (const auto& member : members_) {
      if (member->id() == known.id && !known.is_learner) voters.push_back(member.get());
    }
  }
  return voters;
}

bool World::wait_for_pair(std::int64_t limit_ns) {
  const auto are_paired = [this] {
    const std::vector<Member*> voters = pair_voters();
    const auto is_ready = [this](Member* one) {
      return is_paired(*one) && can_win(*one, tickets_);
    };
    return voters.size() == 2 && std::ranges::all_of(voters, is_ready);
  };
  return wait_until(are_paired, limit_ns);
}

// Returns the first member that gets another ticket, within a millisecond of that moment.
Member* World::wait_for_new_ticket() {
  std::map<Member*, std::string> before;
  for (const auto& member : members_) before[member.get()] = ticket_of(*member);
  for (const std::int64_t end_ns = scheduler_.now_ns() + kPairLimitNs;
       !violation_ && scheduler_.now_ns() < end_ns; pass(kMillisecond)) {
    for (const auto& member : members_) {
      const std::string ticket = ticket_of(*member);
      std::string& known = before[member.get()];
      if (known.empty() && status_of(*member).role != raft::Role::kLeader) known = ticket;
      if (!ticket.empty() && ticket != known) return member.get();
    }
  }
  return nullptr;
}

void World::expect_writes_alone(Member& survivor) {
  const auto writes = [&] { return writes_through(survivor); };
  if (!wait_until(writes, 50 * profile_.heartbeat_ns))
    violate(&survivor, "does not continue without its partner");
}

void World::fail_over(Member& lost, Member& survivor) {
  writes_through(lost);
  lost.end(rng_.one_in(2));
  read_for(survivor, 40 * kMillisecond);
  expect_writes_alone(survivor);
  if (rng_.one_in(2)) return;
  survivor.end(true);
  survivor.start();
  read_for(survivor, 40 * kMillisecond);
  expect_writes_alone(survivor);
}

// Both members start together. One of the holder's first reads may end after their pairing.
void World::restart_a_holder(Member& holder, Member& other) {
  other.end(false);
  expect_writes_alone(holder);
  if (holder.is_up()) holder.end(true);
  tickets_.delay_a_read(1 + rng_.below(3));
  start_all();
  pass(kPairLimitNs);
}

// Returns whether the follower waits for the storage, with an offer that it is about to accept.
bool World::delay_an_offer(Member& follower) {
  Member* const first = wait_for_new_ticket();
  if (first == nullptr || first == &follower) return false;
  tickets_.delay_a_read(1);
  return wait_until([this] { return tickets_.has_delayed_the_read(); }, kSecond);
}

// The holder restarts while the storage is down, so it can hand over the lead without a pairing.
void World::go_alone_during_an_offer(Member& holder, Member& other) {
  other.end(false);
  expect_writes_alone(holder);
  if (holder.is_up()) holder.end(false);
  tickets_.fail_for(4 * kSecond);
  start_all();
  pass(3 * kSecond);
  holder.run([&](node::LocalNode& node) {
    node.move_leader(other.id(), holder.monotonic_ns() + kSecond, [](const Status&) {});
  });
  pass(kSecond / 2);
  if (!delay_an_offer(holder) || rng_.one_in(3)) return;
  network_.set_filter([](Member&, Member&, const raft::Message&) { return false; });
  pass(kPairLimitNs);
}

void World::repeat_an_offer_after_a_rollback(Member& follower, Member& other) {
  follower.end(false);
  follower.start();
  if (!delay_an_offer(follower)) return;
  const DiskImage early = follower.copy_disk();
  if (wait_for_pair(kCalmPairLimitNs)) expect_no_lead_from(early, follower, other);
}

// The follower returns before the leader has missed it, and fails again during the pairing.
void World::fail_inside_a_pairing() {
  Member* const leading = leader();
  if (leading == nullptr) return;
  const std::vector<Member*> voters = pair_voters();
  Member& follower = *voters[voters[0] == leading ? 1 : 0];
  follower.end(true);
  follower.start();
  if (wait_for_new_ticket() != leading) return;
  follower.end(true);
  expect_writes_alone(*leading);
}

void World::cut_both_ways(Member& one, Member& other) {
  network_.cut(one, other);
  network_.cut(other, one);
}

// Both may claim at the same moment. The bucket may be emptied while one of them holds.
void World::split_pair(Member& one, Member& other) {
  cut_both_ways(one, other);
  if (rng_.one_in(3)) tickets_.fail_for(static_cast<std::int64_t>(rng_.below(3 * kSecond)));
  if (rng_.one_in(2)) tickets_.delay_a_read(1);
  for (int steps = 0; steps < 60; ++steps) {
    pass(rng_.one_in(3) ? static_cast<std::int64_t>(rng_.below(5 * kMillisecond))
                        : profile_.heartbeat_ns);
    if (rng_.one_in(40)) tickets_.empty();
  }
}

void World::disturb_a_pairing(Member& one, Member& other) {
  one.end(rng_.one_in(2));
  if (rng_.one_in(4)) other.end(true);
  pass(static_cast<std::int64_t>(rng_.below(rng_.one_in(2) ? 3 * kSecond : kSecond / 10)));
  start_all();
  if (wait_for_new_ticket() == nullptr) return;
  pass(static_cast<std::int64_t>(
      rng_.below(rng_.one_in(2) ? 200 * kMillisecond : 5 * kMillisecond)));
  Member& hit = rng_.one_in(2) ? one : other;
  switch (rng_.below(7)) {
    case 0: return end_for_a_while(hit, true);
    case 1: return hit.lose_power_in(1 + rng_.below(10));
    case 2: return hit.pause(static_cast<std::int64_t>(rng_.below(3 * kSecond)));
    case 3: return tickets_.fail_for(static_cast<std::int64_t>(rng_.below(2 * kSecond)));
    case 4: return move_leader();
    case 5: return hit.trouble_disk(DiskTrouble::kErrors, scheduler_.now_ns() + kSecond);
    default: return split_pair(one, other);
  }
}

// `one` runs from an earlier copy of its disk while the other is down, and must not lead. The copy
// is from its time alone only if it has paired since.
void World::roll_back_a_disk(Member& one, Member& other) {
  const bool copies_a_holder = rng_.one_in(2);
  if (copies_a_holder) {
    other.end(false);
    expect_writes_alone(one);
  }
  const DiskImage early = one.copy_disk();
  if (copies_a_holder) {
    other.start();
    if (!wait_for_pair(kCalmPairLimitNs)) return;
  } else if (rng_.one_in(2)) {
    other.end(false);
  }
  expect_no_lead_from(early, one, other);
}

// Afterwards, the operator puts the right disk back.
void World::expect_no_lead_from(const DiskImage& early, Member& one, Member& other) {
  expect_writes_alone(one);
  const std::string ticket = ticket_of(one);
  for (Member* const member : {&one, &other}) {
    if (member->is_up()) member->end(false);
  }
  pass(kSecond);  // A heartbeat that is still under way would show the rollback.
  const bool has_won = tickets_.peek(ticket).is_won_by(one.id());
  const DiskImage latest = one.copy_disk();
  one.replace_disk(early);
  if (has_won) one.expect_difference();
  one.start();
  pass(200 * kMillisecond);
  one.repeat_last_offer();
  const auto leads = [&] { return status_of(one).role == raft::Role::kLeader; };
  if (wait_until(leads, kPairLimitNs)) violate(&one, "leads with a disk that was rolled back");
  if (one.is_up()) one.end(false);
  one.replace_disk(latest);
  one.expect_no_difference();
}

// The holder returns with an image from before its win, which may be older than the pairing too,
// or with an image from its time alone. The storage fails briefly, or for long if the loser has
// read a win that the image lacks.
void World::lose_a_win(Member& holder, Member& loser) {
  DiskImage early = holder.copy_disk();
  if (rng_.one_in(2)) {
    Member& restarted = rng_.one_in(2) ? holder : loser;
    restarted.end(false);
    restarted.start();
    if (!wait_for_pair(kCalmPairLimitNs)) return;
  }
  loser.end(false);
  expect_writes_alone(holder);
  const bool has_claim = rng_.one_in(2);
  if (has_claim) {
    pass(static_cast<std::int64_t>(rng_.below(6 * kSecond)));
    early = holder.copy_disk();
    // A holder advances its counter at each start, and at each read of the ticket.
    if (holder.is_up() && rng_.one_in(2)) {
      holder.end(true);
      holder.start();
    } else {
      pass(policy::kMaxCounterInterval / std::chrono::nanoseconds(1) + 2 * kSecond);
    }
    expect_writes_alone(holder);
  }
  if (holder.is_up()) holder.end(false);
  pass(kSecond);
  const DiskImage latest = holder.copy_disk();
  holder.replace_disk(early);
  holder.expect_difference();
  Member& first = rng_.one_in(2) ? holder : loser;
  first.start();
  pass(kSecond / 2 + static_cast<std::int64_t>(rng_.below(kSecond)));
  tickets_.fail_for(&first == &loser && !has_claim ? kPairLimitNs : kSecond);
  start_all();
  if (wait_until([this] { return leader() != nullptr; }, 3 * kPairLimitNs))
    return violate(&holder, "forms a quorum, though it has lost its win");
  if (holder.is_up() && !holder.managed_node().node().integrity().is_fenced())
    return violate(&holder, "is not fenced, though it has lost its win");
  if (holder.is_up()) holder.end(false);
  holder.replace_disk(latest);
  holder.expect_no_difference();
}

// The follower has the promotion of a third voter, but does not learn that it is committed.
void World::promote_unnoticed() {
  Member* const leading = leader();
  if (leading == nullptr || members_known().size() != 3 || changing_members_) return;
  const std::vector<Member*> voters = pair_voters();
  Member& follower = *voters[voters[0] == leading ? 1 : 0];
  pair_check_.expect_other_voters();
  network_.set_filter([&follower, leading](Member&, Member& to, const raft::Message&) {
    return &to != &follower || status_of(*leading).conf_state.voters.size() == 2;
  });
  if (rng_.one_in(2)) tickets_.fail_for(kSecond);  // Then the leader cannot remove the ticket.
  promote_member();
  pass(kPairLimitNs);
  const bool has_grown = status_of(*leading).conf_state.voters.size() == 3;
  if (has_grown && leading->is_up() && can_win(*leading, tickets_))
    violate(leading, "keeps its ticket, though the voters have changed");
}

// Once a member can win, a restart must not bring the third voter back to either of them.
void World::shrink_to_a_pair() {
  pair_check_.expect_other_voters();
  const std::vector<Member*> before = pair_voters();
  if (changing_members_ || !std::ranges::all_of(before, &Member::is_up)) return;
  Member* const gone = before[rng_.below(before.size())];
  if (leader() == nullptr) return;
  remove_member(*gone);
  const auto has_ticket = [&](Member* one) {
    return one != gone && can_win(*one, tickets_) && status_of(*one).conf_state.voters.size() == 2;
  };
  if (!wait_until([&] { return std::ranges::any_of(before, has_ticket); }, kPairLimitNs)) return;
  for (Member* const member : before) {
    if (member == gone || !member->is_up()) continue;
    member->end(true);
    member->start();
    if (member->is_up() && status_of(*member).conf_state.voters.size() != 2)
      violate(member, "starts with three voters, though the pair has a ticket");
  }
}

// The holder removes its partner, loses power, and gets a new partner.
void World::replace_partner(Member& lost, Member& survivor) {
  if (changing_members_ || members_known().size() != 2 || numbers_ > 10) return;
  lost.end(false);
  expect_writes_alone(survivor);
  pair_check_.expect_other_voters();
  lost.remove();
  remove_member(lost);
  wait_until([this] { return !changing_members_; }, kPairLimitNs);
  if (!survivor.is_up()) return;
  survivor.end(true);
  survivor.start();
  expect_writes_alone(survivor);
  add_member(false);
  wait_for_pair(kCalmPairLimitNs);
}

}  // namespace etcd::sim
