#include "member/start/first_join.h"

#include <algorithm>
#include <utility>

#include "cluster/older_members.h"

namespace etcd::member {

namespace {

// The peer may not have applied yet that this member was added.
constexpr std::chrono::seconds kWaitForAddition{2};
// The only other member may be on its way up. One that accepts connections gets twice as long.
constexpr std::chrono::seconds kWaitForAnswer{5};

// With a witness, this member's missing disk may have the only copy of some writes, so silence is
// not a permission. The wait costs nothing, since no founder is a quorum alone. --join has asked
// all founders already.
bool needs_an_answer(const Intent& intent, const Peers& peers) {
  return intent.is_new && intent.node.has_witness && intent.repair.join.empty() && !peers.is_alone;
}

bool is_empty_or_lists_members(const node::PeerProbe& probe) {
  return !probe.members.empty() ||
         (probe.state && probe.state->condition == node::Condition::kEmpty);
}

// A member that has published client URLs has run before. Without its old disk it would not know
// for which candidate it has voted.
Step plan_new_cluster(const Intent& intent, const Peers& peers, const Probes& probes) {
  const node::StartOptions& start = intent.node.start;
  const auto own =
      cluster::bootstrap(*peers.first_members, start.initial_cluster_token, start.name);
  if (!own) return step::Refuse{own.error()};
  for (const node::PeerProbe& probe : probes) {
    const auto listed = std::ranges::find(probe.members, own->local_id, &cluster::Member::id);
    if (listed != probe.members.end() && !listed->client_urls.empty())
      return refuse("member " + cluster::to_hex(listed->id) + " has already been bootstrapped");
  }
  if (needs_an_answer(intent, peers) && std::ranges::none_of(probes, is_empty_or_lists_members)) {
    return step::Wait{"the other initial member does not answer, and may already have a cluster",
                      "start the other member; if this member has run before, mount its disk"};
  }
  return step::Bootstrap{};
}

// At least one peer must say the cluster's version, and this program must fit in with each.
Step join_if_compatible(cluster::Bootstrap cluster, const Peers& peers) {
  const Probes& probes = *peers.probes;
  const std::string incompatible = "incompatible with current running cluster";
  if (std::ranges::none_of(probes, [](const auto& probe) { return probe.version.has_value(); }))
    return peers.waited < kWaitForAnswer ? Step(step::Wait{}) : refuse(incompatible);
  if (std::ranges::all_of(probes, &node::PeerProbe::is_compatible))
    return step::Join{std::move(cluster)};
  if (std::ranges::any_of(probes, [](const auto& one) { return runs_below(one.version, 5); }))
    return refuse(incompatible + ": etcd++ cannot work beside members that are older than 3.5");
  if (std::ranges::none_of(probes, &node::PeerProbe::is_downgrading)) return refuse(incompatible);
  return refuse(incompatible +
                ": the cluster is being downgraded; to add this member, first run 'etcdctl "
                "downgrade cancel'");
}

Step plan_existing_cluster(const Intent& intent, const Peers& peers, const Probes& probes) {
  const node::PeerProbe* const list = first_list(probes);
  if (list == nullptr) {
    const bool is_refused = std::ranges::all_of(probes, &node::PeerProbe::is_refused);
    if (!probes.empty() && peers.waited < (is_refused ? 1 : 2) * kWaitForAnswer)
      return step::Wait{};
    return refuse(
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from "
        "the given URLs");
  }
  const auto& initial = *peers.first_members;
  auto matched =
      cluster::match_existing(initial, list->cluster, list->members, intent.node.start.name);
  if (matched) return join_if_compatible(std::move(*matched), peers);
  const bool is_late = peers.waited >= kWaitForAddition;
  if (!peers.resolved)
    return step::ResolveHosts{list, is_late && list->members.size() >= initial.size()};
  if (*peers.resolved) return join_if_compatible(**peers.resolved, peers);
  if (!is_late) return step::Wait{};
  return refuse("error validating peerURLs: " + describe(matched.error()));
}

}  // namespace

const node::PeerProbe* first_list(const Probes& probes) {
  const auto found =
      std::ranges::find_if(probes, [](const auto& probe) { return !probe.members.empty(); });
  return found == probes.end() ? nullptr : &*found;
}

Step plan_by_initial_cluster(const Intent& intent, const Peers& peers) {
  if (!peers.probes && needs_an_answer(intent, peers)) return step::Ask{node::ProbeDepth::kState};
  if (!peers.probes)
    return step::Ask{intent.is_new ? node::ProbeDepth::kMembers : node::ProbeDepth::kVersion};
  return intent.is_new ? plan_new_cluster(intent, peers, *peers.probes)
                       : plan_existing_cluster(intent, peers, *peers.probes);
}

Result<cluster::Bootstrap> match_resolved(const std::vector<cluster::InitialMember>& initial,
                                          const node::PeerProbe& list, const std::string& name,
                                          const cluster::ResolveUrls& resolve) {
  std::vector<cluster::InitialMember> named = initial;
  for (cluster::InitialMember& member : named) member.peer_urls = resolve(member.peer_urls);
  std::vector<cluster::Member> running = list.members;
  for (cluster::Member& member : running) member.peer_urls = resolve(member.peer_urls);
  TRY_ASSIGN(cluster::Bootstrap matched,
             cluster::match_existing(named, list.cluster, running, name));
  for (cluster::Member& member : matched.members) {
    member.peer_urls =
        std::ranges::find(initial, member.name, &cluster::InitialMember::name)->peer_urls;
  }
  return matched;
}

}  // namespace etcd::member
