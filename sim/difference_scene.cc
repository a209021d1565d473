// The scene in which one member's state comes to differ. It must be fenced, and the others must
// keep taking writes.
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <variant>

#include "apply/request.h"
#include "apply/snapshot.h"
#include "policy/repair/comparison.h"
#include "sim/difference.h"
#include "sim/proposal.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kThreeRoundsNs =
    3 * std::chrono::nanoseconds(policy::Comparison::kInterval).count();
constexpr std::int64_t kDifferenceLimitNs = 20 * kSecond;

bool is_fenced(Member& member) {
  return member.is_up() && member.node().integrity().is_fenced();
}

// A bit of the value is flipped for the time of one read, in each copy that the file has.
bool notices_a_flipped_bit(Member& member, const std::string& key) {
  const std::string path = apply::db_path("/data/member/snap");
  const std::string sound = member.disk().contents(path);
  const std::string value = "value of " + key;
  for (std::size_t at = sound.find(value); at != std::string::npos; at = sound.find(value, at + 1))
    member.disk().corrupt(path, at, "w");
  bool has_noticed = false;
  member.run([&](node::LocalNode& node) {
    has_noticed =
        !node.view()->find(key) && node.integrity().condition() == node::Condition::kDamaged;
  });
  member.disk().corrupt(path, 0, sound);
  return has_noticed;
}

}  // namespace

void World::one_member_differs() {
  Member* const leading = wait_for_leader();
  if (leading == nullptr || hit_ != nullptr) return;
  const QuietState quiet =
      propose_quiet_state(around_, *leading, static_cast<int>(scheduler_.now_ns() / kSecond));
  const auto has_it = [&](const auto& member) { return has_quiet_state(*member, quiet); };
  if (!wait_until([&] { return std::ranges::all_of(members_, has_it); }, kDifferenceLimitNs))
    return;

  // Among five, a majority remains without the leader and without one that needs its snapshot.
  const bool owes_a_snapshot = members_.size() == 5;
  Member* const odd = owes_a_snapshot ? leader() : any_up();
  if (odd == nullptr) return;
  Member& next = *members_[static_cast<std::size_t>(odd->number()) % members_.size()];
  Member& sound = *members_[static_cast<std::size_t>(next.number()) % members_.size()];
  if (owes_a_snapshot && !keep_behind(*odd, next)) return;
  hit_ = odd;
  if (!notices_a_flipped_bit(*odd, quiet.key))
    return violate(odd, "serves a record with a flipped bit");
  const auto difference =
      owes_a_snapshot ? Difference::kLostLease : static_cast<Difference>(rng_.below(kDifferences));
  if (!make_differ(*odd, quiet, difference)) return violate(odd, "can't be made to differ");
  if (!wait_until([&] { return is_fenced(*odd); }, kThreeRoundsNs))
    return violate(odd, "is not fenced within three rounds, though its state differs");

  network_.set_filter([odd](Member& from, Member&, const raft::Message& message) {
    return &from != odd || !std::holds_alternative<raft::TimeoutNow>(message.body);
  });
  pass(2 * kSecond);
  network_.set_filter({});
  if (!takes_a_write(sound)) return violate(&sound, "takes no write beside a fenced member");
  odd->end(false);
  odd->remove();
  damage_noticed(*odd);
  ++scenes_played_;
}

// Raft's messages do not reach `behind` until the filter is replaced; its state page answers.
// Returns true once it needs a snapshot from `leading`, which cannot hand its leadership over.
bool World::keep_behind(Member& leading, Member& behind) {
  network_.set_filter([&behind](Member& from, Member& to, const raft::Message& message) {
    return &from != &behind && &to != &behind &&
           !std::holds_alternative<raft::TimeoutNow>(message.body);
  });
  // The clients write little meanwhile, since they wait for `behind`.
  const auto is_behind = [&] {
    propose(around_, leading,
            {node::RequestKind::kLeaseRevoke, apply::encode_lease_revoke(LeaseId(-1))},
            [](const Status&) {});
    return status_of(leading).compacted > status_of(behind).last;
  };
  return wait_until(is_behind, kDifferenceLimitNs) && leader() == &leading;
}

bool World::takes_a_write(Member& member) {
  const auto is_acknowledged = std::make_shared<bool>();
  const auto try_again = [&] {
    if (!*is_acknowledged && clients_[0]->is_idle())
      clients_[0]->put_now(0, member,
                           [is_acknowledged](bool answered) { *is_acknowledged |= answered; });
    return *is_acknowledged;
  };
  clients_[0]->stop();
  const bool takes = wait_until(try_again, kDifferenceLimitNs);
  clients_[0]->go_on();
  return takes;
}

}  // namespace etcd::sim
