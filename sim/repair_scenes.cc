// Worlds whose members repair themselves, join and are removed without an operator.
#include <algorithm>
#include <span>
#include <utility>

#include "sim/difference.h"
#include "sim/rot.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr const char* kRepairedDb = "/data/member/snap/db";
constexpr std::int64_t kRepairLimitNs = 180 * kSecond;
constexpr std::int64_t kPublishLimitNs = 5 * kSecond;
constexpr std::int64_t kStayLimitNs = 20 * kSecond;

std::int64_t below_ns(base::Rng& rng, std::int64_t limit_ns) {
  return static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(limit_ns)));
}

const cluster::Member* find_listed(const std::vector<cluster::Member>& listed,
                                   const Member& member) {
  const auto found = std::ranges::find(listed, member.id(), &cluster::Member::id);
  return found == listed.end() ? nullptr : &*found;
}

bool is_sound_voter(Member& member) {
  if (!member.is_up() || member.may_differ()) return false;
  node::LocalNode& node = member.node();
  const cluster::Member* const self = node.cluster()->find(member.id());
  return self != nullptr && !self->is_learner && !self->client_urls.empty() &&
         node.integrity().condition() == node::Condition::kSound &&
         (!member.has_damaged_db() || is_db_sound(member.disk(), kRepairedDb));
}

}  // namespace

// Like etcd, a member that loses its disk before it has published its URLs is taken for a new one.
bool World::has_published(const Member& member) {
  const std::vector<cluster::Member> listed = members_known();
  const cluster::Member* const self = find_listed(listed, member);
  return self != nullptr && !self->client_urls.empty();
}

void World::damage_db_of(Member& member) {
  const std::uint64_t kind = rng_.below(8);
  if (kind < 2 || rng_.one_in(3)) end_for_a_while(member, rng_.one_in(2));
  if (kind == 0) {
    member.expect_damaged_db();
    return member.lose_files(kRepairedDb);
  }
  if (kind == 1 && old_dbs_.contains(member.id())) {
    member.expect_damaged_db();
    const auto file = member.disk().open(kRepairedDb, base::OpenMode::kCreateTruncate);
    if (file) (void)(*file)->pwrite(0, old_dbs_.at(member.id()));
    return member.disk().sync_all();
  }
  if (rot_db(member.disk(), kRepairedDb, draw_rot(rng_), rng_)) member.expect_damaged_db();
}

void World::damage_log_of(Member& member) {
  end_for_a_while(member, rng_.one_in(2));
  const std::uint64_t kind = rng_.below(4);
  if (kind >= 2) return member.damage_log();
  member.lose_files(kind == 0 ? "/data/member" : "/data/member/wal");
}

// Returns up to `count` sound voters that can repair themselves, in random order.
std::vector<Member*> World::choose_victims(std::size_t count) {
  std::vector<Member*> victims;
  // A founder that has not started yet has no log either, and would make a minority a majority.
  const auto has_started = [&](const auto& member) {
    return member->is_removed() || has_published(*member);
  };
  if (!std::ranges::all_of(members_, has_started)) return victims;
  for (const auto& member : members_) {
    if (member->has_repair_pages() && is_sound_voter(*member)) victims.push_back(member.get());
  }
  for (std::size_t i = victims.size(); i > 1; --i)
    std::swap(victims[i - 1], victims[rng_.below(i)]);
  victims.resize(std::min(count, victims.size()));
  return victims;
}

// A minority of the members is hit, at any time, beside all other trouble.
void World::rot_in_a_minority() {
  for (Member* const victim :
       choose_victims((static_cast<std::size_t>(profile_.members) - 1) / 2)) {
    if (is_sound_voter(*victim))
      profile_.joins&& rng_.one_in(2) ? damage_log_of(*victim) : damage_db_of(*victim);
    pass(below_ns(rng_, kSecond));
  }
}

// All but one notice at the same moment, and must take turns.
void World::rot_in_all_but_one() {
  for (Member* const victim : choose_victims(static_cast<std::size_t>(profile_.members) - 1)) {
    victim->expect_damaged_db();
    victim->run([](node::LocalNode& node) {
      node.integrity().report(
          {node::Fault::Kind::kDamagedDb, node::Finder::kScrub, "a page is damaged"});
    });
  }
}

// The only member that the victim can reach is behind the victim's snapshot.
void World::rot_beside_a_lagging_member() {
  Member* const leading = leader();
  std::vector<Member*> others = choose_victims(members_.size());
  std::erase(others, leading);
  if (leading == nullptr || others.size() < 2) return;
  if (keep_behind(*leading, *others[0])) {
    pass(kSecond);
    for (const auto& member : members_) {
      if (member.get() != others[0] && member.get() != others[1]) network_.cut(*others[1], *member);
    }
    others[1]->end(false);
    others[1]->expect_damaged_db();
    others[1]->lose_files(kRepairedDb);
    others[1]->start();
    pass(2 * kSecond);
  }
  network_.set_filter({});
  network_.mend_all();
}

