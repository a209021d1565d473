#include "api/space_metrics.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"

namespace etcd::api {

namespace {

// Prefixes with a hundredth of the bytes or writes get names until there are this many. Soon after
// a start, many small prefixes have that much.
constexpr std::size_t kMostNamed = 50;
// So the largest prefixes get names until there are this many.
constexpr std::size_t kMostWithLargest = 100;
constexpr std::size_t kLargest = 3;

constexpr const char* kPrefixKeys = "etcdpp_prefix_keys";
constexpr const char* kPrefixRevisions = "etcdpp_prefix_revisions";
constexpr const char* kPrefixBytes = "etcdpp_prefix_bytes";
constexpr const char* kPrefixWrites = "etcdpp_prefix_writes_total";
constexpr const char* kPrefixWrittenBytes = "etcdpp_prefix_written_bytes_total";

template <typename Number>
bool is_a_hundredth(Number part, Number whole) {
  return part > 0 && part >= whole / 100;
}

}  // namespace

void SpaceMetrics::update() {
  const mvcc::ReadViewRef view = context_.node.view();
  const mvcc::KeyGroups found = mvcc::groups_below(view->index(), {});
  const mvcc::PrefixWrites::Counts written = view->writes().counts();
  if (context_.node.auth_view()->enabled()) {
    drop_names();
  } else {
    name_large_ones(found, written);
  }
  sum_up(found, written);
  for (auto& [prefix, shown] : named_) show(prefix, shown);
  show("other", others_);
}

// The writes that were counted under a name do not count again for the others.
void SpaceMetrics::drop_names() {
  for (const auto& [prefix, shown] : std::exchange(named_, {})) {
    others_.counted += shown.counted;
    for (const char* name :
         {kPrefixKeys, kPrefixRevisions, kPrefixBytes, kPrefixWrites, kPrefixWrittenBytes})
      metrics_.remove(name, {{"prefix", prefix}});
  }
}

void SpaceMetrics::name_large_ones(const mvcc::KeyGroups& found,
                                   const mvcc::PrefixWrites::Counts& written) {
  for (std::size_t i = 0; i < std::min(kLargest, found.groups.size()); ++i) {
    name_prefix(found.groups[i].prefix, kMostWithLargest);
  }
  mvcc::KeyUsage all = found.others;
  for (const mvcc::KeyGroup& group : found.groups) all += group;
  for (const mvcc::KeyGroup& group : found.groups) {
    if (is_a_hundredth(group.bytes, all.bytes)) name_prefix(group.prefix, kMostNamed);
  }
  mvcc::WriteCount all_writes;
  for (const auto& [prefix, count] : written) all_writes += count;
  for (const auto& [prefix, count] : written) {
    if (is_a_hundredth(count.writes, all_writes.writes) ||
        is_a_hundredth(count.bytes, all_writes.bytes)) {
      name_prefix(prefix, kMostNamed);
    }
  }
}

void SpaceMetrics::name_prefix(const std::string& prefix, std::size_t most) {
  if (prefix.empty() || prefix.size() > mvcc::kLongestCountedPrefix) return;
  // A label has to be text.
  if (base::go_quote(prefix).size() != prefix.size() + 2) return;
  if (named_.size() < most) named_.try_emplace(prefix);
}

void SpaceMetrics::sum_up(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written) {
  for (auto& [prefix, shown] : named_) shown.usage = {};
  others_.usage = found.others;
  others_.writes = {};
  const auto shown_of = [&](const std::string& prefix) -> Shown& {
    const auto named = named_.find(prefix);
    return named == named_.end() ? others_ : named->second;
  };
  for (const mvcc::KeyGroup& group : found.groups) shown_of(group.prefix).usage += group;
  for (const auto& [prefix, count] : written) {
    Shown& shown = shown_of(prefix);
    if (&shown != &others_) shown.writes = {};
    shown.writes += count;
  }
}

void SpaceMetrics::show(const std::string& label, Shown& shown) {
  const base::Metrics::Labels labels = {{"prefix", label}};
  const auto gauge = [&](const char* name, const char* help, std::int64_t value) {
    metrics_.gauge(name, help, labels).set(static_cast<double>(value));
  };
  gauge(kPrefixKeys, "How many keys exist below a prefix.", shown.usage.keys);
  gauge(kPrefixRevisions, "How many revisions keys below a prefix have.", shown.usage.revisions);
  gauge(kPrefixBytes, "Bytes of keys and values below a prefix, in all revisions.",
        shown.usage.bytes);
  const auto count = [&](const char* name, const char* help, std::uint64_t now,
                         std::uint64_t& counted) {
    const base::Counter counter = metrics_.counter(name, help, labels);
    // A prefix that gets a name leaves the others, whose counter must not go down.
    if (now > counted) counter.add(static_cast<double>(now - counted));
    counted = now;
  };
  count(kPrefixWrites, "How many changes below a prefix have reached the database.",
        shown.writes.writes, shown.counted.writes);
  count(kPrefixWrittenBytes, "Bytes of keys and values that have been written below a prefix.",
        shown.writes.bytes, shown.counted.bytes);
}

}  // namespace etcd::api
