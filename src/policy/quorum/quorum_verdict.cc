#include "policy/quorum/quorum_verdict.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/plant.h"

namespace etcd::policy {

namespace {

using VoterSet = std::set<MemberId>;
using SurvivorAnswer = Survivor::Answer;
using VerdictKind = QuorumVerdict::Kind;

// A log has two changes at most that are not applied. This bounds the work for a damaged one.
constexpr std::size_t kMaxVoterSets = 64;

VoterSet toggled(VoterSet voters, MemberId member) {
  if (voters.erase(member) == 0) voters.insert(member);
  return voters;
}

// Whether the voters are as they would be after `change`.
bool reflects(const VoterSet& voters, const MembershipChange& change) {
  if (change.type == raft::ConfChangeType::kAddNode) return voters.contains(change.member);
  return change.type == raft::ConfChangeType::kRemoveNode && !voters.contains(change.member);
}

// Any change may have been refused when it was applied, so the voters without it count, too.
std::optional<std::set<VoterSet>> possible_voters(const VoterSet& present,
                                                  const RecentChanges& recent) {
  std::set<VoterSet> sets = {present};
  const MembershipChange* last_applied = nullptr;
  for (const MembershipChange& change : recent.changes) {
    if (change.entry.index <= recent.applied) {
      last_applied = &change;
      continue;
    }
    for (const VoterSet& before : std::set(sets)) {
      const VoterSet after = toggled(before, change.member);
      if (reflects(after, change) && !after.empty()) sets.insert(after);
    }
    if (sets.size() > kMaxVoterSets) return std::nullopt;
  }
  if (last_applied == nullptr) return recent.is_complete ? std::optional(sets) : std::nullopt;
  const VoterSet before = toggled(present, last_applied->member);
  const bool had_leader = last_applied->entry.term > Term(1) && !before.empty();
  if (had_leader && reflects(present, *last_applied)) sets.insert(before);
  return sets;
}

bool meets_every_quorum(const VoterSet& witnesses, const VoterSet& voters) {
  const auto is_missing = [&](MemberId id) { return !witnesses.contains(id); };
  return static_cast<std::size_t>(std::ranges::count_if(voters, is_missing)) <= voters.size() / 2;
}

QuorumVerdict judge_loss(const std::vector<Survivor>& members, const RecentChanges& recent) {
  VoterSet voters;
  VoterSet witnesses;
  for (const Survivor& one : members) {
    if (!one.member.is_learner) voters.insert(one.member.id);
    const bool is_planted =
        PLANTED(recovery_counts_an_empty_member) && one.answer != SurvivorAnswer::kNone;
    if ((one.has_data() && !one.differs()) || is_planted) witnesses.insert(one.member.id);
  }
  if (!meets_every_quorum(witnesses, voters)) return {.kind = VerdictKind::kMayLoseWrites};
  const auto is_paired_voter = [](auto& one) { return one.has_witness && !one.member.is_learner; };
  if (voters.size() == 2 && !std::ranges::includes(witnesses, voters) &&
      std::ranges::any_of(members, is_paired_voter)) {
    return {.kind = VerdictKind::kMayLoseWrites, .is_due_to_witness = true};
  }
  const auto sets = possible_voters(voters, recent);
  const auto is_met = [&](const VoterSet& set) { return meets_every_quorum(witnesses, set); };
  if (sets && std::ranges::all_of(*sets, is_met)) return {.kind = VerdictKind::kNothingLost};
  return {.kind = VerdictKind::kMayLoseWrites, .is_due_to_change = true};
}

// A fenced member takes no part in raft.
bool may_vote(const Survivor& one) {
  return (one.answer == SurvivorAnswer::kLog || one.answer == SurvivorAnswer::kUnknownLog) &&
         !one.differs();
}

// An operator who has stopped all members of the other history has chosen that of a fenced member.
std::optional<VerdictKind> own_obstacle(const Survivor& self,
                                        const std::vector<Survivor>& members) {
  if (!self.has_data()) return VerdictKind::kNoData;
  if (self.differs() && std::ranges::any_of(members, may_vote)) return VerdictKind::kDiffers;
  return std::nullopt;
}

bool is_quorum_alive(const std::vector<Survivor>& members) {
  std::size_t voters = 0;
  std::size_t alive = 0;
  for (const Survivor& one : members) {
    if (one.member.is_learner || one.is_removed) continue;
    ++voters;
    if (may_vote(one)) ++alive;
  }
  return alive > voters / 2;
}

// A learner has no election timer, so it remembers a leader that is long gone.
bool knows_a_leader(const Survivor& one) {
  const bool is_voter = !one.member.is_learner || one.answer == SurvivorAnswer::kOtherMember;
  return one.leader == one.member.id || (one.leader != MemberId(0) && is_voter);
}

// A failed handshake shows that a server runs there. Restored hosts often have new certificates.
SurvivorAnswer answer_of_unreachable(const node::MemberReport& report) {
  if (report.is_of_other_cluster) return SurvivorAnswer::kOtherCluster;
  const bool has_failed_handshake =
      report.failure.find(": tls: ") != std::string::npos || report.failure.starts_with("tls: ");
  return has_failed_handshake ? SurvivorAnswer::kUnknownLog : SurvivorAnswer::kNone;
}

}  // namespace

Survivor survivor_of(const node::MemberReport& report) {
  if (!report.is_reachable)
    return {
        .member = report.member, .answer = answer_of_unreachable(report), .cause = report.failure};
  if (!report.state) return {.member = report.member, .answer = SurvivorAnswer::kUnknownLog};
  const node::MemberState& state = *report.state;
  Survivor survivor{
      .member = report.member, .answer = SurvivorAnswer::kNoLog, .condition = state.condition};
  survivor.has_witness = state.has_witness;
  survivor.is_rolled_back = state.is_rolled_back;
  if (!state.has_sound_log) return survivor;
  survivor.answer =
      report.own_state() != nullptr ? SurvivorAnswer::kLog : SurvivorAnswer::kOtherMember;
  survivor.last = {state.last_term, state.last_index};
  survivor.term = state.term;
  survivor.leader = state.leader;
  return survivor;
}

QuorumVerdict judge_survivor(MemberId self, const std::vector<Survivor>& members,
                             const RecentChanges& recent) {
  const auto own = std::ranges::find_if(members, [&](auto& one) { return one.member.id == self; });
  if (own == members.end()) return {.kind = VerdictKind::kNotListed};
  if (const auto obstacle = own_obstacle(*own, members)) return {*obstacle, self};
  if (is_quorum_alive(members)) return {.kind = VerdictKind::kQuorumAlive};
  const auto foreign = std::ranges::find(members, SurvivorAnswer::kOtherCluster, &Survivor::answer);
  if (foreign != members.end()) return {VerdictKind::kOtherCluster, foreign->member.id};
  for (const Survivor& one : members) {
    if (&one != &*own && knows_a_leader(one)) return {VerdictKind::kHasLeader, one.member.id};
  }
  const auto newest = std::ranges::max_element(members, {}, &Survivor::last);
  if (newest->last > own->last) return {VerdictKind::kNewerLog, newest->member.id};
  // The log of a removed or fenced member does not show which voters the cluster has had since.
  const QuorumVerdict verdict = own->is_removed || own->differs()
                                    ? QuorumVerdict{.kind = VerdictKind::kMayLoseWrites}
                                    : judge_loss(members, recent);
  for (const Survivor& one : members) {
    if (one.answer == SurvivorAnswer::kUnknownLog && verdict.kind != VerdictKind::kNothingLost)
      return {VerdictKind::kUnknownLog, one.member.id};
  }
  for (const Survivor& one : members) {
    if (&one != &*own && one.condition == node::Condition::kLeaving)
      return {VerdictKind::kLeaving, one.member.id};
  }
  return verdict;
}

std::string name_and_id(const cluster::Member& member) {
  const std::string id = cluster::to_hex(member.id);
  return member.name.empty() ? id : member.name + " (" + id + ")";
}

std::string describe_refusal(const QuorumVerdict& verdict, const std::vector<Survivor>& members) {
  const auto found =
      std::ranges::find_if(members, [&](auto& one) { return one.member.id == verdict.member; });
  const std::string other = found == members.end() ? "" : name_and_id(found->member);
  switch (verdict.kind) {
    case VerdictKind::kNothingLost:
    case VerdictKind::kMayLoseWrites: break;
    case VerdictKind::kNotListed:
      return "according to its own log, this member was removed from the cluster or never added; "
             "use another survivor, or restore a backup";
    case VerdictKind::kNoData:
      return "this member has no data, perhaps because it started with an empty disk; use another "
             "survivor, or restore a backup";
    case VerdictKind::kDiffers:
      if (found != members.end() && found->is_rolled_back) {
        return "this member's data directory was rolled back; start this member from its newer "
               "disk, or stop it and run this command on the other member";
      }
      return "this member's data differs from the majority's data; use another survivor, or, to "
             "keep this member's data, stop the other members first";
    case VerdictKind::kQuorumAlive:
      if (members.size() == 1) return "this member is the only one, so its quorum is alive";
      if (std::ranges::any_of(members, &Survivor::is_removed))
        return "this member was removed, and a quorum is alive without it";
      return std::string(
                 "a quorum is alive, counting this member; the cluster will resume once these "
                 "members are running and can reach each other") +
             (std::ranges::count(members, SurvivorAnswer::kUnknownLog, &Survivor::answer) > 0
                  ? ". If the cluster does not resume, a server that shows no log has different "
                    "certificates or was restored; fix or stop that server"
                  : "");
    case VerdictKind::kHasLeader:
      return other + " has a leader, so a quorum is alive; check the network";
    case VerdictKind::kNewerLog:
      if (found != members.end() && found->differs())
        return other + " has a newer log but wrong data; stop it, and run this command again";
      if (found != members.end() && found->condition == node::Condition::kDamaged) {
        return other + " has a newer log, and a damaged database; run this command there once it " +
               "has repaired itself";
      }
      return other + " has a newer log; run this command there";
    case VerdictKind::kUnknownLog:
      return other + " runs but does not show its log, which may be newer; run etcd++ on both " +
             "hosts, or stop that member";
    case VerdictKind::kLeaving:
      return other + " is restarting, perhaps to continue alone; recover one member only";
    case VerdictKind::kOtherCluster:
      return "the server at the URL of " + other +
             " belongs to another cluster, perhaps after a restore, and both clusters would accept "
             "writes. To keep that cluster, stop this server and run 'etcdutl rejoin'. To keep "
             "this member's data, stop all members of that cluster and run this command again";
  }
  return {};
}

}  // namespace etcd::policy
