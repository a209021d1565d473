#include "kube/write_order.h"

#include <algorithm>
#include <map>
#include <string>
#include <unordered_map>
#include <utility>

#include "kube/keys.h"
#include "kube/metadata.h"

namespace etcd::kube {

namespace {

// Objects of one rank make one step. A dependent's rank is above that of each of its owners.
constexpr int kMaxOwnerDepth = 16;  // also ends cycles
// The owners of an encrypted object are unknown, so it follows all that could be one.
constexpr int kEncryptedRank = 100;
constexpr int kNamespaceRank = 200;
constexpr int kVolumeRank = 300;

int lowest_rank(const Object& object) {
  if (object.is_volume) return kVolumeRank;
  if (object.is_namespace) return kNamespaceRank;
  return is_opaque(object.value) ? kEncryptedRank : 0;
}

struct Ownership {
  std::size_t owner;
  std::size_t dependent;
};

std::vector<Ownership> ownerships_among(std::span<const Object> objects) {
  std::unordered_map<std::string, std::size_t> by_uid;
  std::vector<std::pair<std::string, std::size_t>> references;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    Metadata metadata = read_metadata(objects[i].value).value_or(Metadata{});
    if (!metadata.uid.empty()) by_uid.emplace(std::move(metadata.uid), i);
    for (Owner& owner : metadata.owners) references.emplace_back(std::move(owner.uid), i);
  }
  std::vector<Ownership> ownerships;
  for (const auto& [uid, dependent] : references) {
    if (const auto owner = by_uid.find(uid); owner != by_uid.end())
      ownerships.push_back({owner->second, dependent});
  }
  return ownerships;
}

std::vector<int> ranks_of(std::span<const Object> objects) {
  std::vector<int> ranks;
  ranks.reserve(objects.size());
  for (const Object& object : objects) ranks.push_back(lowest_rank(object));
  const std::vector<Ownership> ownerships = ownerships_among(objects);
  for (int depth = 0; depth < kMaxOwnerDepth; ++depth) {
    const std::vector<int> before = ranks;
    for (const auto [owner, dependent] : ownerships)
      ranks[dependent] = std::max(ranks[dependent], before[owner] + 1);
  }
  return ranks;
}

}  // namespace

std::vector<Step> write_order(std::span<const Object> objects) {
  const std::vector<int> ranks = ranks_of(objects);
  std::map<int, Step> by_rank;
  for (std::size_t i = 0; i < objects.size(); ++i) by_rank[ranks[i]].objects.push_back(i);
  const auto may_have_controller = [](const Object& object) {
    return !object.is_namespace && !object.is_volume && !may_come_first(object);
  };
  for (const int rank : {kNamespaceRank, kVolumeRank}) {
    if (const auto first = by_rank.lower_bound(rank); first != by_rank.end())
      first->second.needs_pause = std::ranges::any_of(objects, may_have_controller);
  }
  std::vector<Step> steps;
  steps.reserve(by_rank.size());
  for (auto& [rank, step] : by_rank) steps.push_back(std::move(step));
  return steps;
}

bool may_come_first(const Object& object) {
  if (lowest_rank(object) > 0) return false;
  const auto metadata = read_metadata(object.value);
  return !metadata || metadata->owners.empty();
}

Object object_at(std::string_view key, std::string_view value) {
  return {.value = value,
          .is_namespace = root_in(key, kNamespaces).has_value(),
          .is_volume = root_in(key, kVolumes).has_value()};
}

}  // namespace etcd::kube
