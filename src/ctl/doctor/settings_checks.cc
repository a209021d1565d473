// The checks of settings that work today, but do not fit the remainder of the cluster.
#include <algorithm>
#include <map>

#include "base/go_text.h"
#include "base/url.h"
#include "ctl/doctor/checks.h"

namespace etcd::ctl::doctor {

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
                                ". The archive is encrypted only while a voter with the key runs.",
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

}  // namespace etcd::ctl::doctor
