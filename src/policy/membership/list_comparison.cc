#include "policy/membership/list_comparison.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "policy/repair/note.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kListRoundInterval{10};
constexpr std::chrono::minutes kListLineInterval{10};
constexpr std::size_t kMaxListedUrls = 64;

// etcd 3.5 has left removed members in some dbs, so ids that are known as removed do not count.
std::set<MemberId> differing_ids(const cluster::View& own, const node::PeerProbe& probe) {
  std::set<MemberId> ids;
  for (const cluster::Member& member : probe.members) ids.insert(member.id);
  for (const cluster::Member& member : own.members) {
    if (ids.erase(member.id) == 0) ids.insert(member.id);
  }
  for (const MemberId id : own.removed) ids.erase(id);
  return ids;
}

}  // namespace

ListDifference compare_lists(const cluster::View& own, const std::vector<node::PeerProbe>& probes) {
  ListDifference difference;
  std::map<MemberId, std::size_t> witnesses;  // How many voters list this unknown id as a voter.
  std::set<MemberId> running;
  for (const node::PeerProbe& probe : probes) {
    if (!probe.is_current || !running.insert(probe.self()->id).second) continue;
    const cluster::Member* const speaker = own.find(probe.self()->id);
    if (speaker == nullptr || speaker->is_learner) continue;
    std::set<MemberId> ids = differing_ids(own, probe);
    for (const cluster::Member& member : probe.members) {
      if (!member.is_learner && ids.contains(member.id)) ++witnesses[member.id];
    }
    difference.ids.merge(ids);
  }
  const auto voters = static_cast<std::size_t>(
      std::ranges::count(own.members, false, &cluster::Member::is_learner));
  for (const auto& [id, count] : witnesses) {
    // The missed voter counts, as a witness and as a voter.
    if (running.contains(id) && count + 1 > (voters + 1) / 2) difference.missed_voter = id;
  }
  return difference;
}

void ListComparison::schedule_round() {
  member_.jobs.after(kListRoundInterval, [this] { begin_round(); });
}

void ListComparison::begin_round() {
  entries_ = member_.board.membership_entries.load();
  view_ = member_.node.cluster();
  if (agreed_at_ == entries_ || member_.board.leader.load() == 0) return schedule_round();
  std::set<std::string> urls;
  for (const cluster::Member& other : view_->members) {
    if (other.id != member_.id && !other.is_learner)
      urls.insert(other.peer_urls.begin(), other.peer_urls.end());
  }
  probe(urls, node::ProbeDepth::kMembers, &ListComparison::look_for_difference);
}

void ListComparison::probe(const std::set<std::string>& urls, node::ProbeDepth depth,
                           void (ListComparison::*next)(const Probes&)) {
  node::probe_peers(member_.ask, {urls.begin(), urls.end()}, depth,
                    member_.jobs.then([this, next](Probes probes) {
                      std::erase_if(probes, [&](const node::PeerProbe& one) {
                        return one.cluster != member_.cluster_id || one.members.empty();
                      });
                      (this->*next)(probes);
                    }));
}

// Either side may only lag, so a difference has to be confirmed behind read barriers.
void ListComparison::look_for_difference(const Probes& probes) {
  const auto agrees = [&](const node::PeerProbe& one) {
    return differing_ids(*view_, one).empty();
  };
  if (std::ranges::all_of(probes, agrees)) {
    if (probes.size() + 1 >= member_.count_voters()) agreed_at_ = entries_;
    return schedule_round();
  }
  std::set<std::string> urls;
  for (const node::PeerProbe& list : probes) {
    for (const cluster::Member& other : list.members) {
      if (other.id != member_.id && urls.size() < kMaxListedUrls)
        urls.insert(other.peer_urls.begin(), other.peer_urls.end());
    }
  }
  probe(urls, node::ProbeDepth::kQuorum, &ListComparison::confirm_difference);
}

void ListComparison::confirm_difference(const Probes& probes) {
  member_.node.read_barrier(member_.jobs.then([this, probes](const Status& passed) {
    const auto view = member_.node.cluster();
    if (passed && view->members == view_->members && view->removed == view_->removed)
      act_on(compare_lists(*view, probes));
    schedule_round();
  }));
}

void ListComparison::act_on(const ListDifference& difference) {
  if (!difference.ids.empty() && member_.jobs.now() >= next_line_) {
    next_line_ = member_.jobs.now() + kListLineInterval;
    std::vector<std::string> ids;
    ids.reserve(difference.ids.size());
    for (const MemberId id : difference.ids) ids.push_back(cluster::to_hex(id));
    member_.site.logger.error("this member's list of members differs from another voter's",
                              {{"differing-member-ids", ids},
                               {"what-to-do",
                                "give all members the highest --max-learners that the cluster has "
                                "had; then remove these members if they are learners, or else stop "
                                "the member that lacks them and run 'etcdutl rejoin' there"}});
  }
  if (difference.missed_voter == MemberId(0)) return;
  member_.node.integrity().report({.kind = node::Fault::Kind::kDifferentState,
                                   .finder = node::Finder::kMemberLists,
                                   .detail = "this member has missed the addition of the voter " +
                                             cluster::to_hex(difference.missed_voter) +
                                             "; stop it, and give it the highest --max-learners "
                                             "that the cluster has had before it rejoins"});
}

}  // namespace etcd::policy
