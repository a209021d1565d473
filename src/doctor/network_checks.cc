// The checks of whether the members reach each other, and whether entries pass between them.
#include <algorithm>

#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

constexpr const char* kMtuSection =
    "docs/emergencies/troubleshooting.md#heartbeats-pass-but-entries-do-not";
constexpr const char* kPeersSection =
    "docs/emergencies/troubleshooting.md#members-do-not-reach-each-other";

std::string blame_mtu(const std::string& place) {
  return " The likely cause is an MTU that is too large for the network " + place +
         ": small packets pass, and large ones are dropped.";
}

// A follower learns of a commit only for the entries that it has.
bool gets_only_heartbeats(const Facts& facts, const MemberFacts& member,
                          const MemberFacts& leader) {
  if (&member == &leader || !sees_leader(member) || !member.earlier_state || is_unsound(member))
    return false;
  if (hears(member, leader.id) == false || write_waits(facts, member) == true) return false;
  if (member.metrics && member.metrics->gets_snapshot) return false;
  const bool stands_still = member.state->committed == member.earlier_state->committed &&
                            member.state->applied == member.state->committed;
  return stands_still && member.state->committed < leader.state->committed &&
         (entries_behind(facts, member) > 0 || facts.probes.committed >= kMinProbes);
}

// Whether the leader and its followers form a majority in which no follower has had anything to
// write.
bool has_idle_majority(const Facts& facts, const MemberFacts& leader) {
  std::int64_t voters = 0;
  std::int64_t idle = 0;
  for (const MemberFacts& member : facts.members) {
    if (member.is_learner) continue;
    ++voters;
    if (&member == &leader || !sees_leader(member) || write_waits(facts, member) == true) continue;
    if (!member.metrics || member.metrics->syncs.count == 0) ++idle;
  }
  return idle > 0 && 2 * (idle + 1) > voters;
}

// A member that is down, unsound or starting has a finding of its own.
bool cannot_connect(const Facts& facts, const MemberFacts& from, const MemberFacts& to) {
  const bool runs = answers(to) ? to.earlier_state.has_value() : is_heard(facts, to);
  const Link* const link = link_of(from, to.id);
  return runs && !is_unsound(from) && !is_unsound(to) && link != nullptr && !link->is_connected;
}

Finding broken_link(const std::string& text, bool is_between_voters) {
  return {.severity = is_between_voters ? Severity::kProblem : Severity::kWarning,
          .text = text + " Check the firewall, the peer URLs and the peer certificates.",
          .manual = kPeersSection};
}

// Reports the members that cannot connect to `target`, although it connects to them.
void find_closed_port(const Facts& facts, const MemberFacts& target, Findings& findings) {
  std::vector<std::string> sources;
  bool has_voter = false;
  for (const MemberFacts& member : facts.members) {
    if (!cannot_connect(facts, member, target) || cannot_connect(facts, target, member)) continue;
    sources.push_back(label_of(member));
    has_voter |= !member.is_learner;
  }
  if (sources.empty()) return;
  const std::string url =
      target.peer_urls.empty() ? "" : " at " + quoted_if_odd(target.peer_urls.front());
  findings.push_back(broken_link(
      in_words(sources) + " cannot connect to the peer port of " + label_of(target) + url + ".",
      has_voter && !target.is_learner));
}

}  // namespace

Findings check_partitions(const Facts& facts) {
  Findings findings;
  const bool has_leader = std::ranges::any_of(facts.members, sees_leader);
  for (const MemberFacts& member : facts.members) {
    if (!answers(member) || is_unsound(member)) continue;
    std::vector<std::string> unheard;
    for (const MemberFacts& other : facts.members) {
      if (answers(other) && hears(member, other.id) == false) unheard.push_back(label_of(other));
    }
    const bool has_followed = member.earlier_state && member.earlier_state->has_leader;
    if (!has_leader || sees_leader(member) || (has_followed && unheard.empty())) continue;
    findings.push_back(
        {.text = label_of(member) + " has no leader, though other members have one." +
                 (unheard.empty() ? "" : " It receives nothing from " + in_words(unheard) + ".") +
                 " Check the network, its peer URL and its peer certificate.",
         .manual = "docs/emergencies/troubleshooting.md#no-leader"});
  }
  return findings;
}

Findings check_entries(const Facts& facts) {
  const MemberFacts* const leader = leader_of(facts);
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (leader == nullptr || !gets_only_heartbeats(facts, member, *leader)) continue;
    const bool is_disk_sound = write_waits(facts, member).has_value();
    findings.push_back({.severity = member.is_learner ? Severity::kWarning : Severity::kProblem,
                        .text = label_of(member) + " gets heartbeats from " + label_of(*leader) +
                                ", but no entries, and is " +
                                std::to_string(leader->state->committed - member.state->applied) +
                                " behind." + blame_mtu("between them") +
                                (is_disk_sound ? "" : " Its disk was not examined."),
                        .manual = kMtuSection});
  }
  return findings;
}

// The members try large packets themselves, so this finds what the doctor's small probes cannot.
Findings check_mtu(const Facts& facts) {
  const MemberFacts* const leader = leader_of(facts);
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    if (member.metrics->loses_large_packets) {
      const std::string name = leader == nullptr ? "" : " " + label_of(*leader);
      findings.push_back({.severity = member.is_learner ? Severity::kWarning : Severity::kProblem,
                          .text = label_of(member) + " is not ready: its link to the leader" +
                                  name + " loses large packets." + blame_mtu("between them"),
                          .manual = kMtuSection});
    }
    const std::int64_t ago_s = facts.time_s - member.metrics->mtu_handover_s;
    if (member.metrics->mtu_handover_s == 0 || ago_s >= kEventNoticeSeconds) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .text = label_of(member) + " gave up the lead " +
                                std::to_string(std::max<std::int64_t>(ago_s, 0)) +
                                " s ago, because its large packets did not reach a majority." +
                                blame_mtu("around " + label_of(member)),
                        .manual = kMtuSection});
  }
  return findings;
}

Findings check_commits(const Facts& facts) {
  if (facts.probes.sent < kMinProbes || facts.probes.committed > 0) return {};
  Finding finding{.text = "The cluster has a leader, but none of " +
                          std::to_string(facts.probes.sent) +
                          " requests passed through its log in " + rounded(facts.interval) + ".",
                  .manual = "docs/emergencies/troubleshooting.md#slow-requests"};
  const MemberFacts* const leader = leader_of(facts);
  if (leader != nullptr && write_waits(facts, *leader) != true &&
      has_idle_majority(facts, *leader)) {
    finding.text +=
        " The followers get heartbeats, but no entries." + blame_mtu("around " + label_of(*leader));
    finding.manual = kMtuSection;
  }
  return {finding};
}

Findings check_peers(const Facts& facts) {
  Findings findings;
  for (auto member = facts.members.begin(); member != facts.members.end(); ++member) {
    find_closed_port(facts, *member, findings);
    for (auto other = std::next(member); other != facts.members.end(); ++other) {
      if (!cannot_connect(facts, *member, *other) || !cannot_connect(facts, *other, *member))
        continue;
      findings.push_back(
          broken_link(label_of(*member) + " and " + label_of(*other) + " cannot reach each other.",
                      !member->is_learner && !other->is_learner));
    }
  }
  return findings;
}

}  // namespace etcd::doctor
