// What the state machine does for clusters of etcd 3.5 and 3.4.
#include <algorithm>
#include <limits>
#include <utility>

#include "apply/state_machine.h"
#include "cluster/older_members.h"

namespace etcd::apply {

bool StateMachine::has_unreliable_members() const {
  return cluster::runs_below(state_.cluster.version(), 6);
}

// The tree of a restored cluster has no names.
void StateMachine::take_members(cluster::V2Store store) {
  const cluster::Membership& listed = state_.cluster.membership();
  state_.ids_in_db = listed.removed();
  for (const cluster::Member& member : listed.list()) state_.ids_in_db->insert(member.id);
  for (cluster::Member& member : store.members) {
    const cluster::Member* const in_db = listed.find(member.id);
    if (in_db == nullptr || member.is_started()) continue;
    member.name = in_db->name;
    member.client_urls = in_db->client_urls;
  }
  state_.cluster.change_membership().replace(store.members, store.removed, state_.changes);
}

// To refuse a learner that the others have added would be to miss a voter later. So the db decides
// where it knows the outcome. etcd 3.5 has no flag for the limit.
std::size_t StateMachine::max_learners(MemberId added) const {
  if (state_.ids_in_db && state_.ids_in_db->contains(added)) return std::numeric_limits<int>::max();
  const auto uncounted =
      std::ranges::count_if(state_.cluster.membership().learners(),
                            [&](auto id) { return state_.uncounted_learners.contains(id); });
  const bool is_35 = cluster::runs_below(state_.cluster.version(), 6);
  return (is_35 ? 1 : options_.max_learners) + static_cast<std::size_t>(uncounted);
}

// Before 3.5.31 and 3.6.12, etcd lists an updated learner as a voter, though it has no vote.
void StateMachine::note_update(const cluster::Member& member) {
  if (!member.is_learner || !cluster::runs_below(state_.cluster.version(), 7)) return;
  state_.uncounted_learners.insert(member.id);
  options_.logger->warn("older members may list this updated learner as a voter; remove it",
                        {{"remote-peer-id", cluster::to_hex(member.id)}});
}

Result<Applied> StateMachine::apply_legacy(const LegacyRequest& request, bool is_new) {
  using Kind = LegacyRequest::Kind;
  Applied applied;
  if (request.kind == Kind::kNoWrite) return applied;
  applied.dropped_request = describe_legacy_request(request);
  if (request.kind == Kind::kWrite) {
    applied.has_skipped_write = true;
  } else if (request.kind == Kind::kVersion && is_new) {
    TRY(check_applicable(ClusterVersionSetRequest{request.value}));
    set_cluster_version(request.value, applied);
  } else if (request.kind == Kind::kAttributes && (is_new || state_.ids_in_db)) {
    if (auto member = cluster::parse_member(request.value)) {
      (void)state_.cluster.change_membership().set_attributes(
          request.member, std::move(member->name), std::move(member->client_urls), state_.changes);
    }
  }
  return applied;
}

Result<Applied> StateMachine::pass_over(const raft::Entry& entry) {
  if (const auto legacy = decode_legacy_request(entry.data.view()))
    return apply_legacy(*legacy, /*is_new=*/false);
  if (!state_.ids_in_db) return Applied();
  const auto decoded = decode_internal(entry.data.view());
  const auto* set = decoded ? std::get_if<ClusterMemberAttrSetRequest>(&decoded->request) : nullptr;
  if (set != nullptr) (void)set_attributes(*set);
  return Applied();
}

}  // namespace etcd::apply
