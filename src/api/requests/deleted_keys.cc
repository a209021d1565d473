#include "api/requests/deleted_keys.h"

#include <algorithm>
#include <functional>

#include "mvcc/changes.h"
#include "mvcc/key_value.h"

namespace etcd::api {

DeletedKeys DeletedKeys::at(const mvcc::ReadView& view, Revision revision) {
  DeletedKeys deleted;
  for (auto cursor = mvcc::changes(view, revision, revision); const auto change = cursor.next();) {
    if (!change->id.tombstone) continue;
    if (const auto kv = mvcc::decode_key_value(change->kv)) deleted.add(kv->key);
  }
  return deleted;
}

void DeletedKeys::add(std::string_view key) {
  ++count_;
  if (count_ <= kMaxHashedKeys) hashes_.push_back(std::hash<std::string_view>()(key));
  const std::string_view part = recorded_part(key);
  if (count_ <= kMaxNamedKeys) {
    first_keys_.emplace_back(part);
    return;
  }
  if (lowest_.empty() || part < lowest_) lowest_ = part;
  if (part > highest_) highest_ = part;
}

bool DeletedKeys::has(std::string_view key) const {
  if (std::ranges::find(hashes_, std::hash<std::string_view>()(key)) != hashes_.end()) return true;
  const std::string_view part = recorded_part(key);
  return count_ > kMaxHashedKeys && lowest_ <= part && part <= highest_;
}

bool DeletedKeys::has_prefix(std::string_view prefix) const {
  const std::string_view part = recorded_part(prefix);
  const auto is_below = [&](const std::string& key) { return key.starts_with(part); };
  if (std::ranges::any_of(first_keys_, is_below)) return true;
  return count_ > kMaxNamedKeys && (is_below(lowest_) || (lowest_ <= part && part <= highest_));
}

std::size_t DeletedKeys::bytes() const {
  std::size_t sum = hashes_.capacity() * sizeof(std::size_t) + lowest_.size() + highest_.size();
  for (const std::string& key : first_keys_) sum += sizeof(std::string) + key.size();
  return sum;
}

}  // namespace etcd::api
