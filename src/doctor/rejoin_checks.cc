// The checks of what would happen if a member lost its disk, or if all members did.
#include <algorithm>

#include "base/url.h"
#include "doctor/checks.h"
#include "text/format.h"

namespace etcd::doctor {

namespace {

using Urls = std::vector<std::string>;

const StartFlags* start_flags_of(const MemberFacts& member) {
  return member.metrics && member.metrics->start_flags ? &*member.metrics->start_flags : nullptr;
}

bool is_named_in(const Urls& urls, const MemberFacts& member) {
  return std::ranges::find_first_of(urls, member.peer_urls) != urls.end();
}

bool names_another_member(const Facts& facts, const Urls& urls, const MemberFacts& own) {
  return std::ranges::any_of(facts.members, [&](const MemberFacts& member) {
    return &member != &own && is_named_in(urls, member);
  });
}

bool has_only_own_urls(const Urls& urls, const MemberFacts& member) {
  return std::ranges::all_of(
      urls, [&](const std::string& url) { return std::ranges::contains(member.peer_urls, url); });
}

bool knows_other_members(const Facts& facts) {
  return facts.members.size() > 1 && facts.member_list_error.empty();
}

}  // namespace

// A member that joins also asks the URLs of --initial-cluster. So it may name only itself.
Findings check_join(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    const StartFlags* const flags = start_flags_of(member);
    if (flags == nullptr || flags->join.empty() || !knows_other_members(facts)) continue;
    if (names_another_member(facts, flags->join, member)) continue;
    const bool has_contact = names_another_member(facts, flags->initial_cluster, member);
    if (has_contact && is_named_in(flags->join, member)) continue;
    Urls others;
    for (const MemberFacts& other : facts.members) {
      if (&other != &member && !other.peer_urls.empty()) others.push_back(other.peer_urls.front());
    }
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = text::format(
             "ETCD_JOIN of {} names no other member: {}.{} Set it to {}, and restart the member.",
             label_of(member), quoted_if_odd(base::join(flags->join, ",")),
             has_contact
                 ? ""
                 : " Unless that is an alias, the member cannot rejoin if it loses its disk.",
             quoted_if_odd(base::join(others, ","))),
         .manual = "docs/emergencies/recover.md#replace-a-member"});
  }
  return findings;
}

// An empty member with an archive waits. With --join, it bootstraps only if all initial members are
// empty, and that matters only if the cluster has further members.
Findings check_cluster_state(const Facts& facts) {
  std::vector<std::string> lone;
  std::vector<std::string> founders;
  for (const MemberFacts& member : facts.members) {
    const StartFlags* const flags = start_flags_of(member);
    if (flags == nullptr || !flags->may_bootstrap || member.metrics->archive) continue;
    if (!knows_other_members(facts)) continue;
    const bool has_grown = std::ranges::any_of(facts.members, [&](const MemberFacts& other) {
      return !is_named_in(flags->initial_cluster, other);
    });
    if (!flags->initial_cluster.empty() && has_only_own_urls(flags->initial_cluster, member) &&
        has_only_own_urls(flags->join, member)) {
      lone.push_back(label_of(member));
    } else if (flags->join.empty() || has_grown) {
      founders.push_back(label_of(member));
    }
  }
  Findings findings;
  const auto add = [&](Severity severity, const auto& members, const char* danger) {
    if (members.empty()) return;
    findings.push_back(
        {.severity = severity,
         .text = text::format(
             "ETCD_INITIAL_CLUSTER_STATE was 'new' at the start of "
             "{}. {} Set it to 'existing', which the doctor sees after the next restart.",
             in_words(members), danger),
         .manual = "docs/internals/repair.md#joining"});
  };
  add(Severity::kWarning, lone,
      "Its settings name no other member, so after the loss of its disk it would serve clients as "
      "an empty cluster of its own.");
  add(Severity::kAdvice, founders,
      "If several members lose their disks, they may bootstrap an empty cluster with the same "
      "ids.");
  return findings;
}

bool has_sent_snapshot(const MemberFacts& member) {
  return member.metrics && member.metrics->snapshots_sent > 0;
}

Findings find_missing_backup(const Facts& facts) {
  const bool may_have_backup = std::ranges::any_of(facts.members, [](const MemberFacts& member) {
    return !member.metrics || member.metrics->archive || has_sent_snapshot(member);
  });
  if (may_have_backup) return {};
  return {{.severity = Severity::kAdvice,
           .text = "The cluster seems to have no backup: no member has --archive-to, and none has "
                   "served 'etcdctl snapshot save' since its start.",
           .manual = "docs/operate/backup.md"}};
}

}  // namespace etcd::doctor
