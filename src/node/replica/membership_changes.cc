#include "node/replica/membership_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "raft/membership.h"

namespace etcd::node {

namespace {

// etcd's rule: nine tenths of the leader's entries.
Status learner_readiness(const raft::RaftStatus& status, MemberId learner, base::Logger& logger) {
  constexpr double kReady = 0.9;
  if (status.role != raft::Role::kLeader) return fail(Errc::kNotLeader);
  const auto found = std::ranges::find(status.progress, learner, &raft::ProgressStatus::id);
  const auto leader = std::ranges::find(status.progress, status.id, &raft::ProgressStatus::id);
  if (found == status.progress.end() || leader == status.progress.end()) {
    return fail(Errc::kMemberNotFound);
  }
  const double has =
      static_cast<double>(found->match.value) / static_cast<double>(leader->match.value);
  if (has >= kReady) return {};
  logger.error("rejecting promote learner: learner is not ready",
               {{"learner-ready-percent", has}, {"ready-percent-threshold", kReady}});
  return fail(Errc::kLearnerNotReady);
}

}  // namespace

// The change is a proposal like others: a waiter under its id gets the outcome.
void MembershipChanges::propose(raft::ConfChange change, std::int64_t deadline_ns,
                                base::UniqueFunction<void(Status)> done) {
  const std::int64_t asked_ns = with_.clock.monotonic_ns();
  const std::int64_t own_limit_ns = asked_ns + with_.timeout_ns;
  const std::int64_t limit_ns =
      deadline_ns == 0 ? own_limit_ns : std::min(deadline_ns, own_limit_ns);
  change.id = with_.ids.next();
  auto answer = [this, type = change.type, id = change.node_id,
                 done = std::move(done)](Result<base::Rope> applied) mutable {
    if (applied) log_membership_changed(type, id);
    done(applied ? Status() : Status(fail(applied.error())));
  };
  std::vector<Waiters::Waiter> waiter;
  waiter.push_back(
      {.id = change.id, .deadline_ns = limit_ns, .done = std::move(answer), .asked_ns = asked_ns});
  with_.waiters.add(waiter);
  with_.replica.push(ProposedChange{std::move(change), limit_ns});
}

void MembershipChanges::log_membership_changed(raft::ConfChangeType type, MemberId id) {
  with_.logger.info("applied a configuration change through raft",
                    {{"local-member-id", cluster::to_hex(with_.member)},
                     {"raft-conf-change", raft::conf_change_type_name(type)},
                     {"raft-conf-change-node-id", cluster::to_hex(id)}});
}

void MembershipChanges::check_learner(MemberId learner, base::UniqueFunction<void(Status)> done) {
  with_.replica.push(
      LookAtRaft{[this, learner, done = std::move(done)](const raft::RaftStatus& status) mutable {
        done(learner_readiness(status, learner, with_.logger));
      }});
}

}  // namespace etcd::node
