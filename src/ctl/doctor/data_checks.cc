// The checks of the data, its size and its safety. Their limits follow
// packaging/monitoring/alerts.yaml.
#include <algorithm>

#include "base/go_text.h"
#include "base/time_text.h"
#include "ctl/doctor/checks.h"
#include "ctl/quoting.h"

namespace etcd::ctl::doctor {

namespace {

constexpr const char* kFullSection = "docs/troubleshooting.md#database-full";
constexpr std::int64_t kMaxRevisionsNeverCompacted = 100'000;
constexpr std::int64_t kMaxRevisionsSinceCompaction = 10'000'000;
constexpr std::int64_t kCertificateNoticeSeconds = 7 * 86'400;
constexpr std::int64_t kMaxArchiveDelaySeconds = 10;

bool exceeds_four_fifths(std::int64_t used, std::int64_t limit) {
  return limit > 0 && 5 * used > 4 * limit;
}

std::string bytes_in_words(std::int64_t bytes) {
  return base::human_bytes(static_cast<std::uint64_t>(bytes));
}

std::string largest_prefixes(const MemberFacts& member) {
  if (!member.pages || member.pages->prefixes.empty()) return {};
  std::vector<std::string> prefixes;
  for (const PrefixSize& prefix : member.pages->prefixes) {
    if (prefixes.size() == 3) break;
    prefixes.push_back(quoted_if_odd(prefix.prefix) + " (" + bytes_in_words(prefix.bytes) + ")");
  }
  return " The most space goes to " + in_words(prefixes) + ".";
}

// Go's etcd gives space back only in a defragmentation.
void advise_compaction(const Facts& facts, const MemberFacts& member, Finding& finding) {
  const std::int64_t revision = member.state->revision;
  finding.manual = kFullSection;
  if (!member.metrics || member.metrics->compact_revision < revision) {
    finding.only_if = "no client needs a revision before " + std::to_string(revision);
    finding.commands = {command_for(facts, {"compaction", "--physical", std::to_string(revision)})};
  }
  for (const MemberFacts& other : facts.members) {
    if (other.state && !other.state->is_etcdpp)
      finding.commands.push_back(command_for(facts, other, {"defrag"}));
  }
}

// Returns the member that has the least space left. Some member must have a state.
const MemberFacts& fullest_member(const Facts& facts) {
  return *std::ranges::max_element(facts.members, {}, [](const MemberFacts& member) {
    if (!member.state) return -1.0;
    const MemberState& state = *member.state;
    const std::int64_t used = state.is_etcdpp ? state.db_in_use_bytes : state.db_bytes;
    return state.quota_bytes > 0
               ? static_cast<double>(used) / static_cast<double>(state.quota_bytes)
               : 0.0;
  });
}

std::string usage_of(const MemberFacts& member) {
  const MemberState& state = *member.state;
  return "The database of " + label_of(member) + " takes " + bytes_in_words(state.db_bytes) +
         " of its quota of " + bytes_in_words(state.quota_bytes) + ", and " +
         bytes_in_words(state.db_in_use_bytes) + " are in use." + largest_prefixes(member);
}

bool is_nearly_full(const MemberState& state) {
  return exceeds_four_fifths(state.is_etcdpp ? state.db_in_use_bytes : state.db_bytes,
                             state.quota_bytes);
}

// A compaction cannot be undone, so it is advised only if space is really short.
Finding no_space(const Facts& facts) {
  const MemberFacts& member = fullest_member(facts);
  Finding finding{.text = "The alarm NOSPACE is up, so writes fail. " + usage_of(member),
                  .manual = kFullSection};
  if (is_nearly_full(*member.state)) advise_compaction(facts, member, finding);
  finding.commands.push_back(command_for(facts, {"alarm", "disarm"}));
  return finding;
}

}  // namespace

Findings check_alarms(const Facts& facts) {
  std::vector<Alarm> alarms;
  for (const MemberFacts& member : facts.members) {
    if (!member.state) continue;
    for (const Alarm& alarm : member.state->alarms) {
      if (std::ranges::count(alarms, alarm) == 0) alarms.push_back(alarm);
    }
  }
  Findings findings;
  for (const Alarm& alarm : alarms) {
    if (alarm.type == "NOSPACE") continue;
    findings.push_back(
        {.text = "The alarm " + quoted_if_odd(alarm.type) + " is up, so writes fail. " +
                 (alarm.member == 0 ? "No majority of the members holds the same data."
                                    : "It names " + label_of(facts, alarm.member) + "."),
         .manual = "docs/repair.md"});
  }
  if (findings.size() < alarms.size()) {
    Finding full = no_space(facts);
    // `alarm disarm` would end the other alarms, too.
    if (!findings.empty()) full.commands.pop_back();
    findings.push_back(std::move(full));
  }
  return findings;
}

Findings check_quota(const Facts& facts) {
  const MemberFacts& member = fullest_member(facts);
  if (!is_nearly_full(*member.state)) return {};
  Finding finding{.severity = Severity::kWarning, .text = usage_of(member)};
  advise_compaction(facts, member, finding);
  return {finding};
}

Findings check_compaction(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (!member.state || !member.metrics) continue;
    const std::int64_t compacted = member.metrics->compact_revision;
    const std::int64_t kept = member.state->revision - compacted;
    const std::int64_t limit =
        compacted == 0 ? kMaxRevisionsNeverCompacted : kMaxRevisionsSinceCompaction;
    if (kept < limit || kept < 2 * member.metrics->keys) continue;
    Finding finding{.severity = Severity::kWarning,
                    .text = "Nothing compacts the history: it has " + std::to_string(kept) +
                            " revisions for " + std::to_string(member.metrics->keys) +
                            " keys. Set --auto-compaction-retention on all members."};
    advise_compaction(facts, member, finding);
    return {finding};
  }
  return {};
}

