#include "api/metrics/space_metrics.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <vector>

#include "base/go_text.h"
#include "mvcc/key_parts.h"

namespace etcd::api {

namespace {

constexpr double kBusyPrefixShare = 0.01;
constexpr std::size_t kMaxBusyPrefixes = 50;
// Soon after a start, many small prefixes are busy. So the top prefixes have further places.
constexpr std::size_t kMaxWithTopPrefixes = 100;
constexpr std::size_t kLargest = 3;

constexpr const char* kPrefixKeys = "etcdpp_prefix_keys";
constexpr const char* kPrefixRevisions = "etcdpp_prefix_revisions";
constexpr const char* kPrefixBytes = "etcdpp_prefix_bytes";
constexpr const char* kPrefixWrites = "etcdpp_prefix_writes_total";
constexpr const char* kPrefixWrittenBytes = "etcdpp_prefix_written_bytes_total";

using PrefixesByShare = std::multimap<double, std::string, std::greater<>>;

template <typename Number>
double fraction_of(Number part, Number whole) {
  return whole > 0 ? static_cast<double>(part) / static_cast<double>(whole) : 0;
}

// A label has to be text.
bool is_valid_prefix_label(const std::string& prefix) {
  return !prefix.empty() && prefix != "other" && prefix.size() <= mvcc::kLongestCountedPrefix &&
         base::go_quote(prefix).size() == prefix.size() + 2;
}

// Writes are counted by group_of(), so a label cannot be finer than that.
PrefixesByShare large_prefixes(const mvcc::KeyGroups& found) {
  std::int64_t all_bytes = found.others.bytes;
  std::map<std::string, std::int64_t> bytes_of;
  for (const mvcc::KeyGroup& group : found.groups) {
    all_bytes += group.bytes;
    bytes_of[std::string(mvcc::group_of(group.prefix))] += group.bytes;
  }
  PrefixesByShare large;
  for (const auto& [prefix, bytes] : bytes_of) {
    if (is_valid_prefix_label(prefix)) large.emplace(fraction_of(bytes, all_bytes), prefix);
  }
  while (large.size() > kLargest && large.rbegin()->first < kBusyPrefixShare)
    large.erase(std::prev(large.end()));
  return large;
}

PrefixesByShare much_written_prefixes(const mvcc::PrefixWrites::Counts& by_group,
                                      const mvcc::GroupNames& names) {
  mvcc::WriteCount all;
  mvcc::PrefixWrites::Counts written;
  for (const auto& [group, count] : by_group) {
    all += count;
    written[std::string(names.name_of(group))] += count;
  }
  PrefixesByShare busy;
  for (const auto& [prefix, count] : written) {
    const double share =
        std::max(fraction_of(count.writes, all.writes), fraction_of(count.bytes, all.bytes));
    if (share >= kBusyPrefixShare && is_valid_prefix_label(prefix)) busy.emplace(share, prefix);
  }
  return busy;
}

std::vector<std::string> first_prefixes(const PrefixesByShare& prefixes, std::size_t count) {
  std::vector<std::string> first;
  for (const auto& [share, prefix] : prefixes) {
    if (first.size() < count) first.push_back(prefix);
  }
  return first;
}

mvcc::Prefixes labels_of(const SeriesNames& names) {
  const std::set<std::string> all = names.all();
  return {all.begin(), all.end()};
}

}  // namespace

SpaceMetrics::SpaceMetrics(const Context& context, const Registries& registries)
    : context_(context),
      registries_(registries),
      names_([&metrics = registries.named](const std::string& prefix) {
        for (const char* name :
             {kPrefixKeys, kPrefixRevisions, kPrefixBytes, kPrefixWrites, kPrefixWrittenBytes})
          metrics.remove(name, {{"prefix", prefix}});
      }) {}

void SpaceMetrics::update() {
  const mvcc::ReadViewRef view = context_.node.view();
  const mvcc::KeyGroups found = mvcc::groups_below(view->index(), {});
  const mvcc::PrefixWrites::Counts written = view->writes().take();
  name_busy_prefixes(found, written);
  view->writes().pin(names_.all());
  show_all(view->index(), written);
}

void SpaceMetrics::name_busy_prefixes(const mvcc::KeyGroups& found,
                                      const mvcc::PrefixWrites::Counts& written) {
  const std::chrono::nanoseconds now(context_.clock.monotonic_ns());
  const mvcc::Prefixes labels = labels_of(names_);
  for (const auto& [prefix, count] : written)
    names_.note_active(std::string(mvcc::longest_prefix_in(labels, prefix)), now);
  const PrefixesByShare large = large_prefixes(found);
  const PrefixesByShare much_written = much_written_prefixes(written, mvcc::GroupNames(found));
  PrefixesByShare busy = much_written;
  busy.insert(large.begin(), large.end());
  names_.admit(first_prefixes(busy, busy.size()), kMaxBusyPrefixes, now);
  names_.admit(first_prefixes(large, kLargest), kMaxWithTopPrefixes, now);
  names_.admit(first_prefixes(much_written, 1), kMaxWithTopPrefixes, now);
}

void SpaceMetrics::show_all(const mvcc::IndexView& index,
                            const mvcc::PrefixWrites::Counts& written) {
  const mvcc::Prefixes labels = labels_of(names_);
  std::map<std::string, Shown, std::less<>> named;
  Shown others{.usage = mvcc::usage_of_prefix(index, {}), .new_writes = {}};
  const auto shown_of = [&](std::string_view key) -> Shown& {
    const auto shown = named.find(mvcc::longest_prefix_in(labels, key));
    return shown == named.end() ? others : shown->second;
  };
  // A label comes before the labels within it, which take their keys away from it.
  for (const std::string& label : labels) {
    const mvcc::KeyUsage usage = named[label].usage = mvcc::usage_of_prefix(index, label);
    Shown& outer = shown_of(std::string_view(label).substr(0, label.size() - 1));
    outer.usage = outer.usage - usage;
  }
  for (const auto& [prefix, count] : written) shown_of(prefix).new_writes += count;
  show(registries_.named, "other", others);
  Shown all = others;
  for (const auto& [prefix, shown] : named) {
    show(registries_.named, prefix, shown);
    all.usage += shown.usage;
    all.new_writes += shown.new_writes;
  }
  show(registries_.unnamed, "other", all);
}

void SpaceMetrics::show(base::Metrics& metrics, const std::string& label, const Shown& shown) {
  const base::Metrics::Labels labels = {{"prefix", label}};
  const auto gauge = [&](const char* name, const char* help, std::int64_t value) {
    metrics.gauge(name, help, labels).set(static_cast<double>(value));
  };
  gauge(kPrefixKeys, "How many keys exist below a prefix.", shown.usage.keys);
  gauge(kPrefixRevisions, "How many revisions keys below a prefix have.", shown.usage.revisions);
  gauge(kPrefixBytes, "Bytes of keys and values below a prefix, in all revisions.",
        shown.usage.bytes);
  const auto count = [&](const char* name, const char* help, std::uint64_t more) {
    metrics.counter(name, help, labels).add(static_cast<double>(more));
  };
  count(kPrefixWrites, "How many changes below a prefix have reached the database.",
        shown.new_writes.writes);
  count(kPrefixWrittenBytes, "Bytes of keys and values that have been written below a prefix.",
        shown.new_writes.bytes);
}

}  // namespace etcd::api