void World::rot_again_and_again() {
  const std::vector<Member*> victims = choose_victims(1);
  if (victims.empty()) return;
  Member& victim = *victims.front();
  for (int time = 0; time < 4 && wait_until([&] { return is_sound_voter(victim); }, 10 * kSecond);
       ++time) {
    victim.expect_damaged_db();
    victim.run([](node::LocalNode& node) {
      node.integrity().report(
          {node::Fault::Kind::kDamagedDb, node::Finder::kScrub, "a page is damaged"});
    });
    pass(kSecond);
  }
  victim.forget_repairs();
}

void World::differ_and_repair() {
  Member* const leading = leader();
  if (leading == nullptr) return;
  const QuietState quiet = propose_quiet_state(around_, *leading, 1);
  const std::vector<Member*> victims = choose_victims(1);
  const auto has_it = [&](const auto& member) { return has_quiet_state(*member, quiet); };
  if (victims.empty() ||
      !wait_until([&] { return std::ranges::all_of(members_, has_it); }, kPublishLimitNs))
    return;
  Member& victim = *victims.front();
  const auto difference = static_cast<Difference>(rng_.below(kDifferences));
  if (!make_differ(victim, quiet, difference)) return;
  const auto is_fenced = [&] { return victim.is_up() && victim.node().integrity().is_fenced(); };
  if (!wait_until(is_fenced, kRepairLimitNs)) return violate(&victim, "is not fenced");
  // A restart brings the lost lease back, and the majority then lifts the fence.
  if (difference != Difference::kLostLease && rng_.one_in(2)) {
    pass(kSecond);  // The worker stores the fence.
    victim.end(false);
    if (rng_.one_in(2)) victim.zero_repair_note();
    victim.start();
    if (!is_fenced()) return violate(&victim, "has lost its fence in a restart");
  }
  pass(kPublishLimitNs);
  if (!is_fenced()) return violate(&victim, "does not stay fenced until the operator consents");
  victim.give_consent();
}

// Only members with state pages can show that they have the same data.
void World::zero_the_note_of_a_sound_member() {
  const std::vector<Member*> voters = choose_victims(members_.size());
  if (std::cmp_less(voters.size(), profile_.members)) return;
  Member& victim = *voters.front();
  const MemberId id = victim.id();
  victim.end(rng_.one_in(2));
  victim.zero_repair_note();
  pass(below_ns(rng_, 10 * kSecond));
  victim.start();
  const auto is_fenced = [&] { return victim.is_up() && victim.node().integrity().is_fenced(); };
  if (!is_fenced()) return violate(&victim, "is not fenced by a zeroed note");
  if (!wait_until([&] { return victim.is_up() && !is_fenced(); }, kStayLimitNs) ||
      victim.id() != id)
    return violate(&victim, "stays fenced, though a majority has its data");
  victim.expect_no_difference();
}

// The member may be down at its removal. tell_the_removed() then restarts it again and again.
void World::remove_a_member_with_data() {
  std::vector<Member*> victims = choose_victims(members_.size());
  Member* const leading = leader();
  std::erase(victims, leading);
  if (leading == nullptr || victims.empty()) return;
  Member& victim = *victims.front();
  const MemberId id = victim.id();
  victim.forget_repairs();
  if (rng_.one_in(2)) victim.end(rng_.one_in(2));
  leading->run([&](node::LocalNode& node) {
    node.change_membership(
        {.type = raft::ConfChangeType::kRemoveNode, .node_id = id, .context = {}},
        leading->monotonic_ns() + kPublishLimitNs, [](const Status&) {});
  });
  const bool is_removed = wait_until([&] { return removed_ids_.contains(id); }, kPublishLimitNs);
  victim.start();
  if (!is_removed) return;
  const auto returns = [&] { return victim.is_repairing() || victim.id() != id; };
  if (wait_until(returns, kStayLimitNs))
    return violate(&victim, "returns after its removal without the operator's consent");
  victim.give_consent();
}

void World::play_rotting_disks() {
  wait_until([this] { return choose_victims(members_.size()).size() > 1; }, kPublishLimitNs);
  if (!profile_.joins && rng_.one_in(4)) add_member(true);
  for (const auto& member : members_) {
    if (member->is_up()) old_dbs_[member->id()] = member->disk().contents(kRepairedDb);
  }
  pass(below_ns(rng_, profile_.duration_ns));
  switch (profile_.rot) {
    case RotPattern::kMinority: rot_in_a_minority(); break;
    case RotPattern::kAllButOne: rot_in_all_but_one(); break;
    case RotPattern::kBesideALaggingMember: rot_beside_a_lagging_member(); break;
    case RotPattern::kAgainAndAgain: rot_again_and_again(); break;
    case RotPattern::kDifference: differ_and_repair(); break;
  }
  pass(profile_.duration_ns);
  mend();
  wait_for_voters(static_cast<std::size_t>(profile_.members));
  if (!violation_ && rng_.one_in(2)) {
    profile_.joins&& rng_.one_in(2) ? remove_a_member_with_data()
                                    : zero_the_note_of_a_sound_member();
    wait_for_voters(static_cast<std::size_t>(profile_.members));
  }
  for (const cluster::Member& member : members_known()) {
    const bool was_added =
        members_.back()->number() > profile_.members && member.id == members_.back()->id();
    if (was_added && !member.is_learner) violate(nullptr, "a learner without --join was promoted");
  }
  ++scenes_played_;
}

