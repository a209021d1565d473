// Entries that change the membership.
#include <algorithm>
#include <utility>

#include "apply/state_machine.h"
#include "base/plant.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace etcd::apply {

namespace {

Status check_same_member(const raft::ConfChange& change, const cluster::Member& member) {
  if (member.id == change.node_id) return {};
  return fail(Errc::kCorrupt, "a conf change for member " + cluster::to_hex(change.node_id) + " describes member " +
                                  cluster::to_hex(member.id));
}

bool is_addition(raft::ConfChangeType type) {
  return type == raft::ConfChangeType::kAddNode || type == raft::ConfChangeType::kAddLearnerNode;
}

// The member that an addition, a promotion or an update describes.
Result<cluster::MemberChange> described_member(const raft::ConfChange& change) {
  auto described = cluster::parse_member_change(change.context.view());
  if (!described) return fail(Errc::kCorrupt, "a conf change can't be read: " + describe(described.error()));
  TRY(check_same_member(change, described->member));
  // What raft is told decides; the context of an honest entry says the same.
  if (is_addition(change.type) && !described->is_promote) {
    described->member.is_learner = change.type == raft::ConfChangeType::kAddLearnerNode;
  }
  return described;
}

}  // namespace

Result<Applied> StateMachine::apply_conf_change(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kConfChange)
    return fail(Errc::kUnsupported, "the log holds a conf change of version 2, which etcd never makes");
  auto decoded = raft::decode_conf_change(entry.data);
  if (!decoded) return fail(Errc::kCorrupt, describe(decoded.error()));
  auto outcome = std::make_unique<ConfChangeOutcome>();
  outcome->change = std::move(*decoded);
  if (entry.index > state_.applied || state_.ids_in_db) {
    TRY(change_membership(outcome->change, *outcome));
    if (!outcome->status) cluster_lines().refused(outcome->status.error());
  } else {
    outcome->status = recall(outcome->change);
  }
  if (!outcome->status) outcome->change.node_id = MemberId(0);
  // raft ignores what can't follow its configuration, and so does this copy of it.
  auto after = raft::change_conf_state(position_.conf_state, raft::as_v2(outcome->change));
  if (after) position_.conf_state = std::move(*after);
  Applied applied;
  applied.conf_change = std::move(outcome);
  return applied;
}

// Whether a change took effect that the state has behind it. An addition did if its member is known
// and raft does not have it yet, a promotion if it is raft's learner. An id is made of URLs and
// seconds: where an addition was refused, one of the other kind may have followed with the same id.
Status StateMachine::recall(const raft::ConfChange& change) const {
  if (!is_addition(change.type)) return {};
  TRY_ASSIGN(const cluster::MemberChange described, described_member(change));
  const auto has = [&](const std::vector<MemberId>& ids) {
    return std::ranges::count(ids, change.node_id) > 0;
  };
  const bool is_learner = has(position_.conf_state.learners);
  const bool is_new = !is_learner && !has(position_.conf_state.voters);
  const cluster::Membership& members = state_.cluster.membership();
  const cluster::Member* const known = members.find(change.node_id);
  const auto took_effect = [&] {
    if (described.is_promote) return is_learner;
    if (is_new) return known != nullptr || members.is_removed(change.node_id);
    const bool other_kind = described.member.is_learner != is_learner;
    return other_kind && known != nullptr && known->is_learner == described.member.is_learner;
  };
  if (took_effect() && !PLANTED(changes_passed_over_stay_unheard)) return {};
  return fail(Errc::kUnknownOutcome);
}

// An error is one of the entry, that no member can apply; whether the change was refused is in outcome.status.
Status StateMachine::change_membership(const raft::ConfChange& change, ConfChangeOutcome& outcome) {
  const cluster::Membership& now = state_.cluster.membership();
  const auto note = [&](ChangedMember::Kind kind) {
    outcome.changed = ChangedMember{kind, *now.find(change.node_id)};
  };
  if (change.type == raft::ConfChangeType::kRemoveNode) {
    outcome.status = now.check_remove(change.node_id);
    if (!outcome.status) return {};
    cluster_lines().removed(*now.find(change.node_id));
    note(ChangedMember::Kind::kRemoved);
    state_.cluster.change_membership().remove(change.node_id, state_.changes);
    outcome.removed_self = change.node_id == options_.member;
    return {};
  }
  TRY_ASSIGN(cluster::MemberChange described, described_member(change));
  if (change.type == raft::ConfChangeType::kUpdateNode) {
    outcome.status = now.check_update(described.member);
    if (outcome.status) {
      state_.cluster.change_membership().update_peer_urls(change.node_id, std::move(described.member.peer_urls),
                                                          state_.changes);
      cluster_lines().updated(*now.find(change.node_id));
      note(ChangedMember::Kind::kUpdated);
      note_update(*now.find(change.node_id));
    }
  } else if (described.is_promote) {
    outcome.status = now.check_promote(change.node_id);
    if (outcome.status) {
      state_.cluster.change_membership().promote(change.node_id, state_.changes);
      cluster_lines().promoted(change.node_id);
      note(ChangedMember::Kind::kPromoted);
    }
  } else {
    outcome.status = now.check_add(described.member, max_learners(change.node_id));
    if (outcome.status) {
      cluster_lines().added(described.member);
      state_.cluster.change_membership().add(std::move(described.member), state_.changes);
      note(ChangedMember::Kind::kAdded);
    }
  }
  return {};
}

}  // namespace etcd::apply
