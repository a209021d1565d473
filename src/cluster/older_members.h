// What this program needs of members that run an older etcd. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/version.h"

namespace etcd::cluster {

// Older members exit at the entry with which this one publishes its name.
inline constexpr Version kOldestPeer{.major = 3, .minor = 5, .patch = 0};

// Whether a cluster runs below 3.`minor`. A new cluster has no version, or 3.0, until all its
// members have answered, and does not count as older.
constexpr bool runs_below(const std::optional<Version>& cluster, std::int64_t minor) {
  return cluster && cluster->major == 3 && cluster->minor > 0 && cluster->minor < minor;
}

// Such a server applies some transactions that the user has no permission for. This one does not,
// so their keys would differ.
bool has_lax_permissions(const Version& server);

struct PeerVersion {
  std::string name;
  Version version;
};

// Errors: kUnsupported, with what to do, if this program must not run beside these members.
Status check_peers(const std::vector<PeerVersion>& peers, bool has_auth);

}  // namespace etcd::cluster
