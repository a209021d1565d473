#include "node/replica/leader_contact.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "raft/quorum.h"

namespace etcd::node {

bool LeaderContact::begin_step(const Step& step) {
  const Duration late = step.now - step.due + step.paused - std::exchange(paused_, step.paused);
  now_ = step.now;
  if (!contact_) contact_ = now_;
  if (late < standstill_) return false;
  // The standstill causes one doubt. As a silence of the others, it would cause a second doubt.
  for (auto& [member, heard] : heard_) heard += late;
  return true;
}

LeaderContact::Duration LeaderContact::heard_at(MemberId member) {
  return heard_.try_emplace(member, now_with_pauses()).first->second;
}

bool LeaderContact::hear(MemberId member) {
  gone_.erase(member);
  const auto heard = heard_.find(member);
  if (heard == heard_.end()) return false;
  return now_with_pauses() - std::exchange(heard->second, now_with_pauses()) >= standstill_;
}

LeaderContact::Duration LeaderContact::silence_of_quorum(const raft::ConfState& conf) {
  const auto heard = [&](MemberId id) {
    return static_cast<std::uint64_t>((id == self_ ? now_with_pauses() : heard_at(id)).count());
  };
  const std::uint64_t reached = raft::joint_reached(conf.voters, conf.voters_outgoing, heard);
  return now_with_pauses() - Duration(static_cast<std::int64_t>(reached));
}

void LeaderContact::note_contact(Duration ago) {
  contact_ = std::max(contact_.value_or(now_), now_ - ago);
}

bool LeaderContact::note_no_leader() {
  if (leaderless_since_) return false;
  leaderless_since_ = now_;
  return true;
}

bool LeaderContact::note_leader() {
  const std::optional<Duration> since = std::exchange(leaderless_since_, std::nullopt);
  return since && now_ - *since >= standstill_;
}

void LeaderContact::end_doubt() {
  CHECK(doubts_ > 0, doubts_);
  --doubts_;
}

}  // namespace etcd::node
