#include "watch/page_wait.h"

#include <algorithm>
#include <array>
#include <utility>

#include "mvcc/key_value.h"
#include "watch/hub.h"

namespace etcd::watch {

namespace {

constexpr std::size_t kMaxReadsInFlight = 16;
// A longer load would keep the other narrow watchers waiting.
constexpr std::size_t kMaxListedChanges = 64;

bool wants_prev_kv(const PageWait::Read& read, std::string_view key) {
  bool is_wanted = false;
  read.ranges.match(key, [&](WatchedRange& range) {
    is_wanted |= members_of(range, read.audience).want_prev_kv();
  });
  return is_wanted;
}

// Looks at the changes up to `last`, and adds their missing previous values to `missing`. Returns
// the last revision that lacks no value.
Revision find_previous_values(const PageWait::Read& read, Revision last,
                              mvcc::RecordLoader& missing) {
  const mvcc::ReadView& view = read.view;
  auto cursor = mvcc::changes(view, read.from, last);
  std::size_t changes = 0;
  while (const auto change = cursor.next()) {
    const Revision before = change->id.revision.main.prev();
    const bool has_enough = before >= read.from && missing.missing() >= kMaxReadsInFlight;
    if (++changes > read.max_changes || has_enough)
      return std::min(last, std::max(before, read.from));
    const auto kv = mvcc::decode_key_value(change->kv);
    if (!kv || before < view.compact_revision() || !wants_prev_kv(read, kv->key)) continue;
    const auto state = view.index().find(kv->key, before);
    if (state && missing.add_missing(view, {&state->modified, 1})) last = std::min(last, before);
  }
  return last;
}

std::vector<RevisionPair> previous_records(const mvcc::ReadView& view,
                                           std::span<const mvcc::IndexedChange> changes) {
  std::vector<RevisionPair> records;
  for (const mvcc::IndexedChange& change : changes) {
    const auto kv = mvcc::decode_key_value(mvcc::read_change(view, change).value_or(""));
    const auto state = kv ? view.index().find(kv->key, change.revision.main.prev()) : std::nullopt;
    if (state) records.push_back(state->modified);
  }
  return records;
}

}  // namespace

Revision PageWait::last_readable(const Read& read, Host& host) {
  const Revision from = read.from;
  if (is_waiting()) return from.prev();
  if (!read.view.cache_misses().are_recent()) return read.to;
  if (std::exchange(revision_, from) != from) loaded_ = Loaded::kNothing;

  Revision last = mvcc::request_changes(read.view, from, read.to);
  if (last < from && loaded_ < Loaded::kChanges) {
    const auto load = [from](const mvcc::ReadView& view) { mvcc::load_changes(view, from); };
    return wait_for(Loaded::kChanges, load, host);
  }
  mvcc::RecordLoader values;
  last = find_previous_values(read, std::max(last, from), values);
  values.step(read.view, kMaxReadsInFlight);
  if (last >= from || loaded_ == Loaded::kPreviousValues) return std::max(last, from);
  auto load = [records = values.take(values.missing())](const mvcc::ReadView& view) {
    mvcc::load_records(view, records);
  };
  return wait_for(Loaded::kPreviousValues, std::move(load), host);
}

std::span<const mvcc::IndexedChange> PageWait::readable(
    const mvcc::ReadView& view, std::span<const mvcc::IndexedChange> changes,
    const Watcher& watcher, Host& host) {
  std::vector<RevisionPair> records;
  for (const mvcc::IndexedChange& change : changes) {
    if (records.size() >= kMaxListedChanges && change.revision.main != records.back().main) break;
    records.push_back(change.revision);
  }
  // Each record may lie on a page of its own. So a long list is tested even without recent misses.
  if (records.size() >= kMaxReadsInFlight)
    mvcc::RecordLoader().add_missing(view, std::array{records.front(), records.back()});
  if (!view.cache_misses().are_recent()) return changes;
  changes = changes.first(records.size());
  if (loads(Loaded::kChanges, view, std::move(records), host)) return {};
  if (watcher.wants_prev_kv() &&
      loads(Loaded::kPreviousValues, view, previous_records(view, changes), host))
    return {};
  return changes;
}

// Starts a load unless the records are in memory, or were loaded before.
bool PageWait::loads(Loaded part, const mvcc::ReadView& view, std::vector<RevisionPair> records,
                     Host& host) {
  if (loaded_ >= part || !mvcc::RecordLoader().add_missing(view, records)) return false;
  auto load = [records = std::move(records)](const mvcc::ReadView& newest) {
    mvcc::load_records(newest, records);
  };
  wait_for(part, std::move(load), host);
  return true;
}

Revision PageWait::wait_for(Loaded part, mvcc::PageLoad load, Host& host) {
  loaded_ = part;
  is_loading_ = std::make_shared<bool>(true);
  host.load(std::move(load), [is_loading = is_loading_, &host] {
    *is_loading = false;
    host.wake();
  });
  return revision_.prev();
}

}  // namespace etcd::watch
