// The checks of who is in the cluster, and whether each member takes part.
#include <algorithm>
#include <map>

#include "base/url.h"
#include "cluster/member.h"
#include "doctor/checks.h"
#include "text/format.h"

namespace etcd::doctor {

namespace {

constexpr const char* kMembersSection =
    "docs/emergencies/troubleshooting.md#a-member-does-not-answer";
constexpr const char* kChangesSection =
    "docs/emergencies/troubleshooting.md#an-unfinished-change-of-members";

bool is_voter(const MemberFacts& member) {
  return !member.is_learner;
}

bool is_fenced(const MemberFacts& member) {
  return member.metrics && member.metrics->outage == "fenced";
}

bool is_rolled_back(const MemberFacts& member) {
  return has_witness(member) &&
         member.metrics->witness->reason == "the data directory was rolled back";
}

std::string why_silent(const MemberFacts& member) {
  if (!member.has_started) return "it has not published its client URLs";
  return member.error.empty() ? "its endpoint is unknown" : member.error;
}

// Returns "ENDPOINT (cause)" for each of the user's endpoints at which no cluster answers.
std::vector<std::string> silent_endpoints(const Facts& facts) {
  std::vector<std::string> causes;
  for (const StrayEndpoint& stray : facts.strays) {
    if (stray.cluster_id != 0) continue;
    const std::string lead = stray.endpoint + ": ";
    const std::string cause = stray.error.substr(stray.error.starts_with(lead) ? lead.size() : 0);
    causes.push_back(quoted_if_odd(stray.endpoint) + " (" + cause + ")");
  }
  return causes;
}

Finding unsound(const std::string& who, const std::string& condition,
                const std::vector<std::string>& errors) {
  static const std::map<std::string, std::string> kMeanings = {
      {"damaged", "has a damaged database"},
      {"differs", "holds other data than the majority"},
      {"leaving", "is about to restart for a repair"},
      {"repairing", "is repairing itself, and serves no clients meanwhile"},
      {"empty", "has no data, and waits to join or to found a cluster"}};
  const auto meaning = kMeanings.find(condition);
  std::string text = who + " " + (meaning == kMeanings.end() ? "is not sound" : meaning->second);
  if (!errors.empty()) text += ": " + base::join(errors, "; ");
  return {.text = text + ".",
          .manual = condition == "differs" ? "docs/emergencies/recover.md#choose-a-history"
                                           : "docs/emergencies/recover.md#a-damaged-member"};
}

// From its own view, a member cannot tell a lost quorum from a network partition.
Finding examiner_without_leader(const Facts& facts) {
  std::vector<std::string> unheard;
  for (const MemberFacts& member : facts.members) {
    if (is_voter(member) && member.id != facts.examiner && !is_heard(facts, member))
      unheard.push_back(label_of(member));
  }
  const std::string name = label_of(facts, facts.examiner);
  const std::string cause =
      unheard.empty()
          ? ""
          : text::format(" It receives nothing from {}: they are down, or {} is cut off.",
                         in_words(unheard), name);
  return {.text = text::format("{} has no leader, so its writes fail.{} To examine all members, "
                               "run etcdctl doctor.",
                               name, cause),
          .manual = "docs/emergencies/troubleshooting.md#no-leader"};
}

}  // namespace

Findings check_login(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (member.error.find("authentication failed") == std::string::npos) continue;
    return {{.text = label_of(member) +
                     " refuses the user or the password, so the examination is incomplete."}};
  }
  return {};
}

Findings check_endpoints(const Facts& facts) {
  const bool has_answer = std::ranges::any_of(facts.members, answers);
  std::vector<std::string> causes = silent_endpoints(facts);
  if (has_answer) {
    // A member that is down has a finding of its own, perhaps under another URL.
    if (causes.empty() || !std::ranges::all_of(facts.members, answers)) return {};
    return {{.severity = Severity::kWarning,
             .text = "No member of the cluster answers at " + in_words(causes) +
                     ". Remove that from the endpoints of your clients."}};
  }
  for (const MemberFacts& member : facts.members)
    causes.push_back(label_of(member) + " (" + why_silent(member) + ")");
  return {{.text = "No member answers: " + in_words(causes) +
                   ". A member that starts without a majority answers only on its metrics port.",
           .manual = kMembersSection}};
}

