// Members that must not answer a linearizable read, since they lack an acknowledged write.

#include <algorithm>

#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kReadSceneLimitNs = 4 * kSecond;

}  // namespace

// The clients and the random troubles continue meanwhile, so each part may come to nothing.
void World::play_stale_reads() {
  if (rng_.one_in(3) && !changing_members_) add_member(true);
  pass(static_cast<std::int64_t>(rng_.below(2 * kSecond)));
  const auto has_leader = [this] { return leader() != nullptr; };
  if (!wait_until(has_leader, kReadSceneLimitNs)) return;
  Member& leading = *leader();
  std::vector<Member*> others;
  for (const auto& member : members_) {
    if (member.get() != &leading && member->is_up()) others.push_back(member.get());
  }
  if (others.empty()) return;
  Member& asker = *(rng_.one_in(2) ? others.back() : others[rng_.below(others.size())]);
  switch (rng_.below(3)) {
    case 0: return read_through_an_old_leader(leading, asker);
    case 1: return read_through_a_new_leader(leading, asker);
    default: return read_with_answers_from_before_a_restart(leading, asker);
  }
}

bool World::writes_through(Member& member) {
  const auto outcome = std::make_shared<std::optional<bool>>();
  if (!member.is_up()) return false;
  clients_[0]->put_now(0, member, [outcome](bool is_answered) { *outcome = is_answered; });
  return wait_until([&] { return outcome->has_value(); }, kSecond) && **outcome;
}

void World::read_for(Member& asker, std::int64_t ns) {
  for (int reads = 0; reads < 10 && asker.is_up(); ++reads) {
    clients_[0]->get_now(0, asker, [](bool) {});
    pass(ns / 10);
  }
  ++scenes_played_;
}

// The two are paused and cut off while the others elect a leader, if they are a quorum.
void World::read_through_an_old_leader(Member& old, Member& asker) {
  const auto is_inside = [&](const Member& member) { return &member == &old || &member == &asker; };
  network_.set_filter([is_inside](Member& from, Member& to, const raft::Message&) {
    return is_inside(from) == is_inside(to);
  });
  const std::int64_t pause_ns = 30 * profile_.heartbeat_ns;
  const std::int64_t end_ns = scheduler_.now_ns() + pause_ns;
  old.pause(pause_ns);
  asker.pause(pause_ns);
  const auto has_successor = [&] { return leader() != nullptr && !is_inside(*leader()); };
  if (!wait_until(has_successor, pause_ns) || !writes_through(*leader())) return;
  pass(std::max<std::int64_t>(end_ns - scheduler_.now_ns(), 0));
  read_for(asker, 3 * profile_.heartbeat_ns);
}

// The successor has the last write of its predecessor, but does not know that it is committed.
void World::read_through_a_new_leader(Member& old, Member& asker) {
  const LogIndex known = status_of(old).last;
  network_.set_filter([&old, known](Member& from, Member& to, const raft::Message& message) {
    if (std::holds_alternative<raft::AppendAccepted>(message.body)) return &to == &old;
    if (&from != &old) return true;
    if (const auto* append = std::get_if<raft::AppendRequest>(&message.body))
      return append->commit <= known;
    return !std::holds_alternative<raft::Heartbeat>(message.body);
  });
  if (!writes_through(old)) return;
  old.end(false);
  if (wait_until([this] { return leader() != nullptr; }, kReadSceneLimitNs))
    read_for(asker, 3 * profile_.heartbeat_ns);
}

// The asker gets no entries after its restart, and each answer of its last life once more.
void World::read_with_answers_from_before_a_restart(Member& leading, Member& asker) {
  const auto answers = std::make_shared<std::vector<raft::Message>>();
  asker.end(false);
  asker.start();
  network_.set_filter([&asker, answers](Member&, Member& to, const raft::Message& message) {
    if (&to == &asker && std::holds_alternative<raft::ReadIndexResponse>(message.body))
      answers->push_back(message);
    return true;
  });
  read_for(asker, 5 * profile_.heartbeat_ns);
  asker.end(false);
  network_.set_filter([&asker](Member&, Member& to, const raft::Message& message) {
    return &to != &asker || !std::holds_alternative<raft::AppendRequest>(message.body);
  });
  if (!writes_through(leading)) return;
  asker.start();
  pass(3 * profile_.heartbeat_ns);
  for (const raft::Message& answer : *answers) {
    if (!asker.is_up() || !leading.is_up()) return;
    clients_[0]->get_now(0, asker, [](bool) {});
    pass(10 * kMillisecond);
    if (answer.from == leading.id()) network_.send(leading, answer);
  }
}

}  // namespace etcd::sim