// Hashes can be compared only between members that have compacted to the same revision.
Findings check_hashes(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.hash) continue;
    std::vector<std::string> differing;
    std::size_t agreeing = 0;
    for (const MemberFacts& other : facts.members) {
      if (!other.hash || other.hash->compact_revision != member.hash->compact_revision) continue;
      other.hash->hash == member.hash->hash ? (void)++agreeing
                                            : differing.push_back(label_of(other));
    }
    if (differing.size() < agreeing) continue;
    findings.push_back({.text = label_of(member) + " holds other data than " + in_words(differing) +
                                " at revision " + std::to_string(member.hash->revision) + ".",
                        .manual = "docs/repair.md"});
  }
  return findings;
}

Findings check_descriptors(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    const MemberMetrics& metrics = *member.metrics;
    if (!exceeds_four_fifths(metrics.open_descriptors, metrics.max_descriptors)) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .text = label_of(member) + " uses " +
                                std::to_string(metrics.open_descriptors) + " of its " +
                                std::to_string(metrics.max_descriptors) +
                                " file descriptors. Raise LimitNOFILE, and look for a client that "
                                "never closes its connections."});
  }
  return findings;
}

Findings check_certificates(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || member.metrics->certificates.empty()) continue;
    const CertificateExpiry& first =
        *std::ranges::min_element(member.metrics->certificates, {}, &CertificateExpiry::expires_s);
    const std::int64_t left_s = first.expires_s - facts.time_s;
    if (left_s >= kCertificateNoticeSeconds) continue;
    findings.push_back({.severity = left_s <= 0 ? Severity::kProblem : Severity::kWarning,
                        .text = "The " + quoted_if_odd(first.use) + " certificate of " +
                                label_of(member) + (left_s <= 0 ? " expired at " : " expires at ") +
                                base::utc_time(first.expires_s * 1'000'000'000).substr(0, 19) +
                                "Z.",
                        .manual = "docs/operations.md#certificates-that-expire"});
  }
  return findings;
}

Findings check_archive(const Facts& facts) {
  Findings findings;
  bool is_wanted = false;
  bool may_have_writer = false;
  for (const MemberFacts& member : facts.members) {
    may_have_writer |= !member.metrics;
    if (!member.metrics || !member.metrics->archive) continue;
    const ArchiveState& archive = *member.metrics->archive;
    is_wanted = true;
    may_have_writer |= archive.is_writer;
    if (archive.foreign_histories > 0) {
      findings.push_back({.text = "The archive of " + label_of(member) +
                                  " has data that this cluster lacks. The cluster may have started "
                                  "empty, or be a clone.",
                          .manual = "docs/backup.md#several-histories"});
    } else if (archive.behind_s > kMaxArchiveDelaySeconds) {
      findings.push_back({.text = label_of(member) +
                                  " has stored nothing restorable in the archive for " +
                                  std::to_string(archive.behind_s) + " s. Its log says why.",
                          .manual = "docs/backup.md#set-up-an-archive"});
    }
  }
  if (!is_wanted || may_have_writer || !findings.empty()) return findings;
  return {
      {.severity = Severity::kWarning,
       .text = "No member writes the archive. Look for 'archive cannot be written' in the logs.",
       .manual = "docs/backup.md#set-up-an-archive"}};
}

Findings check_fsync(const Facts& facts) {
  std::vector<std::string> members;
  for (const MemberFacts& member : facts.members) {
    if (member.metrics && member.metrics->skips_fsync) members.push_back(label_of(member));
  }
  if (members.empty()) return {};
  return {{.severity = Severity::kWarning,
           .text = "--unsafe-no-fsync is set on " + in_words(members) +
                   ". A power cut can lose acknowledged writes and damage the data."}};
}

}  // namespace etcd::ctl::doctor
