// Random members are lost under load, and the operator runs `etcdutl recover` on the others.
#include <algorithm>

#include "policy/quorum/quorum_assessment.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

using OrderStep = policy::RecoveryOrder::Step;

constexpr const char* kSurvivorFolder = "/data";
// The members' logs are short, and their apply stages take microseconds.
constexpr std::uint64_t kSimulatedApplyLag = 40;
// This is time for an election timeout and two surveys that wait for lost members.
constexpr std::int64_t kSurveysNs = 12 * kSecond;
constexpr std::int64_t kOrderLimitNs = 60 * kSecond;

policy::RecoveryFiles recovery_files_of(Member& member) {
  return {member.disk(), kSurvivorFolder};
}

policy::WallTime wall_time_of(Member& member) {
  return std::chrono::floor<policy::WallTime>(std::chrono::nanoseconds(member.clock().wall_ns()));
}

bool has_step(Member& member, OrderStep step) {
  const auto order = recovery_files_of(member).read_order();
  return order && order->step == step;
}

}  // namespace

// Returns the survivors. Some of the others answer as members do that have lost their disk.
std::vector<Member*> World::lose_random_members() {
  if (rng_.one_in(3) && !changing_members_) promote_member();
  if (Member* const behind = any_up(); behind != nullptr && rng_.one_in(3)) {
    for (const auto& other : members_) network_.cut(*other, *behind);
  }
  pass(static_cast<std::int64_t>(rng_.below(rng_.one_in(2) ? 20 * kMillisecond : kSecond)));
  const Member* const spared = any_up();
  std::vector<Member*> survivors;
  for (const auto& member : members_) {
    if (!member->is_up()) continue;
    const bool is_lost = member.get() != spared && !rng_.one_in(3);
    // The simulated network does not show a learner that its leader is gone.
    const bool is_learner = !status_of(*member).conf_state.learners.empty();
    if (is_lost || is_learner || rng_.one_in(3)) member->end(true);
    member->answer_as_empty(is_lost && rng_.one_in(3));
    if (!is_lost) survivors.push_back(member.get());
  }
  network_.mend_all();
  for (Member* survivor : survivors) survivor->start();
  return survivors;
}

// Does what the command does, and checks its verdict. Returns nothing for a refusal.
std::optional<policy::RecoveryOrder> World::assess_survivor(Member& member,
                                                            std::uint64_t stale_round) {
  const auto survivors = recovery_files_of(member).read_survivors();
  if (!survivors || survivors->round < stale_round + 2) return std::nullopt;
  const auto log = wal::read_contents(member.disk(), "/data/member/wal", kSimulatedApplyLag);
  const auto verdict =
      log ? policy::assess(*survivors, *log, kSimulatedApplyLag) : fail(log.error());
  if (!log) violate(&member, "has a log that cannot be read: " + describe(log.error()));
  if (!verdict || verdict->is_refusal()) return std::nullopt;
  if (leader() != nullptr) violate(&member, "may continue alone beside a living quorum");
  const raft::SnapshotMetadata newest = agreement_.newest_position();
  const bool has_all = newest.index < log->begin.index || log->term_at(newest.index) == newest.term;
  if (verdict->kind == policy::QuorumVerdict::Kind::kNothingLost && !has_all) {
    violate(&member, "is said to have lost nothing, but lacks the applied entry " +
                         std::to_string(newest.index.value));
  }
  policy::RecoveryOrder order = policy::order_for(*survivors, *verdict, wall_time_of(member));
  // No other member has continued alone here, and the checks of the history allow no bump.
  order.may_lose_writes = verdict->kind != policy::QuorumVerdict::Kind::kNothingLost;
  return order;
}

// Returns the member that continues alone. If writes would be lost, the others come back instead:
// the checks of the history allow no loss.
Member* World::recover_lost_quorum() {
  const std::vector<Member*> survivors = lose_random_members();
  std::map<Member*, std::uint64_t> stale_rounds;
  for (Member* survivor : survivors) {
    const auto stale = recovery_files_of(*survivor).read_survivors();
    stale_rounds[survivor] = stale ? stale->round : 0;
  }
  pass(kSurveysNs);
  std::vector<Member*> ordered;
  std::vector<std::pair<Member*, policy::RecoveryOrder>> unused;
  for (Member* survivor : survivors) {
    const auto order = assess_survivor(*survivor, stale_rounds[survivor]);
    if (order && order->may_lose_writes) unused.emplace_back(survivor, *order);
    if (!order || order->may_lose_writes) continue;
    trace_.add(scheduler_.now_ns(), survivor->number(), "gets a recovery order");
    if (recovery_files_of(*survivor).write_order(*order)) ordered.push_back(survivor);
    if (rng_.one_in(2)) survivor->lose_power_in(1 + rng_.below(70));
  }
  Member* const left = wait_for_orders(ordered);
  for (const auto& member : members_) member->answer_as_empty(false);
  if (left == nullptr && !unused.empty()) try_old_order(*unused[0].first, unused[0].second);
  return left;
}

Member* World::wait_for_orders(const std::vector<Member*>& ordered) {
  // In some lives a member is another program, which knows nothing of orders.
  const auto is_finished = [](Member* member) {
    if (member->is_up() && member->runs_without_index_files()) member->end(false);
    member->start();
    return has_step(*member, OrderStep::kDone) || has_step(*member, OrderStep::kDropped);
  };
  const auto are_finished = [&] {
    return std::ranges::count_if(ordered, is_finished) == std::ssize(ordered);
  };
  if (!wait_until(are_finished, kOrderLimitNs))
    violate(nullptr, "a recovery order is not finished");
  Member* left = nullptr;
  for (Member* member : ordered) {
    member->disarm_power_loss();
    if (!has_step(*member, OrderStep::kDone)) continue;
    if (std::exchange(left, member) != nullptr) violate(member, "continues alone, as another does");
  }
  if (left == nullptr || violation_) return nullptr;
  for (const auto& member : members_) {
    if (member.get() == left) continue;
    member->remove();
    if (member->is_up()) member->end(true);
  }
  left->start();
  const bool leads = wait_until([&] { return leader() == left; }, kOrderLimitNs);
  if (!leads || members_known().size() != 1) violate(left, "does not continue alone");
  return leads ? left : nullptr;
}

// The others were only cut off, and the order is found after the cluster has continued.
void World::try_old_order(Member& member, policy::RecoveryOrder order) {
  start_all();
  const auto has_continued = [&] {
    return member.is_up() && status_of(member).committed > order.last.index &&
           status_of(member).durable > order.last.index;
  };
  if (!wait_until(has_continued, kSurveysNs)) return;
  member.end(false);
  order.step = OrderStep::kConfirmed;
  order.confirmed = wall_time_of(member);
  (void)recovery_files_of(member).write_order(order);
  member.start();
  if (!has_step(member, OrderStep::kDropped)) violate(&member, "has not dropped an old order");
}

}  // namespace etcd::sim
