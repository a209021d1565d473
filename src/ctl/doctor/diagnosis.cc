#include "ctl/doctor/diagnosis.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "ctl/doctor/checks.h"

namespace etcd::ctl::doctor {

namespace {

enum class Needs : std::uint8_t {
  kNothing,
  kState,
  kMemberList,
  kProbes,
  kMetrics,
  kPages,
  kHash,
  kVolumes,
  kCas,
  kArchive
};

struct Check {
  std::string_view name;
  Findings (*run)(const Facts&);
  Needs needs;
  // The check is left out if one of these earlier checks has a problem.
  std::vector<std::string_view> symptom_of = {};
  // If it is set, the check is only for clusters in which it is true of some member.
  bool (*concerns)(const MemberFacts&) = nullptr;
};

std::vector<Check> all_checks() {
  return {
      {"login", check_login, Needs::kNothing},
      {"cluster-id", check_cluster_ids, Needs::kState},
      {"certificates", check_certificates, Needs::kMetrics},
      {"ca-certificates", check_cas, Needs::kCas},
      {"key-usage", check_key_usages, Needs::kMetrics},
      {"condition", check_conditions, Needs::kNothing},
      {"endpoints", check_endpoints, Needs::kNothing, {"login"}},
      {"quorum", check_quorum, Needs::kState},
      {"witness", check_witness, Needs::kMetrics, {}, has_witness},
      {"started", check_started, Needs::kMemberList, {"quorum"}},
      {"reachable", check_reachable, Needs::kState, {"login", "quorum"}},
      {"alarms", check_alarms, Needs::kState},
      {"free-space", check_free_space, Needs::kVolumes},
      {"hashes", check_hashes, Needs::kHash},
      {"disk", check_disks, Needs::kMetrics},
      {"partition", check_partitions, Needs::kState, {"quorum", "disk"}},
      {"commits", check_commits, Needs::kProbes, {"quorum", "disk", "partition"}},
      {"entries", check_entries, Needs::kState, {"quorum", "commits"}},
      {"mtu", check_mtu, Needs::kMetrics},
      {"peers", check_peers, Needs::kMetrics, {"quorum", "partition", "commits", "entries"}},
      {"lag", check_lag, Needs::kState, {"quorum", "condition", "disk", "partition", "entries"}},
      {"links", check_links, Needs::kState, {"disk", "entries", "mtu", "peers", "lag"}},
      {"serving",
       check_serving,
       Needs::kMetrics,
       {"condition", "quorum", "free-space", "disk", "partition", "commits", "entries", "mtu",
        "peers", "lag", "links"}},
      {"clients", check_clients, Needs::kPages},
      {"heartbeats", check_heartbeats, Needs::kMetrics, {"disk"}},
      {"elections", check_elections, Needs::kMetrics, {"quorum", "disk", "partition"}},
      {"quota", check_quota, Needs::kState, {"alarms"}},
      {"compaction", check_compaction, Needs::kMetrics, {"alarms"}},
      {"watches", check_watches, Needs::kState},
      {"descriptors", check_descriptors, Needs::kMetrics},
      {"archive", check_archive, Needs::kArchive, {"quorum"}},
      {"kept-files", check_kept_files, Needs::kMetrics},
      {"peer-urls", check_peer_urls, Needs::kMetrics},
      {"fsync", check_fsync, Needs::kMetrics},
      {"clocks", check_clocks, Needs::kMetrics},
      {"replicas", check_replicas, Needs::kMetrics, {}, is_replica},
      {"learners", check_learners, Needs::kState, {"quorum"}},
      {"voters", check_voter_count, Needs::kMemberList, {"quorum", "started", "reachable"}},
      {"versions", check_versions, Needs::kState},
  };
}

bool uses_tls(const MemberFacts& member) {
  return !member.metrics->certificates.empty() ||
         std::ranges::any_of(member.peer_urls,
                             [](const std::string& url) { return url.starts_with("https:"); });
}

// Returns why the check cannot look at a member that answers; an empty text if it can.
std::string obstacle_for(Needs needs, const MemberFacts& member) {
  if (needs == Needs::kPages && !member.pages) return "no debug pages: " + member.pages_error;
  if (needs == Needs::kHash && !member.hash) return "HashKV failed; it needs the role root";
  const bool needs_metrics = needs == Needs::kMetrics || needs == Needs::kVolumes ||
                             needs == Needs::kCas || needs == Needs::kArchive;
  if (!member.metrics) return needs_metrics ? "no /metrics: " + member.metrics_error : "";
  const MemberMetrics& metrics = *member.metrics;
  if (needs == Needs::kVolumes && metrics.volumes.empty()) return "it does not report its disks";
  if (needs == Needs::kCas && !metrics.reports_cas && uses_tls(member))
    return "it does not report its CAs, or its peer certificate";
  if (needs == Needs::kArchive && metrics.archive && !metrics.archive->is_shared.has_value())
    return "it has not said whether it sees the writer's files";
  return {};
}

// Without a login, the members refuse Status, so none is asked.
std::string why_no_probes(const Facts& facts) {
  const bool lacks_login = std::ranges::any_of(facts.members, [](const MemberFacts& member) {
    return member.error.find("user name is empty") != std::string::npos;
  });
  return lacks_login ? "log in with --user" : "no voter accepts requests";
}

// Returns why the check could not look at everything; an empty text if it could.
std::string gap_of(Needs needs, const Facts& facts) {
  if (needs == Needs::kMemberList && !facts.member_list_error.empty())
    return "no list of members: " + facts.member_list_error;
  if (needs == Needs::kProbes && facts.probes.sent == 0) return why_no_probes(facts);
  if (needs == Needs::kHash && !facts.compares_hashes) return "add --deep";
  std::map<std::string, std::vector<std::string>> members_by_obstacle;
  for (const MemberFacts& member : facts.members) {
    const std::string obstacle = member.state ? obstacle_for(needs, member) : "";
    if (!obstacle.empty()) members_by_obstacle[obstacle].push_back(label_of(member));
  }
  std::string gap;
  for (const auto& [obstacle, members] : members_by_obstacle)
    gap += (gap.empty() ? "" : "; ") + in_words(members) + ": " + obstacle;
  return gap;
}

bool is_symptom(const Check& check, const Findings& findings) {
  return std::ranges::any_of(findings, [&](const Finding& finding) {
    return finding.severity == Severity::kProblem &&
           std::ranges::count(check.symptom_of, finding.check) > 0;
  });
}

}  // namespace

Diagnosis diagnose(const Facts& facts) {
  const bool has_answer = std::ranges::any_of(facts.members, answers);
  Diagnosis diagnosis;
  for (const MemberFacts& member : facts.members) {
    if (!answers(member)) diagnosis.unexamined.push_back(label_of(member));
  }
  for (const Check& check : all_checks()) {
    if (!has_answer && check.needs != Needs::kNothing) continue;
    if (is_symptom(check, diagnosis.findings)) continue;
    if (check.concerns != nullptr && std::ranges::none_of(facts.members, check.concerns)) continue;
    Findings findings = check.run(facts);
    const std::string name(check.name);
    const std::string gap = gap_of(check.needs, facts);
    if (!gap.empty()) diagnosis.skipped.push_back({name, gap});
    if (has_answer && gap.empty() && findings.empty()) diagnosis.passed.push_back(name);
    for (Finding& finding : findings) {
      finding.check = name;
      diagnosis.findings.push_back(std::move(finding));
    }
  }
  diagnosis.notes = describe_sites(facts);
  std::ranges::stable_sort(diagnosis.findings, {}, &Finding::severity);
  return diagnosis;
}

}  // namespace etcd::ctl::doctor
