#include "cluster/older_members.h"

#include <algorithm>

namespace etcd::cluster {

bool has_lax_permissions(const Version& server) {
  return server < Version{3, 5, 30} || (server >= Version{3, 6, 0} && server < Version{3, 6, 11});
}

Status check_peers(const std::vector<PeerVersion>& peers, bool has_auth) {
  const auto refuse = [](const PeerVersion& peer, const std::string& why) {
    return fail(Errc::kUnsupported,
                "member " + peer.name + " runs etcd " + to_string(peer.version) + ", which " + why);
  };
  const auto oldest = std::ranges::min_element(peers, {}, &PeerVersion::version);
  if (oldest != peers.end() && oldest->version < kOldestPeer) {
    return refuse(*oldest,
                  "cannot work beside etcd++: stop all members, and then replace all of them");
  }
  const auto lax = std::ranges::find_if(peers, has_lax_permissions, &PeerVersion::version);
  if (!has_auth || lax == peers.end()) return {};
  return refuse(*lax,
                "writes some transactions that a user has no permission for, so the members would "
                "differ: upgrade to 3.5.30 or 3.6.11 first, or stop all members, and then replace "
                "all of them");
}

}  // namespace etcd::cluster
