#include "proxy/read_cache.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

namespace {

using mvcc::KeyRange;

constexpr std::size_t kRememberedChanges = 4096;
constexpr std::size_t kMaxRememberedBytes = std::size_t{2} << 20;

// Returns true if `range` begins after the last key of `other`.
bool is_after(const KeyRange& range, const KeyRange& other) {
  if (other.kind == KeyRange::Kind::kFrom) return false;
  return other.kind == KeyRange::Kind::kSingle ? range.begin > other.begin
                                               : range.begin >= other.end;
}

bool is_empty(const KeyRange& range) {
  return range.kind == KeyRange::Kind::kInterval && range.end <= range.begin;
}

bool overlap(const KeyRange& a, const KeyRange& b) {
  return !is_empty(a) && !is_empty(b) && !is_after(a, b) && !is_after(b, a);
}

}  // namespace

const base::SharedBytes* ReadCache::find(std::string_view request, std::int64_t now_ns) {
  const auto found = by_request_.find(request);
  if (found == by_request_.end()) return nullptr;
  if (found->second->expires_at_ns < now_ns) {
    remove(found->second);
    return nullptr;
  }
  answers_.splice(answers_.begin(), answers_, found->second);
  return &found->second->bytes;
}

void ReadCache::add(const Ticket& ticket, std::string request, const std::optional<KeyRange>& keys,
                    base::SharedBytes answer) {
  // The entry and its index each have a copy of the first key.
  const std::size_t key_bytes = keys ? 2 * keys->begin.size() + keys->end.size() : 0;
  const std::size_t bytes = request.size() + answer.size() + key_bytes;
  if (ticket.change < cleared_at_change_) return;
  if (bytes > limits_.bytes || (keys && has_changed_since(ticket, *keys))) return;
  if (const auto before = by_request_.find(request); before != by_request_.end())
    remove(before->second);
  answers_.push_front({std::move(request), keys ? std::optional(Keys(*keys)) : std::nullopt,
                       std::move(answer), ticket.begun_ns + limits_.age_ns, bytes});
  const Answers::iterator added = answers_.begin();
  by_request_.emplace(added->request, added);
  if (added->keys) index_of(*added->keys).emplace(added->keys->begin, added);
  bytes_ += bytes;
  while (answers_.size() > limits_.answers || bytes_ > limits_.bytes)
    remove(std::prev(answers_.end()));
}

// A change that is too large makes the cache forget it and all earlier ones.
void ReadCache::remember(const KeyRange& change) {
  ++changes_made_;
  const std::size_t bytes = change.begin.size() + change.end.size();
  while (!changes_.empty() && (changes_.size() == kRememberedChanges ||
                               bytes_of_changes_ + bytes > kMaxRememberedBytes)) {
    bytes_of_changes_ -= changes_.front().size();
    changes_.pop_front();
  }
  if (bytes <= kMaxRememberedBytes) bytes_of_changes_ += changes_.emplace_back(change).size();
}

void ReadCache::drop(const KeyRange& keys) {
  remember(keys);
  const auto drop_from = [&](Index& index, Index::iterator at) {
    while (at != index.end() && !is_after(at->second->keys->view(), keys)) {
      const Answers::iterator answer = (at++)->second;
      if (overlap(answer->keys->view(), keys)) remove(answer);
    }
  };
  drop_from(single_, single_.lower_bound(keys.begin));
  drop_from(ranges_, ranges_.begin());
}

void ReadCache::clear() {
  cleared_at_change_ = ++changes_made_;
  changes_.clear();
  bytes_of_changes_ = 0;
  while (!answers_.empty()) remove(answers_.begin());
}

bool ReadCache::has_changed_since(const Ticket& ticket, const KeyRange& keys) const {
  const std::uint64_t since = changes_made_ - ticket.change;
  if (since > changes_.size()) return true;  // Some of the writes are forgotten.
  return std::any_of(changes_.end() - static_cast<std::ptrdiff_t>(since), changes_.end(),
                     [&](const Keys& change) { return overlap(change.view(), keys); });
}

void ReadCache::remove(Answers::iterator answer) {
  by_request_.erase(answer->request);
  if (answer->keys) {
    Index& index = index_of(*answer->keys);
    auto [at, end] = index.equal_range(answer->keys->begin);
    while (at != end && at->second != answer) ++at;
    if (at != end) index.erase(at);
  }
  bytes_ -= answer->counted_bytes;
  answers_.erase(answer);
}

}  // namespace etcd::proxy
