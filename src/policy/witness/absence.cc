#include "policy/witness/absence.h"

#include <algorithm>
#include <utility>

namespace etcd::policy {

namespace {

// All are in election timeouts. The leader waits less, so it usually wins a network partition.
constexpr int kLeadersSilence = 1;
constexpr int kFollowersSilence = 2;
constexpr int kWithoutProgress = 5;
constexpr int kPairingDelay = 10;
constexpr int kRelapseWindow = 640;

}  // namespace

Absence::Absence(Time election_timeout, Time now)
    : timeout_(election_timeout),
      had_leader_at_(now),
      disk_moved_at_(now),
      match_moved_at_(now),
      target_at_(now) {}

void Absence::observe(const node::PairStatus& pair, Time now) {
  const raft::RaftStatus& raft = pair.raft;
  const bool leads = raft.role == raft::Role::kLeader && pair.partner != MemberId(0);
  const bool has_leader = raft.leader != MemberId(0);
  if (has_leader || pair.partner == MemberId(0)) had_leader_at_ = now;
  if (std::exchange(durable_, raft.durable) != raft.durable || raft.unpersisted_batches == 0)
    disk_moved_at_ = now;
  is_own_disk_stalled_ = now - disk_moved_at_ >= timeout_;

  if (!leads) match_moved_at_ = now;
  const bool keeps_up = leads ? follows_closely(pair, now) : has_leader;
  is_in_step_ = keeps_up && !pair.is_gone && 2 * pair.silence < timeout_;
  if (leads || 2 * pair.silence < timeout_) has_led_ = leads;
  is_missing_ = pair.is_gone ||
                pair.silence >= (has_led_ ? kLeadersSilence : kFollowersSilence) * timeout_ ||
                now - had_leader_at_ >= kFollowersSilence * timeout_ ||
                now - match_moved_at_ >= kWithoutProgress * timeout_;
  decide(pair, now);
}

// Under load a partner is always some entries behind, so its lag is measured in time.
bool Absence::follows_closely(const node::PairStatus& pair, Time now) {
  const raft::RaftStatus& raft = pair.raft;
  const auto partner = std::ranges::find(raft.progress, pair.partner, &raft::ProgressStatus::id);
  if (std::exchange(match_, partner->match) != partner->match || match_ >= raft.last)
    match_moved_at_ = now;
  const bool is_recent = 2 * (now - target_at_) < timeout_;
  if (match_ >= target_) {
    reached_quickly_ = is_recent || match_ >= raft.committed;
    target_ = raft.committed;
    target_at_ = now;
  } else if (!is_recent) {
    reached_quickly_ = false;
  }
  return reached_quickly_ && partner->state == raft::ProgressState::kReplicate;
}

// Each return to two members risks another pause, so a partner that fails again has to wait. The
// wait costs the second copy and the failover, so nothing extends it. A process that has ended is
// noticed at once and costs no pause, so restarts do not count.
void Absence::decide(const node::PairStatus& pair, Time now) {
  if (is_missing_ && !std::exchange(wants_alone_, true)) {
    is_restart_ = pair.is_gone;
    is_on_probation_ = returned_at_ && now - *returned_at_ < kRelapseWindow * timeout_;
    caught_up_at_.reset();
  }
  if (pair.is_gone) end_probation();
  if (!wants_alone_ || !is_in_step_ || is_missing_) return;
  if (!caught_up_at_) caught_up_at_ = now;
  const bool commits_alone = pair.raft.is_alone && pair.raft.role == raft::Role::kLeader;
  if (commits_alone && is_on_probation_ && now - *caught_up_at_ < kPairingDelay * timeout_) return;
  end_probation();
  wants_alone_ = false;
  if (commits_alone && !is_restart_) returned_at_ = now;
}

}  // namespace etcd::policy
