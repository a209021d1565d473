#include "doctor/limits.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "text/format.h"

namespace etcd::doctor {
namespace {

// Returns the alert's text up to its labels, with a space after each line.
std::string rule_of(const std::string& alert) {
  std::ostringstream file;
  file << std::ifstream("../../packaging/monitoring/alerts.yaml").rdbuf();
  const std::string rules = file.str();
  const std::size_t begin = rules.find("- alert: " + alert + "\n");
  if (begin == std::string::npos) return {};
  std::string rule = rules.substr(begin, rules.find("labels:", begin) - begin);
  for (char& c : rule) c = c == '\n' ? ' ' : c;
  return rule;
}

TEST(Limits, EqualThoseOfTheAlerts) {
  const auto share = [](std::int64_t percent) { return static_cast<double>(percent) / 100; };
  const std::string expiry =
      text::format("time() < {} * 86400 ", kCertificateNoticeSeconds / 86'400);
  const std::vector<std::pair<std::string, std::string>> parts = {
      {"EtcdSlowDisk", text::format("quantile({},", share(100 - kMaxVerySlowSyncsPercent))},
      {"EtcdSlowDisk", text::format("> {} ", std::chrono::duration<double>(kVerySlowSync).count())},
      {"EtcdDiskHangs", text::format("> {} ", kMaxWalWait.count())},
      {"EtcdManyLeaderChanges", text::format("[15m]) >= {} ", kMaxLeaderChangesInQuarterHour)},
      {"EtcdDatabaseNearlyFull", text::format("> {} ", share(kMaxUsedPercent))},
      {"EtcdPrefixNearlyFull", text::format("> {} ", share(kMaxUsedPercent))},
      {"EtcdFewFileDescriptors", text::format("> {} ", share(kMaxUsedPercent))},
      {"EtcdDiskFull", text::format("< {}e6 ", kWalSegmentBytes / 1'000'000)},
      {"EtcdDiskTooSmall", text::format("< {}e6 ", kMinFreeBytes / 1'000'000)},
      {"EtcdDiskTooSmall", text::format("- {}e6 <", kMinFreeBytes / 1'000'000)},
      {"EtcdCertificateExpires", expiry},
      {"EtcdCACertificateExpires", "issuer_expiry_time_seconds - " + expiry},
      {"EtcdCACertificateExpires", "ca_expiry_time_seconds - " + expiry},
      {"EtcdArchiveBehind", text::format("> {} ", kMaxArchiveDelaySeconds)},
      {"EtcdArchiveDamaged", text::format("[{}h]", kEventNoticeSeconds / 3600)},
      {"EtcdLargePacketsLost", text::format("< {} ", kEventNoticeSeconds)}};
  for (const auto& [alert, part] : parts)
    EXPECT_TRUE(rule_of(alert).contains(part)) << alert << " lacks '" << part << "'";
}

}  // namespace
}  // namespace etcd::doctor
