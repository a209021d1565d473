#include "watch/slice.h"

#include "base/wire.h"
#include "mvcc/key_value.h"

#include <algorithm>

namespace etcd::watch {

namespace {

// Of mvccpb.Event, mvccpb.KeyValue and etcdserverpb.WatchResponse.
constexpr std::uint32_t kEventType = 1;
constexpr std::uint32_t kEventKv = 2;
constexpr std::uint32_t kEventPrevKv = 3;
constexpr std::uint64_t kDelete = 1;
constexpr std::uint32_t kModRevision = 3;
constexpr std::uint32_t kEvents = 11;

// Of a slice of usual size. A large revision may have more.
constexpr std::size_t kKeptBytes = 4 * 1024 * 1024;
constexpr std::size_t kKeptEvents = 8192;

std::size_t bytes_field_size(std::size_t size) {
  return 1 + base::varint_size(size) + size;
}

}  // namespace

Revision Slice::read(const mvcc::ReadView& view, Revision from, Revision to, WatchedRanges& ranges,
                     Audience audience, const SliceLimits& limits) {
  clear();
  view_ = &view;
  std::size_t changes = 0;
  Revision revision = from;
  auto cursor = mvcc::changes(view, from, to);
  // The revisions before the damage are read once more, since the last one may be incomplete.
  const auto end_at_damage = [&](const Error& error) {
    if (revision > from) return read(view, from, revision.prev(), ranges, audience, limits);
    clear();
    unreadable_ = error;
    return from.next();
  };
  while (const auto change = cursor.next()) {
    const bool is_full = changes >= limits.changes || deliveries_ >= limits.deliveries || bytes_ >= limits.bytes;
    if (is_full && change->id.revision.main != revision) return change->id.revision.main;
    revision = change->id.revision.main;
    ++changes;
    ++changes_read_;
    const Result<std::size_t> bytes = add(*change, ranges, audience);
    if (!bytes) return end_at_damage({Errc::kCorrupt, describe(bytes.error())});
    bytes_ += *bytes;
  }
  if (!cursor.status()) return end_at_damage(cursor.status().error());
  return to.next();
}

std::size_t Slice::read(const mvcc::ReadView& view, std::span<const mvcc::IndexedChange> changes,
                        const Watcher& watcher, const SliceLimits& limits) {
  clear();
  view_ = &view;
  std::size_t whole = 0;  // The changes of the revisions before the current one.
  for (std::size_t i = 0; i < changes.size(); ++i, ++changes_read_) {
    if (changes[i].revision.main != changes[whole].revision.main) {
      whole = i;
      if (i >= limits.changes || bytes_ >= limits.bytes) return whole;
    }
    const Status added = add(changes[i], watcher);
    if (added) continue;
    if (whole > 0) return read(view, changes.first(whole), watcher, limits);
    clear();
    unreadable_ = added.error();
    return 0;
  }
  return changes.size();
}

Status Slice::add(const mvcc::IndexedChange& change, const Watcher& watcher) {
  TRY_ASSIGN(const std::string_view record, mvcc::read_change(*view_, change));
  const auto kv = mvcc::decode_key_value(record);
  if (!kv) return fail(Errc::kCorrupt, describe(kv.error()));
  add_match(*watcher.range, static_cast<std::uint32_t>(events_.size()));
  bytes_ += add_event({{change.revision, change.tombstone}, record}, *kv, watcher.wants_prev_kv());
  return {};
}

// Returns how many bytes it matched.
Result<std::size_t> Slice::add(const mvcc::Change& change, WatchedRanges& ranges,
                               Audience audience) {
  const auto kv = mvcc::decode_key_value(change.kv);
  if (!kv) return fail(kv.error());
  const auto event = static_cast<std::uint32_t>(events_.size());
  bool is_matched = false;
  bool wants_prev_kv = false;
  ranges.match(kv->key, [&](WatchedRange& range) {
    const RangeMembers& members = members_of(range, audience);
    if (members.empty()) return;
    if (range.first_match == 0) deliveries_ += members.size();
    add_match(range, event);
    is_matched = true;
    wants_prev_kv = wants_prev_kv || members.want_prev_kv();
  });
  return is_matched ? add_event(change, *kv, wants_prev_kv) : 0;
}

// Returns the bytes of the event.
std::size_t Slice::add_event(const mvcc::Change& change, const mvcc::KeyValue& kv,
                             bool wants_prev_kv) {
  const Revision revision = change.id.revision.main;
  const bool is_create = !change.id.tombstone && kv.create_revision == revision;
  std::optional<std::string_view> prev_kv;
  bool is_prev_kv_damaged = false;
  if (wants_prev_kv && !is_create) {
    const auto before = value_before(kv.key, revision);
    prev_kv = before.value_or(std::nullopt);
    is_prev_kv_damaged = !before;
    if (!before) damaged_prev_kv_ = before.error();
  }
  events_.push_back({.revision = revision,
                     .kv = change.kv,
                     .prev_kv = prev_kv,
                     .is_delete = change.id.tombstone,
                     .is_prev_kv_damaged = is_prev_kv_damaged});
  const std::size_t bytes = change.kv.size() + (prev_kv ? prev_kv->size() : 0);
  bytes_read_ += bytes;
  return bytes;
}

void Slice::add_match(WatchedRange& range, std::uint32_t event) {
  const auto match = static_cast<std::uint32_t>(matches_.size());
  matches_.push_back({event, 0});
  if (range.first_match == 0) {
    range.first_match = match;
    matched_.push_back(&range);
  } else {
    matches_[range.last_match].next = match;
  }
  range.last_match = match;
}

void Slice::clear() {
  for (WatchedRange* range : matched_) range->first_match = range->last_match = 0;
  matched_.clear();
  unreadable_.reset();
  damaged_prev_kv_.reset();
  matches_.resize(1);
  const bool was_large = bytes_ > kKeptBytes || events_.size() > kKeptEvents;
  events_.clear();
  if (was_large) {
    matches_.shrink_to_fit();
    events_.shrink_to_fit();
    for (Payload& payload : whole_) payload.free();
    part_.free();
  }
  bytes_ = deliveries_ = 0;
  range_ = nullptr;
  view_ = nullptr;
}

const Error* Slice::damage_for(const WatchedRange& range, std::uint8_t flavor,
                               Revision next) const {
  if (!damaged_prev_kv_ || (flavor & kPrevKv) == 0) return nullptr;
  for (std::uint32_t at = range.first_match; at != 0; at = matches_[at].next) {
    const Event& event = events_[matches_[at].event];
    const bool is_filtered = (flavor & (event.is_delete ? kNoDelete : kNoPut)) != 0;
    if (event.is_prev_kv_damaged && event.revision >= next && !is_filtered)
      return &*damaged_prev_kv_;
  }
  return nullptr;
}

const Payload& Slice::payload(const WatchedRange& range, std::uint8_t flavor, Revision next) {
  if (range_ != &range) {
    range_ = &range;
    filled_ = 0;
  }
  if (next > events_[matches_[range.first_match].event].revision) {
    fill(part_, range, flavor, next);
    return part_;
  }
  const auto bit = static_cast<std::uint8_t>(1u << flavor);
  if ((filled_ & bit) == 0) {
    fill(whole_[flavor], range, flavor, next);
    filled_ |= bit;
  }
  return whole_[flavor];
}

// The text gets its size at once, because a large deletion must not be copied while it grows.
void Slice::fill(Payload& payload, const WatchedRange& range, std::uint8_t flavor, Revision next) {
  constexpr std::size_t kMaxTagBytes = 32;  // Of one event, with the revision of a deletion.
  const bool with_prev_kv = (flavor & kPrevKv) != 0;
  const auto for_each_event = [&](auto visit) {
    for (std::uint32_t at = range.first_match; at != 0; at = matches_[at].next) {
      const Event& event = events_[matches_[at].event];
      if (event.revision >= next && (flavor & (event.is_delete ? kNoDelete : kNoPut)) == 0) visit(event);
    }
  };
  std::size_t bytes = 0;
  for_each_event([&](const Event& event) {
    bytes += kMaxTagBytes + event.kv.size() + (with_prev_kv ? event.prev_kv.value_or("").size() : 0);
  });
  payload.clear();
  payload.text_.reserve(bytes);
  for_each_event([&](const Event& event) {
    append_event(event, with_prev_kv, payload.text_);
    payload.ends_.push_back(payload.text_.size());
    payload.last_ = event.revision;
  });
  payload.bytes_ = payload.text_;
}

void Slice::append_event(const Event& event, bool prev_kv, std::string& text) {
  const std::optional<std::string_view> before = prev_kv ? event.prev_kv : std::nullopt;
  // Stored tombstones have nothing but the key.
  const std::size_t revision_size =
      event.is_delete ? 1 + base::varint_size(static_cast<std::uint64_t>(event.revision.value)) : 0;
  const std::size_t kv_size = event.kv.size() + revision_size;
  const std::size_t size =
      (event.is_delete ? 2 : 0) + bytes_field_size(kv_size) + (before ? bytes_field_size(before->size()) : 0);
  base::WireWriter writer(text);
  writer.bytes_header(kEvents, size);
  if (event.is_delete) writer.varint(kEventType, kDelete);
  writer.bytes_header(kEventKv, kv_size);
  text.append(event.kv);
  if (event.is_delete) writer.int64(kModRevision, event.revision.value);
  if (before) writer.bytes(kEventPrevKv, *before);
}

// As etcd does it: nothing where the revision before is compacted.
Result<std::optional<std::string_view>> Slice::value_before(std::string_view key,
                                                            Revision revision) const {
  const Revision before = revision.prev();
  if (before < view_->compact_revision()) return std::nullopt;
  const auto state = view_->index().find(key, before);
  if (!state) return std::nullopt;
  const auto kv = view_->read(*state);
  if (!kv) return fail(kv.error());
  return *kv;
}

}  // namespace etcd::watch
