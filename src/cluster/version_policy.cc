#include "cluster/version_policy.h"

#include <algorithm>

#include "cluster/older_members.h"

namespace etcd::cluster {

namespace {

constexpr Version kLowestClusterVersion{.major = 3, .minor = 0, .patch = 0};

}  // namespace

bool is_one_minor_lower(const Version& target, const Version& version) {
  return minor_of(target) == Version{.major = version.major, .minor = version.minor - 1, .patch = 0};
}

Version highest_cluster_version(VersionLimit limit, const std::optional<Version>& present) {
  if (limit == VersionLimit::k36) return {.major = 3, .minor = 6, .patch = 0};
  const bool is_kept =
      limit != VersionLimit::k37 && runs_below(present, limit == VersionLimit::kKeep ? 7 : 6);
  return is_kept ? std::max(minor_of(*present), kOldestPeer) : minor_of(kServerVersion);
}

std::optional<Version> next_cluster_version(const std::optional<Version>& present, const std::optional<VersionSpan>& members,
                                            const Downgrade& downgrade) {
  if (!present) return members ? minor_of(members->lowest) : kLowestClusterVersion;
  if (!members) return std::nullopt;
  if (downgrade.enabled) {
    const auto target = parse_version(downgrade.target_version);
    const bool is_step = target && *target >= kOldestPeer &&
                         is_one_minor_lower(*target, *present) &&
                         is_one_minor_lower(*target, members->lowest);
    return is_step ? std::optional(minor_of(*target)) : std::nullopt;
  }
  const Version lowest = minor_of(members->lowest);
  const bool rises = minor_of(*present) < lowest && present->major == lowest.major;
  return rises ? std::optional(lowest) : std::nullopt;
}

bool delays_downgrade(const Downgrade& downgrade, const Version& server) {
  const auto target = downgrade.enabled ? parse_version(downgrade.target_version) : std::nullopt;
  return target && minor_of(server) != minor_of(*target);
}

bool is_downgraded(const Downgrade& downgrade, const std::optional<VersionSpan>& members) {
  return downgrade.enabled && members && !delays_downgrade(downgrade, members->lowest) &&
         !delays_downgrade(downgrade, members->highest);
}

bool may_join(const Version& cluster, bool downgrade_enabled) {
  const Version own = minor_of(kServerVersion);
  if (downgrade_enabled) return is_one_minor_lower(own, cluster);
  return cluster >= kLowestClusterVersion && cluster <= own && !runs_below(cluster, 5);
}

}  // namespace etcd::cluster
