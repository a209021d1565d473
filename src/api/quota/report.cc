#include "api/quota/report.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "base/escaped_text.h"
#include "mvcc/key_groups.h"
#include "text/format.h"

namespace etcd::api {

namespace {

constexpr const char* kQuotaUsedBytes = "etcdpp_prefix_quota_used_bytes";
constexpr const char* kQuotaLimitBytes = "etcdpp_prefix_quota_limit_bytes";
constexpr const char* kQuotaRefusals = "etcdpp_prefix_quota_refusals_total";

constexpr std::array<std::string_view, 4> kVitalResources = {"leases/", "masterleases/", "minions/",
                                                             "pods/"};
constexpr std::size_t kMaxSearchedFolders = 1000;

bool overlap(std::string_view a, std::string_view b) {
  return a.starts_with(b) || b.starts_with(a);
}

bool covers_below_root(const mvcc::IndexView& index, std::string_view prefix,
                       std::string_view root) {
  return std::ranges::any_of(kVitalResources, [&](std::string_view resource) {
    const std::string keys = std::string(root).append(resource);
    return overlap(prefix, keys) &&
           (root == mvcc::kKubernetesPrefix || mvcc::usage_of_prefix(index, keys).revisions > 0);
  });
}

}  // namespace

void write_quotas(base::JsonWriter& json, const PrefixQuotas::State& state,
                  std::string_view prefix) {
  if (state.table->empty() && state.table->invalid().empty()) return;
  json.key("quotas").begin_array();
  for (const Quota& quota : state.table->quotas()) {
    if (!overlap(quota.prefix, prefix)) continue;
    const QuotaUse use = QuotaUse::below(quota.prefix, *state.view);
    json.begin_object().field("prefix", base::escaped_text(quota.prefix));
    json.field("limit_bytes", quota.limit_bytes).field("used_bytes", use.bytes);
    json.field("newest_bytes", use.newest_bytes).end_object();
  }
  for (const auto& [of, reason] : state.table->invalid()) {
    if (!overlap(of, prefix)) continue;
    json.begin_object().field("prefix", base::escaped_text(of)).field("error", reason).end_object();
  }
  json.end_array();
}

std::string quotas_text(const PrefixQuotas::State& state, std::string_view prefix) {
  const auto size = [](std::int64_t bytes) {
    return base::human_bytes(static_cast<std::uint64_t>(bytes));
  };
  std::string lines;
  const auto add_line = [&](const std::string& used, const std::string& limit,
                            const std::string& of) {
    lines += text::format("{:>12}{:>12}  {}\n", used, limit,
                          of.empty() ? R"("")" : base::escaped_text(of));
  };
  for (const Quota& quota : state.table->quotas()) {
    if (!overlap(quota.prefix, prefix)) continue;
    add_line(size(QuotaUse::below(quota.prefix, *state.view).bytes), size(quota.limit_bytes),
             quota.prefix);
  }
  for (const InvalidQuota& invalid : state.table->invalid()) {
    if (overlap(invalid.prefix, prefix)) add_line("", "invalid", invalid.prefix);
  }
  return lines.empty() ? "" : text::format("\n{:>12}{:>12}  PREFIX\n{}", "USED", "QUOTA", lines);
}

// Each folder around `prefix` or below it may be the root of a cluster. Upper folders come first.
bool covers_kubernetes(const mvcc::IndexView& index, std::string_view prefix) {
  for (std::size_t end = prefix.find('/'); end != prefix.npos; end = prefix.find('/', end + 1)) {
    if (covers_below_root(index, prefix, prefix.substr(0, end + 1))) return true;
  }
  std::deque<std::string> parents = {std::string(prefix)};
  for (std::size_t steps = 0; !parents.empty(); parents.pop_front()) {
    const std::string& parent = parents.front();
    for (std::string from = parent; steps++ < kMaxSearchedFolders;) {
      mvcc::IndexCursor cursor = index.seek(from);
      if (!cursor.valid() || !cursor.key().starts_with(parent)) break;
      const std::string_view key = cursor.key();
      const std::size_t slash = key.find('/', parent.size());
      from = slash == key.npos ? std::string(key) + '\0' : std::string(key.substr(0, slash)) + '0';
      if (slash == key.npos) continue;
      if (covers_below_root(index, prefix, parents.emplace_back(key.substr(0, slash + 1))))
        return true;
    }
  }
  return false;
}

void QuotaMetrics::update(const PrefixQuotas::State& state) {
  const char* const refused = "The writes that this member has refused for the quota of a prefix.";
  const base::Counter all_refusals =
      registries_.unnamed.counter(kQuotaRefusals, refused, {{"prefix", "other"}});
  std::map<std::string, std::int64_t> before = std::exchange(refusals_, {});
  double fullest = 0;
  for (const Quota& quota : state.table->quotas()) {
    const std::string label = base::escaped_text(quota.prefix);
    const base::Metrics::Labels labels = {{"prefix", label}};
    const auto used = static_cast<double>(QuotaUse::below(quota.prefix, *state.view).bytes);
    const auto limit = static_cast<double>(quota.limit_bytes);
    fullest = std::max(fullest, used / limit);
    base::Metrics& named = registries_.named;
    named.gauge(kQuotaUsedBytes, "The bytes that count for the quota of a prefix.", labels)
        .set(used);
    named.gauge(kQuotaLimitBytes, "The quota of a prefix.", labels).set(limit);
    // The count begins anew if the quota was removed and set again.
    const std::int64_t count = refusals_[label] = quota.window->refusals;
    const auto more = static_cast<double>(count < before[label] ? count : count - before[label]);
    named.counter(kQuotaRefusals, refused, labels).add(more);
    all_refusals.add(more);
    before.erase(label);
  }
  for (const auto& [label, count] : before) {
    for (const char* name : {kQuotaUsedBytes, kQuotaLimitBytes, kQuotaRefusals})
      registries_.named.remove(name, {{"prefix", label}});
  }
  registries_.common
      .gauge("etcdpp_prefix_quota_fullest_ratio",
             "The use of the fullest prefix, divided by its quota; 0 without quotas.")
      .set(fullest);
}

}  // namespace etcd::api