Findings check_cluster_ids(const Facts& facts) {
  Findings findings;
  for (const StrayEndpoint& stray : facts.strays) {
    if (stray.cluster_id == 0) continue;
    findings.push_back({.text = quoted_if_odd(stray.endpoint) + " belongs to the cluster " +
                                cluster::to_hex(stray.cluster_id) + ", not to " +
                                cluster::to_hex(facts.cluster_id) +
                                ". Clients that use both see different data.",
                        .manual = "docs/emergencies/troubleshooting.md#two-clusters"});
  }
  return findings;
}

Findings check_kept_files(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    for (const std::string& path : member.metrics->kept_files) {
      findings.push_back({.severity = Severity::kWarning,
                          .text = label_of(member) + " keeps its earlier data in " +
                                  quoted_if_odd(path) +
                                  ". Remove that directory once no write is missing.",
                          .manual = "docs/emergencies/recover.md#kept-files"});
    }
  }
  return findings;
}

Findings check_conditions(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!is_unsound(member)) continue;
    if (is_rolled_back(member)) {
      findings.push_back(
          {.text = label_of(member) + " is fenced: its data directory was rolled back, and lacks " +
                   "the writes that the member accepted alone.",
           .manual = "docs/operate/two-machines.md#if-the-data-directory-was-rolled-back"});
      continue;
    }
    findings.push_back(unsound(label_of(member), member.metrics ? member.metrics->condition : "",
                               member.state.value_or(MemberState{}).errors));
  }
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || !member.metrics->is_disputed) continue;
    findings.push_back(
        {.text = label_of(member) +
                 " and another member hold different data, and no majority shows which is right.",
         .manual = "docs/emergencies/recover.md#choose-a-history"});
  }
  for (const StrayEndpoint& stray : facts.strays) {
    if (!stray.condition.empty())
      findings.push_back(unsound(quoted_if_odd(stray.endpoint), stray.condition, {}));
  }
  return findings;
}

Findings check_quorum(const Facts& facts) {
  if (std::ranges::any_of(facts.members, sees_leader)) return {};
  if (facts.examiner != 0) return {examiner_without_leader(facts)};
  const std::int64_t voters = std::ranges::count_if(facts.members, is_voter);
  // Without a list of members, the endpoints that do not answer cannot be assigned to them.
  const std::vector<std::string> silent =
      facts.member_list_error.empty() ? std::vector<std::string>() : silent_endpoints(facts);
  std::vector<std::string> missing;
  std::vector<std::string> fenced;
  for (const MemberFacts& member : facts.members) {
    if (!is_voter(member)) continue;
    if (!answers(member) && !is_heard(facts, member)) {
      missing.push_back(label_of(member) + (silent.empty() ? " (" + why_silent(member) + ")" : ""));
    } else if (is_fenced(member)) {
      fenced.push_back(label_of(member));
    }
  }
  const std::int64_t running = voters - std::ssize(missing);
  const std::string count = std::to_string(running) + " of " + std::to_string(voters) + " voters";
  if (2 * running > voters) {
    if (facts.probes.committed > 0) return {};  // An election has just begun.
    if (2 * (running - std::ssize(fenced)) <= voters) {
      return {{.text = "There is no leader, though " + count + " run: fenced members (" +
                       in_words(fenced) + ") do not vote." +
                       (missing.empty() ? "" : " Start " + in_words(missing) + "."),
               .manual = "docs/emergencies/troubleshooting.md#a-member-is-fenced"}};
    }
    return {{.text = "There is no leader, though " + count +
                     " run: they do not reach each other. Check the network, the peer URLs and "
                     "the peer certificates.",
             .manual = "docs/emergencies/troubleshooting.md#no-leader"}};
  }
  return {{.text = "There is no quorum, so writes fail: only " + count + " can be reached. Start " +
                   in_words(missing) + "." +
                   (silent.empty() ? "" : " Nothing answers at " + in_words(silent) + "."),
           .only_if = "those members are lost for good, run this on a survivor",
           .commands = {{"etcdutl", "recover", "--help"}},
           .manual = "docs/emergencies/recover.md#lost-quorum"}};
}

Findings check_reachable(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (answers(member) || is_unsound(member)) continue;
    if (facts.examiner != 0) {
      if (!member.has_started || is_heard(facts, member)) continue;
      findings.push_back(
          {.text = text::format("{} is down or cut off: {} has received nothing from it for {}.",
                                label_of(member), label_of(facts, facts.examiner),
                                rounded(facts.interval)),
           .manual = kMembersSection});
    } else if (is_heard(facts, member) && !member.earlier_state) {
      findings.push_back({.severity = Severity::kWarning,
                          .text = label_of(member) +
                                  " talks to the other members, but was not examined: " +
                                  why_silent(member) + ". Add its address to --endpoints.",
                          .manual = kMembersSection});
    } else if (member.has_started) {
      findings.push_back(
          {.text = label_of(member) + " does not answer: " + why_silent(member) + ".",
           .manual = kMembersSection});
    }
  }
  return findings;
}

