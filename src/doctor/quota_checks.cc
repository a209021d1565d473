// The checks of the quotas of prefixes.
#include <algorithm>

#include "base/go_text.h"
#include "doctor/checks.h"
#include "text/format.h"

namespace etcd::doctor {

namespace {

constexpr const char* kQuotasPage = "docs/operate/quotas.md";
constexpr const char* kFullPrefixSection = "docs/operate/quotas.md#when-a-prefix-is-full";
constexpr std::size_t kMaxQuotaFindings = 10;
constexpr std::int64_t kMegabyte = 1'000'000;

bool enforces_quotas(const MemberFacts& member) {
  return member.metrics && member.metrics->fullest_quota_percent.has_value();
}

// A full prefix is the quota doing its job, so it is only a warning.
Finding finding_about(const PrefixQuota& quota) {
  const auto size = [](std::int64_t bytes) {
    return base::human_bytes(static_cast<std::uint64_t>(bytes));
  };
  const std::string prefix = quoted_if_odd(quota.prefix);
  if (!quota.error.empty()) {
    return {.severity = Severity::kWarning,
            .text = text::format("The quota of {} limits nothing, because {}. Set it again, or "
                                 "remove it.",
                                 prefix, quota.error),
            .manual = kQuotasPage};
  }
  return {.severity = Severity::kWarning,
          .text = text::format("The prefix {} uses {} of its quota of {}{}. A compaction would "
                               "leave {}.",
                               prefix, size(quota.used_bytes), size(quota.limit_bytes),
                               quota.is_full() ? ", so puts below it fail" : "",
                               size(quota.newest_bytes)),
          .manual = kFullPrefixSection};
}

Findings findings_in(const Facts& facts, const DebugPages& pages) {
  std::vector<PrefixQuota> quotas = pages.quotas;
  std::erase_if(quotas, [](const PrefixQuota& quota) {
    return quota.error.empty() && quota.percent() < kMaxUsedPercent;
  });
  std::ranges::sort(quotas, std::greater(), [](const PrefixQuota& quota) {
    return std::pair(!quota.error.empty(), quota.percent());
  });
  Findings findings;
  for (const PrefixQuota& quota : quotas) {
    if (findings.size() < kMaxQuotaFindings) findings.push_back(finding_about(quota));
  }
  if (quotas.size() > findings.size())
    findings.back().text += " 'etcdctl quota list' shows further such quotas.";
  const auto& [largest, bytes] = pages.prefix_to_limit;
  if (largest.empty() || std::ranges::contains(pages.quotas, largest, &PrefixQuota::prefix))
    return findings;
  findings.push_back(
      {.severity = Severity::kAdvice,
       .text = text::format(
           "The largest prefix of the nearly full database is {}. A quota would stop its growth, "
           "and keep the other prefixes writable. It is a write, so set it while no alarm is up.",
           quoted_if_odd(largest)),
       .only_if = "puts below it may fail",
       .commands = {command_for(facts, {"quota", "set", "--force", "--", largest,
                                        text::format("{}MB", bytes / kMegabyte + 1)})},
       .manual = kQuotasPage});
  return findings;
}

}  // namespace

bool reports_quotas(const MemberFacts& member) {
  return (member.pages && !member.pages->quotas.empty()) ||
         (member.metrics && member.metrics->fullest_quota_percent > 0);
}

bool knows_of_quotas(const MemberFacts& member) {
  return reports_quotas(member) || (member.pages && !member.pages->prefix_to_limit.prefix.empty());
}

// All members have the same quotas, so one page suffices.
Findings check_prefix_quotas(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (member.pages && knows_of_quotas(member) && enforces_quotas(member))
      return findings_in(facts, *member.pages);
  }
  for (const MemberFacts& member : facts.members) {
    if (!enforces_quotas(member) || member.metrics->fullest_quota_percent < kMaxUsedPercent)
      continue;
    return {{.severity = Severity::kWarning,
             .text = text::format("A prefix uses {}% of its quota. Log in as root to see which.",
                                  *member.metrics->fullest_quota_percent),
             .manual = kFullPrefixSection}};
  }
  return {};
}

Findings check_quota_enforcement(const Facts& facts) {
  std::vector<std::string> members;
  for (const MemberFacts& member : facts.members) {
    const bool is_known = member.state && (member.metrics || !member.state->is_etcdpp);
    if (is_known && !enforces_quotas(member)) members.push_back(label_of(member));
  }
  if (members.empty()) return {};
  return {{.severity = Severity::kWarning,
           .text = text::format("The quotas of prefixes are not enforced by {}. Go's etcd and "
                                "etcd++ 1.4.0 accept all writes, also to the quotas' own keys.",
                                in_words(members)),
           .manual = kQuotasPage}};
}

}  // namespace etcd::doctor
