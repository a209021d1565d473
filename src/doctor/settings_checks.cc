// The checks of settings that work today, but do not fit the remainder of the cluster.
#include <algorithm>
#include <map>

#include "base/go_text.h"
#include "base/url.h"
#include "cluster/member.h"
#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

constexpr const char* kUnequalSection = "docs/operate/backup.md#members-with-different-settings";

std::optional<ArchiveFlags> archive_flags_of(const MemberFacts& member) {
  if (!member.metrics || !member.metrics->archive) return std::nullopt;
  return member.metrics->archive->flags;
}

std::string retention_in_words(const ArchiveFlags& flags) {
  return "--archive-keep=" + base::format_duration(std::chrono::seconds(flags.keep_s)) +
         " --archive-keep-bases=" + std::to_string(flags.keep_bases) +
         (flags.checks ? "" : " --archive-check=false");
}

}  // namespace

Findings check_key_usages(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    for (const std::string& use : member.metrics->wrong_key_usages) {
      const bool dials = use == "peer-dial";
      const bool is_needed = use == "client" || facts.members.size() > 1;
      findings.push_back(
          {.severity = is_needed ? Severity::kProblem : Severity::kWarning,
           .text = "The " + (dials ? "peer" : quoted_if_odd(use)) + " certificate of " +
                   label_of(member) + " lacks the extended key usage " +
                   (dials ? "clientAuth" : "serverAuth") +
                   ", so new connections fail. Replace it before any member restarts.",
           .manual = "docs/operate/security.md#certificates-that-expire"});
    }
  }
  return findings;
}

Findings check_peer_urls(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || member.peer_urls.empty()) continue;
    const std::vector<std::string>& configured = member.metrics->configured_peer_urls;
    if (configured.empty() || std::ranges::is_permutation(configured, member.peer_urls)) continue;
    const std::string urls = base::join(configured, ",");
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = label_of(member) + " is registered with the peer URL " +
                 quoted_if_odd(base::join(member.peer_urls, ",")) +
                 ", but its --initial-advertise-peer-urls is " + quoted_if_odd(urls) +
                 ". Other members connect only to the registered URL.",
         .only_if = "the flag is right",
         .commands = {command_for(
             facts, {"member", "update", cluster::to_hex(member.id), "--peer-urls=" + urls})},
         .manual = "docs/emergencies/troubleshooting.md#members-do-not-reach-each-other"});
  }
  return findings;
}

bool lacks_archive_key(const Facts& facts, const MemberFacts& member) {
  const auto own = archive_flags_of(member);
  return own && !own->has_key && std::ranges::any_of(facts.members, [](const MemberFacts& other) {
           return !other.is_learner && archive_flags_of(other).value_or(ArchiveFlags{}).has_key;
         });
}

Findings compare_archive_settings(const Facts& facts) {
  std::vector<std::string> without_key;
  std::map<std::string, std::vector<std::string>> voters_by_retention;
  for (const MemberFacts& member : facts.members) {
    if (lacks_archive_key(facts, member)) without_key.push_back(label_of(member));
    if (const auto flags = archive_flags_of(member); flags && !member.is_learner)
      voters_by_retention[retention_in_words(*flags)].push_back(label_of(member));
  }
  Findings findings;
  if (!without_key.empty()) {
    findings.push_back({.text = "--archive-key-file is missing on " + in_words(without_key) +
                                ". An encrypted archive is written only by voters with the key.",
                        .manual = kUnequalSection});
  }
  if (voters_by_retention.size() < 2) return findings;
  std::vector<std::string> groups;
  for (const auto& [retention, voters] : voters_by_retention)
    groups.push_back(retention + " on " + in_words(voters));
  findings.push_back({.severity = Severity::kWarning,
                      .text = "The voters differ in the archive's retention: " +
                              base::join(groups, "; ") + ". The longest retention applies.",
                      .manual = kUnequalSection});
  return findings;
}

}  // namespace etcd::doctor
