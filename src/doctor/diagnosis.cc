#include "doctor/diagnosis.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

enum class Needs : std::uint8_t {
  kNothing,
  kState,
  kMemberList,
  kProbes,
  kOthers,
  kClock,
  kHash,
  kQuota,
  kQuotaKeys,
  kPages,
  kTlsLists,
  kMetrics,  // All later ones need the metrics, too.
  kLinks,
  kOwnMetrics,
  kSyncs,
  kFsyncFlag,
  kDescriptors,
  kVolumes,
  kCas,
  kArchive,
  kStartFlags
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

bool may_use_tls(const MemberFacts& member) {
  if (!member.metrics) return answers(member);
  return !member.metrics->certificates.empty() || !member.metrics->trusted_cas.empty() ||
         std::ranges::any_of(member.peer_urls,
                             [](const std::string& url) { return url.starts_with("https:"); });
}

std::vector<Check> all_checks() {
  return {
      {"login", check_login, Needs::kNothing},
      {"cluster-id", check_cluster_ids, Needs::kState},
      {"certificates", check_certificates, Needs::kMetrics, {}, may_use_tls},
      {"ca-certificates", check_cas, Needs::kCas, {}, may_use_tls},
      {"key-usage", check_key_usages, Needs::kOwnMetrics, {}, may_use_tls},
      {"tls-files", check_tls_files, Needs::kTlsLists, {}, may_use_tls},
      {"rejected", check_rejected, Needs::kTlsLists, {}, may_use_tls},
      {"client-certificates", check_client_certificates, Needs::kTlsLists, {}, may_use_tls},
      {"peer-certificates",
       check_peer_certificates,
       Needs::kTlsLists,
       {"certificates", "ca-certificates", "key-usage"},
       may_use_tls},
      {"rotation", check_rotation, Needs::kTlsLists, {}, may_use_tls},
      {"peer-port", check_peer_port, Needs::kTlsLists, {}, may_use_tls},
      {"condition", check_conditions, Needs::kNothing},
      {"endpoints", check_endpoints, Needs::kNothing, {"login"}},
      {"quorum", check_quorum, Needs::kState},
      {"witness", check_witness, Needs::kMetrics, {}, has_witness},
      {"started", check_started, Needs::kMemberList, {"quorum"}},
      {"reachable", check_reachable, Needs::kState, {"login", "quorum"}},
      {"alarms", check_alarms, Needs::kState},
      {"free-space", check_free_space, Needs::kVolumes},
      {"hashes", check_hashes, Needs::kHash},
      {"disk", check_disks, Needs::kSyncs},
      {"partition", check_partitions, Needs::kOthers, {"quorum", "disk"}},
      {"commits", check_commits, Needs::kProbes, {"quorum", "disk", "partition"}},
      {"entries", check_entries, Needs::kOthers, {"quorum", "commits"}},
      {"mtu", check_mtu, Needs::kOwnMetrics},
      {"peers", check_peers, Needs::kLinks, {"quorum", "partition", "commits", "entries"}},
      {"lag", check_lag, Needs::kState, {"quorum", "condition", "disk", "partition", "entries"}},
      {"links", check_links, Needs::kOthers, {"disk", "entries", "mtu", "peers", "lag"}},
      {"serving",
       check_serving,
       Needs::kOwnMetrics,
       {"condition", "quorum", "free-space", "disk", "partition", "commits", "entries", "mtu",
        "peers", "lag", "links"}},
      {"clients", check_clients, Needs::kPages},
      {"heartbeats", check_heartbeats, Needs::kMetrics, {"disk"}},
      {"elections", check_elections, Needs::kMetrics, {"quorum", "disk", "partition"}},
      {"quota", check_quota, Needs::kQuota, {"alarms"}},
      {"prefix-quotas", check_prefix_quotas, Needs::kMetrics, {}, knows_of_quotas},
      {"quota-enforcement", check_quota_enforcement, Needs::kQuotaKeys},
      {"compaction", check_compaction, Needs::kMetrics, {"alarms"}},
      {"watches", check_watches, Needs::kMetrics},
      {"descriptors", check_descriptors, Needs::kDescriptors},
      {"archive", check_archive, Needs::kArchive, {"quorum"}},
      {"kept-files", check_kept_files, Needs::kOwnMetrics},
      {"peer-urls", check_peer_urls, Needs::kOwnMetrics},
      {"fsync", check_fsync, Needs::kFsyncFlag},
      {"clocks", check_clocks, Needs::kClock},
      {"replicas", check_replicas, Needs::kMetrics, {}, is_replica},
      {"learners", check_learners, Needs::kState, {"quorum"}},
      {"voters", check_voter_count, Needs::kMemberList, {"quorum", "started", "reachable"}},
      {"versions", check_versions, Needs::kOthers},
      {"join", check_join, Needs::kStartFlags},
      {"cluster-state", check_cluster_state, Needs::kStartFlags},
  };
}

bool compares_members(Needs needs) {
  return needs == Needs::kOthers || needs == Needs::kClock || needs == Needs::kHash ||
         needs == Needs::kLinks;
}

bool applies(const Check& check, const Facts& facts) {
  const bool is_alone = facts.members.size() == 1 && facts.member_list_error.empty();
  if (is_alone && compares_members(check.needs)) return false;
  if (check.needs == Needs::kQuotaKeys)
    return facts.has_quota_keys || std::ranges::any_of(facts.members, reports_quotas);
  return check.concerns == nullptr || std::ranges::any_of(facts.members, check.concerns);
}

bool has_comparable_hash(const Facts& facts, const MemberFacts& member) {
  return std::ranges::any_of(facts.members, [&](const MemberFacts& other) {
    return &other != &member && other.hash &&
           other.hash->compact_revision == member.hash->compact_revision;
  });
}

std::string obstacle_in_metrics(Needs needs, const MemberFacts& member) {
  const MemberMetrics& metrics = *member.metrics;
  const bool is_go = !member.state->is_etcdpp;
  if (is_go && (needs == Needs::kOwnMetrics || needs == Needs::kStartFlags))
    return "Go's etcd does not report this";
  const bool is_idle = metrics.syncs.count == 0 && !metrics.skips_fsync;
  if (is_idle && (needs == Needs::kSyncs || (needs == Needs::kFsyncFlag && is_go)))
    return "it has written nothing meanwhile";
  if (needs == Needs::kSyncs && metrics.skips_fsync) return "it does not sync";
  if (needs == Needs::kDescriptors && metrics.max_descriptors == 0)
    return "it does not report its limit";
  if (needs == Needs::kVolumes && metrics.volumes.empty()) return "it does not report its disks";
  if (needs == Needs::kCas && !metrics.reports_cas && may_use_tls(member))
    return "it does not report its CAs, or its peer certificate";
  if (needs == Needs::kArchive && metrics.archive && !metrics.archive->is_shared.has_value())
    return "it has not said whether it sees the writer's files";
  if (needs == Needs::kStartFlags && !metrics.start_flags) return "it does not report its flags";
  return {};
}

// Returns why the check cannot look at a member that answers; an empty text if it can.
std::string obstacle_for(Needs needs, const Facts& facts, const MemberFacts& member) {
  if ((needs == Needs::kPages || needs == Needs::kTlsLists) && !member.pages)
    return "no debug pages: " + member.pages_error;
  if (needs == Needs::kTlsLists && !member.pages->tls) return "it does not list certificates";
  if (needs == Needs::kTlsLists &&
      std::ranges::any_of(member.pages->tls->uses, &TlsUseFacts::omitted))
    return "it knows more certificates than it lists";
  if (needs == Needs::kHash && !member.hash) return "HashKV failed; it needs the role root";
  if (needs == Needs::kHash && !has_comparable_hash(facts, member))
    return "no other hash has the same compaction; try again";
  if (needs == Needs::kClock && !member.clock) return "it has not sent its time";
  if (needs == Needs::kQuota && member.state->quota_bytes == 0) return "it reports no quota";
  if (needs < Needs::kMetrics) return {};
  if (!member.metrics) return "no /metrics: " + member.metrics_error;
  return obstacle_in_metrics(needs, member);
}

// Without a login, the members refuse Status, so none is asked.
std::string why_no_probes(const Facts& facts) {
  const bool lacks_login = std::ranges::any_of(facts.members, [](const MemberFacts& member) {
    return member.error.find("user name is empty") != std::string::npos;
  });
  return lacks_login ? "log in with --user" : "no voter accepts requests";
}

// Without an archive, the check either finds that there is no backup, or cannot tell.
std::string why_no_archive(const Facts& facts) {
  const auto has_archive = [](const MemberFacts& one) {
    return one.metrics && one.metrics->archive;
  };
  if (std::ranges::any_of(facts.members, has_archive) || !find_missing_backup(facts).empty())
    return {};
  return std::ranges::any_of(facts.members, has_sent_snapshot)
             ? "there is no archive, and the snapshots that were saved cannot be examined"
             : "no examined member has --archive-to";
}

// Returns why the check could not look at the cluster as a whole; an empty text if it could.
std::string gap_in_cluster(Needs needs, const Facts& facts) {
  if (facts.examiner != 0 && (needs == Needs::kProbes || compares_members(needs)))
    return "run etcdctl doctor";
  if ((needs == Needs::kMemberList || needs == Needs::kStartFlags) &&
      !facts.member_list_error.empty())
    return "no list of members: " + facts.member_list_error;
  if (needs == Needs::kProbes && facts.probes.sent == 0) return why_no_probes(facts);
  if (needs == Needs::kProbes && facts.probes.sent < kMinProbes && facts.probes.committed == 0)
    return "too few requests were accepted";
  if (needs == Needs::kHash && !facts.compares_hashes) return "add --deep";
  if (compares_members(needs) && std::ranges::count_if(facts.members, answers) < 2)
    return "only one member answers";
  return needs == Needs::kArchive ? why_no_archive(facts) : "";
}

// Returns why the check could not look at everything; an empty text if it could.
std::string gap_of(Needs needs, const Facts& facts) {
  std::string gap = gap_in_cluster(needs, facts);
  if (!gap.empty()) return gap;
  std::map<std::string, std::vector<std::string>> members_by_obstacle;
  for (const MemberFacts& member : facts.members) {
    const std::string obstacle = member.state ? obstacle_for(needs, facts, member) : "";
    if (!obstacle.empty()) members_by_obstacle[obstacle].push_back(label_of(member));
  }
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
    if (is_symptom(check, diagnosis.findings) || !applies(check, facts)) continue;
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
  diagnosis.notes.append_range(describe_rotation(facts));
  std::ranges::stable_sort(diagnosis.findings, {}, &Finding::severity);
  return diagnosis;
}

}  // namespace etcd::doctor