// The first `count` members become sound voters, and there is no other voter.
void World::wait_for_voters(std::size_t count) {
  const auto pods = std::span(members_).first(count);
  const auto are_voters = [&] {
    start_pods(count);
    const std::vector<cluster::Member> listed = members_known();
    // A pod that has not applied a removal would count the removed member for its quorum.
    const auto has_others = [&](const std::vector<cluster::Member>& members) {
      const auto voters = std::ranges::count(members, false, &cluster::Member::is_learner);
      return profile_.joins && static_cast<std::size_t>(voters) != count;
    };
    const auto is_voter = [&](const auto& pod) {
      return find_listed(listed, *pod) != nullptr && is_sound_voter(*pod) &&
             !has_others(pod->node().cluster()->members);
    };
    return std::ranges::all_of(pods, is_voter);
  };
  for (const std::int64_t end_ns = scheduler_.now_ns() + kRepairLimitNs;
       !violation_ && !are_voters();) {
    if (scheduler_.now_ns() > end_ns)
      return violate(nullptr, "the members do not all become sound voters");
    pass(250 * kMillisecond);
  }
}

void World::start_pods(std::size_t count) {
  for (const auto& pod : std::span(members_).first(count)) pod->start();
}

// A running member answers the streams of a removed member with 410. One that idles is restarted.
void World::tell_the_removed() {
  for (const auto& member : members_) {
    const auto rejects_it = [&](const auto& other) {
      return other->is_up() &&
             std::ranges::count(other->node().cluster()->removed, member->id()) > 0;
    };
    const std::uint64_t life = member->life();
    if (!member->is_up() || std::ranges::none_of(members_, rejects_it) ||
        std::exchange(told_lives_[member->number()], life) == life)
      continue;
    const auto exit = [this, told = member.get(), life](bool) {
      scheduler_.after(0, [this, told, life] {
        if (told->life() == life) end_for_a_while(*told, false);
      });
    };
    member->run([&](node::LocalNode&) { member->managed_node().on_removed(exit); });
  }
}

void World::check_departure(const Member& member) {
  const auto away = std::ranges::count_if(members_, &Member::is_away_by_choice);
  if (away > (profile_.members - 1) / 2)
    violate(&member, "has left for a repair at the cost of the quorum");
}

void World::scale_to(std::size_t count) {
  trace_.add(scheduler_.now_ns(), 0, "scales to", count);
  while (members_.size() < count) {
    const int number = ++numbers_;
    members_.push_back(std::make_unique<Member>(
        around_, Origin{number, "m" + std::to_string(number), members_.front()->founders(), {}},
        rng_.next()));
    network_.add(*members_.back());
  }
  for (std::size_t i = 0; i < members_.size(); ++i) members_[i]->set_scaled_down(i >= count);
  wait_for_voters(count);
}

// Behind a partition the pod hears of no cluster, and --initial-cluster names it.
void World::lose_a_volume() {
  const std::vector<Member*> victims = choose_victims(1);
  if (victims.empty()) return;
  Member& pod = *victims.front();
  pod.end(false);
  pod.lose_files("/data/member");
  for (const auto& other : members_) {
    if (other.get() != &pod && !rng_.one_in(4)) network_.cut(pod, *other);
  }
  pod.start();
  pass(below_ns(rng_, 4 * kSecond));
  network_.mend_all();
}

void World::stop_one_of_three() {
  Member& pod = *members_[rng_.below(3)];
  pod.set_scaled_down(true);
  pass(2 * profile_.remove_absent_after_ns + 3 * kSecond);
  if (removed_ids_.contains(pod.id()))
    violate(&pod, "was removed, though only three voters were left");
  pod.set_scaled_down(false);
}

void World::play_stateful_set() {
  std::size_t pods = 3;
  scale_to(pods);
  for (int step = 0; step < 3 && !violation_; ++step) {
    if (rng_.one_in(2)) {
      pods = pods == 3 ? 4 + rng_.below(2) : 3;
    } else {
      pods == 3 && rng_.one_in(3) ? stop_one_of_three() : lose_a_volume();
    }
    scale_to(pods);
  }
  ++scenes_played_;
}

}  // namespace etcd::sim
