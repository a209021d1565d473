#include "api/fairness/busy_keys.h"

#include <functional>

#include "mvcc/key_groups.h"
#include "mvcc/key_parts.h"
#include "rpc/service.h"

namespace etcd::api {

std::string_view first_key_of(const apply::TxnRequest& request) {
  if (!request.puts.empty()) return request.puts.front().key;
  if (!request.deletes.empty()) return request.deletes.front().key;
  if (!request.ranges.empty()) return request.ranges.front().key;
  return request.compares.empty() ? std::string_view() : request.compares.front().key;
}

KeyLoad& KeyLoad::operator+=(const KeyLoad& other) {
  calls += other.calls;
  keys += other.keys;
  bytes += other.bytes;
  return *this;
}

std::int64_t KeyLoad::score() const {
  return calls + keys / BusyKeys::kMaxSampledKeys +
         bytes / static_cast<std::int64_t>(BusyKeys::kMaxSampledBytes);
}

// The groups of a merged prefix may be too many for their table, so its top group gives the sum.
std::map<BusyKeysReport::Prefix, KeyLoad> BusyKeysReport::prefixes(
    const mvcc::GroupNames& names) const {
  std::map<Prefix, KeyLoad> listed;
  const auto add = [&](const Prefix& row, const KeyLoad& load) {
    listed[{row.client, row.method, std::string(names.name_of(row.prefix))}] += load;
  };
  for (const auto& [row, load] : top_groups) {
    if (names.is_merged(row.prefix)) add(row, load);
  }
  for (const auto& [row, load] : groups) {
    if (!names.is_merged(mvcc::top_group_of(row.prefix))) add(row, load);
  }
  return listed;
}

template <typename Name>
template <typename MakeName>
void BusyKeys::Table<Name>::add(std::uint64_t hash, const KeyLoad& load, MakeName make_name) {
  std::size_t lowest = 0;
  for (std::size_t i = 0; i < ranks_.size(); ++i) {
    if (ranks_[i].hash == hash) {
      ranks_[i].score += load.score();
      rows_[i].second += load;
      return;
    }
    if (ranks_[i].score < ranks_[lowest].score) lowest = i;
  }
  if (ranks_.size() < kRows) {
    ranks_.push_back({hash, load.score()});
    rows_.emplace_back(make_name(), load);
  } else {
    ranks_[lowest] = {hash, ranks_[lowest].score + load.score()};
    rows_[lowest] = {make_name(), load};
  }
}

template <typename Name>
void BusyKeys::Table<Name>::add_to(std::map<Name, KeyLoad>& sum) const {
  for (const auto& [name, load] : rows_) sum[name] += load;
}

void BusyKeys::enter(const rpc::CallInfo& call, const KeyUse& use, std::int64_t weight,
                     std::chrono::nanoseconds now) {
  const KeyLoad load{weight, weight * use.keys, weight * static_cast<std::int64_t>(use.bytes)};
  const std::string_view key = use.key.substr(0, kMaxKeyBytes);
  const std::hash<std::string_view> hash;
  const std::lock_guard lock(mutex_);
  if (current_.period != now / kPeriod) previous_ = std::exchange(current_, {now / kPeriod});
  current_.keys.add(hash(key), load, [&] { return std::string(key); });
  const auto add = [&](Table<BusyKeysReport::Prefix>& table, std::string_view prefix) {
    table.add(hash(prefix) + call.client().id + call.method->index, load, [&] {
      return BusyKeysReport::Prefix{call.client().text(), call.method->name, std::string(prefix)};
    });
  };
  add(current_.groups, mvcc::group_of(key));
  add(current_.top_groups, mvcc::top_group_of(key));
}

void BusyKeys::add_to(BusyKeysReport& sum, std::chrono::nanoseconds now) const {
  const std::lock_guard lock(mutex_);
  for (const Tables* tables : {&previous_, &current_}) {
    if (tables->period < now / kPeriod - 1) continue;
    tables->groups.add_to(sum.groups);
    tables->top_groups.add_to(sum.top_groups);
    tables->keys.add_to(sum.keys);
  }
}

}  // namespace etcd::api
