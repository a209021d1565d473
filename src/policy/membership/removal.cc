#include "policy/membership/removal.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "base/plant.h"
#include "policy/witness/note.h"

namespace etcd::policy {

namespace {

// A member reads its revision and its applied index at slightly different moments.
constexpr std::int64_t kMaxRevisionsInFlight = 100'000;

// An entry adds one revision at most, so only a bump lets the revision outrun the index.
bool has_bumped_since(const node::MemberState& later, Revision revision, LogIndex applied) {
  const std::uint64_t entries = std::max(later.applied, applied).value - applied.value;
  const std::int64_t lowest = revision.value + kMaxRevisionsInFlight;
  return later.revision.value > lowest &&
         static_cast<std::uint64_t>(later.revision.value - lowest) > entries;
}

// A member that holds the URLs of `old` shows that `old` does not run any more.
bool has_followed(const cluster::Member& old, const node::PeerProbe& list) {
  return std::ranges::any_of(list.members, [&](const cluster::Member& member) {
    return member.id == old.id || node::has_any_url(member, old.peer_urls);
  });
}

bool has_claimed_ticket(const RepairSite& site) {
  const auto note = read_witness_note(site.files, site.start.data_folder);
  return !note || (*note && (*note)->state == WitnessNote::State::kClaimed);
}

bool may_have_quorum_outside(const RemovalFacts& facts, const node::PeerProbe& list) {
  std::size_t voters = 0;
  std::size_t outside = 0;
  for (const cluster::Member& old : facts.members) {
    if (old.is_learner) continue;
    ++voters;
    if (old.id == facts.self || !has_followed(old, list)) ++outside;
  }
  return outside > voters / 2 || facts.has_claimed_ticket;
}

// A member that starts without its disk replaces its own id by a member at the same URLs. That
// member has run, and is silent once the disk is back.
bool has_silent_successor(const std::vector<std::string>& peer_urls, const node::PeerProbe& list,
                          const std::vector<node::PeerProbe>& probes) {
  return std::ranges::any_of(list.members, [&](const cluster::Member& member) {
    const auto is_connected = [&](const node::PeerProbe& probe) {
      return probe.state && std::ranges::count(probe.state->connected, member.id) > 0;
    };
    return node::has_any_url(member, peer_urls) && !member.client_urls.empty() &&
           std::ranges::none_of(probes, is_connected);
  });
}

}  // namespace

Result<const node::PeerProbe*> find_remover(const RemovalFacts& facts,
                                            const std::vector<node::PeerProbe>& probes) {
  const node::PeerProbe* remover = nullptr;
  for (const node::PeerProbe& probe : probes) {
    if (!probe.is_current || probe.cluster != facts.cluster) continue;
    if (std::ranges::count(probe.members, facts.self, &cluster::Member::id) > 0)
      return fail(Errc::kInvalid, probe.url + " has a quorum and still lists this member");
    remover = &probe;
  }
  if (remover == nullptr) return fail(Errc::kInvalid, "no member with a quorum answers");
  if (facts.has_applied_removal || !may_have_quorum_outside(facts, *remover)) return remover;
  return fail(Errc::kInvalid, remover->url +
                                  " continues without a majority of the voters that this member "
                                  "knows, as after --force-new-cluster or 'etcdutl recover'");
}

bool Removal::has_applied_removal() const {
  return std::ranges::count(member_.node.cluster()->removed, member_.id) > 0;
}

void Removal::examine(Done done) {
  if (PLANTED(obeys_a_removal_on_hearsay)) return done(Confirmed{.may_return = true});
  const RepairOptions& options = member_.site.options;
  const auto view = member_.node.cluster();
  std::set<std::string> urls(options.join.begin(), options.join.end());
  for (const cluster::Member& member : view->members)
    urls.insert(member.peer_urls.begin(), member.peer_urls.end());
  for (const std::string& url : options.peer_urls) urls.erase(url);
  auto take_probes = [this, done = std::move(done)](const std::vector<node::PeerProbe>& probes) {
    const auto remover = find_remover({.cluster = member_.cluster_id,
                                       .self = member_.id,
                                       .members = member_.node.cluster()->members,
                                       .has_applied_removal = has_applied_removal(),
                                       .has_claimed_ticket = has_claimed_ticket(member_.site)},
                                      probes);
    if (!remover) return done(fail(remover.error()));
    const RepairOptions& own = member_.site.options;
    const bool was_replaced =
        !has_applied_removal() && has_silent_successor(own.peer_urls, **remover, probes);
    compare_histories(**remover, {.may_return = own.expects_removals || was_replaced}, done);
  };
  node::probe_peers(member_.ask, {urls.begin(), urls.end()}, node::ProbeDepth::kQuorum,
                    member_.jobs.then(std::move(take_probes)));
}

void Removal::compare_histories(const node::PeerProbe& remover, Confirmed confirmed, Done done) {
  const bool has_data = member_.board.digests.newest_index() != LogIndex(0);
  if (!has_data) return done(Confirmed{.may_return = true});
  const auto conclude = member_.jobs.then(
      [this, remover, confirmed, done = std::move(done)](node::Containment found) {
        const Status judged = judge(found, remover);
        judged ? done(confirmed) : done(fail(judged.error()));
      });
  member_.node.hash_kv(Revision(0), 0,
                       [this, url = remover.url, conclude](const Result<node::HashKvResult>& own) {
                         own ? node::ask_containment(member_.ask, url, *own, conclude)
                             : conclude(node::Containment::kUnknown);
                       });
}

// After a compaction the hashes prove nothing. Then the flags that make the cluster remove members
// by itself count as the operator's consent, unless a recovery or a restore has bumped the
// revision.
Status Removal::judge(node::Containment containment, const node::PeerProbe& remover) const {
  const std::string& url = remover.url;
  const bool was_bumped =
      remover.state && has_bumped_since(*remover.state, member_.node.view()->revision(),
                                        member_.node.status().applied);
  const bool is_expected =
      has_applied_removal() || (member_.site.options.expects_removals && !was_bumped);
  const datadir::Consent consent = datadir::consent_if(is_expected);
  if (datadir::judge_replacement(datadir::Cause::kRemoval, containment, consent)) return {};
  if (containment == node::Containment::kRefuted)
    return fail(Errc::kInvalid, "the history of " + url + " lacks writes that this member has");
  return fail(Errc::kInvalid, url + " cannot show that its history contains this member's data");
}

}  // namespace etcd::policy
