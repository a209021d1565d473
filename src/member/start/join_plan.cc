#include "member/start/join_plan.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "base/plant.h"

namespace etcd::member {

namespace {

using node::Condition;
using node::PeerProbe;
using policy::RepairNote;

constexpr std::string_view kDefaultClusterToken = "etcd-cluster";
// A name that has just been registered, or a forwarded port, may need a few seconds.
constexpr std::chrono::seconds kOwnUrlTimeout{15};
constexpr const char* kStartOthers =
    "start the other members, and check the URLs in --join, the firewall and the peer certificates";
constexpr const char* kDoesNotCount =
    " does not count because its data differs; start any other members that are down, or choose "
    "which data to keep";
constexpr const char* kNameOneCluster = "name only members of the wanted cluster in --join";

bool has_url(const std::vector<std::string>& urls, const std::string& url) {
  return std::ranges::count(urls, url) > 0;
}

bool is_this_process(const JoinFacts& facts, const PeerProbe& probe) {
  return probe.state && probe.state->process == facts.process;
}

const cluster::Member* find_holder(const std::vector<std::string>& urls, const PeerProbe& list) {
  const auto found = std::ranges::find_if(
      list.members, [&](const cluster::Member& member) { return node::has_any_url(member, urls); });
  return found == list.members.end() ? nullptr : &*found;
}

// A member that has joined and got no entry yet is as good as empty.
bool has_no_entries(const JoinFacts& facts, const PeerProbe& probe) {
  if (!probe.state) return false;
  const node::MemberState& state = *probe.state;
  if (state.condition == Condition::kEmpty) return true;
  return facts.founding && state.cluster == facts.founding->cluster_id && state.has_sound_log &&
         state.last_index == LogIndex(0);
}

// Silence proves nothing, so each other founder has to say that it is empty. Other URLs may refuse
// the connection instead: their members do not exist yet.
Step plan_without_cluster(const JoinFacts& facts, const Probes& probes) {
  if (facts.note.pending && PLANTED(repair_founds_a_cluster)) return step::Bootstrap{};
  if (facts.note.pending || !facts.founding)
    return step::Wait{"no member of the cluster answers", kStartOthers};
  const std::vector<cluster::Member>& founders = facts.founding->members;
  for (const PeerProbe& probe : probes) {
    if (has_url(facts.peer_urls, probe.url)) continue;
    if (founders.size() == 1 && is_this_process(facts, probe))
      return step::Wait{probe.url + " leads to this member, and may also lead to a cluster",
                        "name each member in --join, not a load balancer"};
    if (probe.state && probe.state->awaits_restore && !facts.restores)
      return step::Wait{probe.url +
                        " has --restore-from; set that flag on all members, or on none"};
    if (has_no_entries(facts, probe)) continue;
    if (probe.has_answered)
      return step::Wait{probe.url + " has data, but does not list members",
                        "read the log of that member"};
    const bool is_founder = std::ranges::any_of(founders, [&](const cluster::Member& founder) {
      return has_url(founder.peer_urls, probe.url);
    });
    if ((is_founder || !probe.is_refused) && !PLANTED(founds_after_a_timeout))
      return step::Wait{probe.url + " does not answer, and may already have a cluster",
                        kStartOthers};
  }
  return step::Bootstrap{};
}

cluster::Bootstrap bootstrap_as(const cluster::Member& self, const PeerProbe& list) {
  cluster::Bootstrap joined{list.cluster, self.id, list.members};
  if (PLANTED(rejoins_under_its_old_id)) {
    for (cluster::Member& member : joined.members) member.client_urls.clear();
  }
  return joined;
}

// The list of a member counts only if that member answers at a URL in it.
step::Wait wait_for_quorum(const Probes& probes, const PeerProbe& list) {
  if (std::ranges::none_of(probes,
                           [](const PeerProbe& probe) { return probe.self() != nullptr; })) {
    return {list.url + " answers, but no member answers at its registered peer URL",
            "compare 'etcdctl member list' with the members' addresses, and correct it with "
            "'etcdctl member update'"};
  }
  return {"the cluster has no quorum; if it is lost for good, see 'etcdutl recover'", kStartOthers};
}

// A founder, or the second voter of a cluster, is needed for a quorum. Any list may be stale then,
// so every other voter has to confirm that the id has never been used.
Step plan_without_quorum(const JoinFacts& facts, const Probes& probes, const PeerProbe& list) {
  const step::Wait wait = wait_for_quorum(probes, list);
  const cluster::Member* const holder = find_holder(facts.peer_urls, list);
  if (facts.note.pending || holder == nullptr) return wait;
  const auto confirms = [&](const PeerProbe& probe) {
    if (probe.members.empty()) return has_no_entries(facts, probe);
    const cluster::Member* const there = find_holder(facts.peer_urls, probe);
    return probe.members.size() == list.members.size() && there != nullptr &&
           there->id == holder->id && there->client_urls.empty();
  };
  for (const cluster::Member& member : list.members) {
    if (member.id == holder->id || member.is_learner) continue;
    const bool has_confirmed = std::ranges::any_of(probes, [&](const PeerProbe& probe) {
      return has_url(member.peer_urls, probe.url) && confirms(probe);
    });
    if (!has_confirmed) return wait;
  }
  if (!holder->client_urls.empty()) return wait;
  return step::Join{bootstrap_as(*holder, list)};
}

// A host usually resolves its own name to itself, so a copy of a running member reaches itself too.
Step plan_removal(const cluster::Member& holder, const Probes& probes, const PeerProbe& list) {
  std::set<MemberId> running;
  std::string differing_url;
  bool has_lone_quorum = false;  // The witness has made another member a quorum by itself.
  for (const PeerProbe& probe : probes) {
    if (probe.cluster != list.cluster) continue;
    if (probe.state && std::ranges::count(probe.state->connected, holder.id) > 0) {
      return step::Wait{probe.url + " is connected to member " + cluster::to_hex(holder.id) +
                            ", which has this member's peer URLs",
                        "stop that member, or correct --initial-advertise-peer-urls"};
    }
    const bool differs = probe.state && probe.state->condition == Condition::kDiffers;
    if (differs) differing_url = probe.url;
    if (probe.self() == nullptr || differs) continue;
    running.insert(probe.self()->id);
    if (probe.state && probe.state->is_alone && probe.self()->id != holder.id)
      has_lone_quorum = true;
  }
  std::size_t voters = 0;
  std::size_t others = 0;
  for (const cluster::Member& member : list.members) {
    if (member.is_learner) continue;
    ++voters;
    if (member.id != holder.id && running.contains(member.id)) ++others;
  }
  if (others > voters / 2 || has_lone_quorum) return step::Remove{holder.id, &list};
  return step::Wait{
      "the members that answer are not a quorum without member " + cluster::to_hex(holder.id),
      differing_url.empty() ? kStartOthers : differing_url + kDoesNotCount};
}

// A member that names only itself in --initial-cluster may be meant to join. Then its token is the
// default, or the one from which the ids of the cluster's founders derive.
bool describes_another_cluster(const JoinFacts& facts, const PeerProbe& list) {
  if (!facts.founding || facts.founding->cluster_id == list.cluster) return false;
  const std::vector<cluster::Member>& founders = facts.founding->members;
  if (founders.size() == 1 && facts.token == kDefaultClusterToken) return false;
  return std::ranges::none_of(list.members, [&](const cluster::Member& member) {
    const auto shares_a_url = [&](const cluster::Member& founder) {
      return node::has_any_url(member, founder.peer_urls);
    };
    if (std::ranges::any_of(founders, shares_a_url)) return true;
    const auto derived = cluster::bootstrap({{"", member.peer_urls}}, facts.token, "");
    return founders.size() == 1 && derived && derived->local_id == member.id;
  });
}

// A member with a lower limit than the others would refuse the addition while they accept it.
std::size_t lowest_learner_limit(const JoinFacts& facts, const Probes& probes,
                                 const PeerProbe& list) {
  std::size_t limit = facts.max_learners;
  for (const PeerProbe& probe : probes) {
    if (probe.cluster == list.cluster && probe.state && probe.state->max_learners != 0)
      limit = std::min<std::size_t>(limit, probe.state->max_learners);
  }
  return limit;
}

Step plan_with_quorum(const JoinFacts& facts, const Probes& probes, const PeerProbe& list) {
  if (!list.is_compatible()) return refuse("incompatible with current running cluster");
  const cluster::Member* const holder = find_holder(facts.peer_urls, list);
  const RepairNote& note = facts.note;
  for (const cluster::Member& member : list.members) {
    if (!note.pending || member.id != note.member || &member == holder) continue;
    return refuse("the data belongs to member " + cluster::to_hex(member.id) +
                  ", whose peer URLs differ from --initial-advertise-peer-urls");
  }
  if (holder == nullptr) {
    const auto learners = std::ranges::count(list.members, true, &cluster::Member::is_learner);
    if (static_cast<std::size_t>(learners) < lowest_learner_limit(facts, probes, list))
      return step::AddLearner{&list};
    return step::Wait{"the cluster has as many learners as --max-learners allows",
                      "promote or remove a learner; 'etcdctl member list' shows the learners"};
  }
  const bool is_used = !holder->client_urls.empty() || note.is_retired(holder->id) ||
                       (note.pending && note.pending->is_id_unknown);
  if (!is_used || PLANTED(rejoins_under_its_old_id)) return step::Join{bootstrap_as(*holder, list)};
  if (!facts.may_replace) {
    const std::string id = cluster::to_hex(holder->id);
    return refuse("member " + id +
                  " has already been bootstrapped, and --repair=never (ETCD_REPAIR) "
                  "forbids replacing it; remove that setting, or run 'etcdctl member remove " +
                  id + "'");
  }
  if (!facts.has_space) return step::Wait{facts.has_space.error().detail};
  return plan_removal(*holder, probes, list);
}

// Otherwise a copy of another member's settings would remove that member when it is silent.
std::optional<Step> check_own_urls(const JoinFacts& facts, const Probes& probes) {
  const std::string remedy =
      "make that URL lead to --listen-peer-urls from this host, too: /etc/hosts often maps a "
      "host's own name to 127.0.1.1. Otherwise remove --join, and use 'etcdctl member remove' and "
      "'etcdctl member add'";
  bool is_reached = false;
  bool is_refused = !facts.has_reached_itself;
  for (const PeerProbe& probe : probes) {
    if (!has_url(facts.peer_urls, probe.url)) continue;
    if (probe.has_answered && !is_this_process(facts, probe))
      return step::Wait{"another process answers at " + probe.url,
                        "stop that process, or correct --initial-advertise-peer-urls"};
    is_reached = is_reached || probe.has_answered;
    is_refused = is_refused && probe.is_refused;
  }
  if (is_reached) return std::nullopt;
  const std::string reason = "this process cannot reach itself at --initial-advertise-peer-urls";
  if (is_refused && facts.waited >= kOwnUrlTimeout) return refuse(reason + "; " + remedy);
  return step::Wait{reason, remedy};
}

// A member that was forced to continue alone rejects the others, though they may still have a
// quorum.
bool is_removal_disputed(const RepairNote& note, const PeerProbe& probe) {
  return note.pending && note.pending->fault.finder == node::Finder::kRemoved && probe.is_current &&
         std::ranges::count(probe.members, note.member, &cluster::Member::id) > 0;
}

// If only this member was restored, or only its peers, they have another cluster id. A recovery of
// a peer then removes this member's URLs from their list.
bool consists_of_own_peers(const JoinFacts& facts, const PeerProbe& list) {
  return std::ranges::all_of(list.members, [&](const cluster::Member& member) {
    return std::ranges::find_first_of(member.peer_urls, facts.peers_in_files) !=
           member.peer_urls.end();
  });
}

}  // namespace

bool is_of_wanted_cluster(const PeerProbe& probe, const RepairNote& note,
                          const std::vector<std::string>& peer_urls) {
  if (!note.pending || note.cluster == ClusterId(0) || probe.cluster == note.cluster) return true;
  return note.has_consent() && find_holder(peer_urls, probe) != nullptr;
}

Step plan_join(const JoinFacts& facts, const Probes& probes) {
  if (auto obstacle = check_own_urls(facts, probes)) return std::move(*obstacle);
  const ClusterId own = facts.note.pending ? facts.note.cluster : ClusterId(0);
  const PeerProbe* best = nullptr;
  const PeerProbe* foreign = nullptr;
  const PeerProbe* of_own_peers = nullptr;
  for (const PeerProbe& probe : probes) {
    if (probe.members.empty()) continue;
    if (!is_of_wanted_cluster(probe, facts.note, facts.peer_urls)) {
      foreign = &probe;
      if (probe.is_current && consists_of_own_peers(facts, probe)) of_own_peers = &probe;
      continue;
    }
    if (is_removal_disputed(facts.note, probe)) {
      return refuse("but " + probe.url + " has a quorum and still lists it. Was a member " +
                    "started with --force-new-cluster? If so, stop that member");
    }
    if (best != nullptr && best->cluster != probe.cluster)
      return step::Wait{best->url + " and " + probe.url + " belong to different clusters",
                        kNameOneCluster};
    if (best == nullptr || (probe.is_current && !best->is_current)) best = &probe;
  }
  if (best == nullptr && facts.note.has_consent()) best = of_own_peers;
  if (best == nullptr && foreign != nullptr) {
    return step::Wait{
        foreign->url + " belongs to cluster " + cluster::to_hex(foreign->cluster) +
            ", but this member's data to " + cluster::to_hex(own),
        std::string(kNameOneCluster) + ", or stop this member and move its files away"};
  }
  if (best == nullptr) return plan_without_cluster(facts, probes);
  if (own == ClusterId(0) && describes_another_cluster(facts, *best)) {
    return refuse("--initial-cluster describes a new cluster, but --join leads to cluster " +
                  cluster::to_hex(best->cluster) + " at " + best->url +
                  ", which has none of its members; correct --join (ETCD_JOIN), or set "
                  "--initial-cluster-state=existing to join that cluster");
  }
  return best->is_current ? plan_with_quorum(facts, probes, *best)
                          : plan_without_quorum(facts, probes, *best);
}

}  // namespace etcd::member