Findings check_started(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (member.has_started || is_heard(facts, member)) continue;
    findings.push_back(
        {.severity = member.is_learner ? Severity::kWarning : Severity::kProblem,
         .text = "The member " + label_of(member) +
                 " was added, but has never started in this cluster." +
                 (member.is_learner ? "" : " It counts as a voter that is down.") +
                 " If its server runs, add it to --endpoints: it may belong to another cluster.",
         .only_if = "you are not about to start it",
         .commands = {command_for(facts, {"member", "remove", cluster::to_hex(member.id)})},
         .manual = kChangesSection});
  }
  return findings;
}

Findings check_lag(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    const std::int64_t behind = entries_behind(facts, member);
    if (behind <= 0 && facts.examiner != 0 && member.metrics && member.metrics->is_stalled) {
      findings.push_back(
          {.severity = member.is_learner ? Severity::kWarning : Severity::kProblem,
           .text =
               label_of(member) + " is behind its leader, and applies no entries. Check the MTU.",
           .manual = "docs/emergencies/troubleshooting.md#heartbeats-pass-but-entries-do-not"});
    }
    if (behind <= 0) continue;
    const bool gets_snapshot = member.metrics && member.metrics->gets_snapshot;
    findings.push_back({.severity = member.is_learner ? Severity::kWarning : Severity::kProblem,
                        .text = label_of(member) + " lags: it has not applied " +
                                std::to_string(behind) + " entries that were committed " +
                                rounded(facts.interval) + " ago." +
                                (gets_snapshot ? " It is getting a snapshot; if that never ends, "
                                                 "check the MTU."
                                               : ""),
                        .manual = "docs/emergencies/troubleshooting.md#a-member-lags"});
  }
  return findings;
}

// Clients that know other members notice nothing, so no other check may have found the cause.
Findings check_serving(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || member.metrics->outage.empty()) continue;
    if (member.is_learner && !is_replica(member)) continue;
    findings.push_back(
        {.text = label_of(member) + " cannot serve, and sends its callers to other members: " +
                 member.metrics->outage + ".",
         .manual = "docs/emergencies/troubleshooting.md#a-member-sends-callers-away"});
  }
  return findings;
}

Findings check_learners(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (member.is_hidden_learner) {
      findings.push_back({.text = label_of(member) +
                                  " is listed as a voter, but is a learner and does not vote. "
                                  "It cannot be promoted: remove it, and add it again.",
                          .manual = kChangesSection});
      continue;
    }
    if (!member.is_learner || !sees_leader(member) || entries_behind(facts, member) > 0) continue;
    if (is_replica(member)) continue;
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = label_of(member) + " has caught up, but is still a learner and does not vote.",
         .only_if = "it is meant to vote",
         .commands = {command_for(facts, {"member", "promote", cluster::to_hex(member.id)})},
         .manual = kChangesSection});
  }
  return findings;
}

Findings check_voter_count(const Facts& facts) {
  const std::int64_t voters = std::ranges::count_if(facts.members, is_voter);
  const bool has_learner = voters < std::ssize(facts.members);
  if (std::ranges::any_of(facts.members, has_witness)) return {};
  if (voters % 2 == 1 || has_learner || !facts.member_list_error.empty()) return {};
  return {{.severity = Severity::kWarning,
           .text = "The cluster has " + std::to_string(voters) +
                   " voters, and survives no more failures than with " +
                   std::to_string(voters - 1) + ". Add a member, or remove one.",
           .manual = kChangesSection}};
}

Findings check_versions(const Facts& facts) {
  std::map<std::string, std::vector<std::string>> members_by_version;
  for (const MemberFacts& member : facts.members) {
    if (!member.state || member.state->version.empty()) continue;
    const std::string& version = member.state->version;
    members_by_version[version.substr(0, version.rfind('.'))].push_back(label_of(member));
  }
  if (members_by_version.size() < 2) return {};
  std::vector<std::string> groups;
  for (const auto& [version, members] : members_by_version)
    groups.push_back(quoted_if_odd(version) + " on " + in_words(members));
  return {{.severity = Severity::kWarning,
           .text = "The members run different versions of etcd: " + base::join(groups, "; ") +
                   ". Finish the upgrade.",
           .manual = "docs/operate/members.md#upgrade"}};
}

}  // namespace etcd::doctor
