// Proposals whose fate is open when the leader changes. EventLog::check() finds those that were
// applied twice, or although their client was sent away.

#include <algorithm>
#include <memory>
#include <vector>

#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kHandOverLimitNs = 2 * kSecond;

bool is_proposal_of(const Member& sender, const raft::Message& message) {
  return message.from == sender.id() && std::holds_alternative<raft::Proposal>(message.body);
}

}  // namespace

// With go_members, a restarted member is at times a program that does not know the binding.
void World::play_lost_proposals() {
  if (Member* const restarted = any_up(); restarted != nullptr && rng_.one_in(2)) {
    restarted->end(false);
    restarted->start();
    pass(kSecond);
    if (restarted->runs_without_index_files()) (void)hand_over_to(*restarted);
  }
  Member* const old = wait_for_leader();
  Member* const sender = any_up();
  if (old == nullptr || sender == nullptr || sender == old) return;
  switch (rng_.below(3)) {
    case 0: return delay_proposals(*old, *sender);
    case 1: return hide_entries(*old, *sender);
    default: return lose_proposals(*old, *sender);
  }
}

void World::write_through(Member& member) {
  for (int writes = 0; writes < 3 && member.is_up(); ++writes) {
    clients_[0]->put_now(static_cast<int>(rng_.below(profile_.keys)), member, [](bool) {});
    pass(static_cast<std::int64_t>(rng_.below(10 * kMillisecond)));
  }
}

bool World::hand_over_to(Member& successor) {
  Member* const from = wait_for_leader();
  if (from == nullptr) return false;
  from->run([&](node::LocalNode& node) {
    node.move_leader(successor.id(), from->monotonic_ns() + kSecond, [](const Status&) {});
  });
  return wait_until([&] { return leader() == &successor; }, kHandOverLimitNs);
}

// The first attempts turn up after the change: at the old leader, which may lead again by then, or
// back at the sender while its second attempts are under way.
void World::delay_proposals(Member& old, Member& sender) {
  const auto delayed = std::make_shared<std::vector<raft::Message>>();
  network_.set_filter([&sender, delayed](Member&, Member&, const raft::Message& message) {
    if (!is_proposal_of(sender, message)) return true;
    delayed->push_back(message);
    return false;
  });
  write_through(sender);
  Member* const successor = any_up();
  if (successor == nullptr || successor == &old || !hand_over_to(*successor)) return;
  pass(static_cast<std::int64_t>(rng_.below(2 * profile_.heartbeat_ns)));
  if (rng_.one_in(2)) (void)hand_over_to(old);
  network_.set_filter({});
  for (raft::Message& message : *delayed) {
    if (rng_.one_in(3)) {
      message.to = sender.id();
      sender.deliver(std::move(message));
    } else {
      network_.send(sender, std::move(message));
    }
  }
  ++scenes_played_;
}

// The proposals are committed, but the sender gets no entries until the next leader sends them, or
// a snapshot. At times it hears nothing at all, and sends its clients away.
void World::hide_entries(Member& old, Member& sender) {
  const bool hears_nothing = rng_.one_in(3);
  network_.set_filter([&sender, hears_nothing](Member&, Member& to, const raft::Message& message) {
    return &to != &sender ||
           !(hears_nothing || std::holds_alternative<raft::AppendRequest>(message.body));
  });
  write_through(sender);
  const std::int64_t max_ns = (hears_nothing ? 30 : 5) * profile_.heartbeat_ns;
  pass(static_cast<std::int64_t>(rng_.below(max_ns)));
  const auto successor = std::ranges::find_if(
      members_, [&](const auto& one) { return one.get() != &old && one.get() != &sender; });
  if (hand_over_to(**successor)) ++scenes_played_;
  pass(static_cast<std::int64_t>(rng_.below(2 * profile_.heartbeat_ns)));
}

// The leader falls silent. Its own proposals and the forwarded ones may or may not survive.
void World::lose_proposals(Member& old, Member& sender) {
  write_through(sender);
  network_.set_filter(
      [&old](Member& from, Member&, const raft::Message&) { return &from != &old; });
  write_through(old);
  write_through(sender);
  if (rng_.one_in(2)) old.end(true);
  if (wait_until([&] { return leader() != nullptr && leader() != &old; }, 2 * kHandOverLimitNs))
    ++scenes_played_;
}

}  // namespace etcd::sim
