// A probe asks a peer URL all that a member without a node needs to know. It works with Go's
// members.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/member.h"
#include "node/repair/ask_peer.h"
#include "node/repair/member_state.h"

namespace etcd::node {

struct PeerProbe {
  std::string url;
  bool has_answered = false;
  bool is_refused = false;  // Its host is there, but no process listens.
  std::optional<MemberState> state = {};
  ClusterId cluster = {};
  std::vector<cluster::Member> members = {};  // It is empty if the peer has no list.
  // The peer has passed a read barrier before it gave the list. So the list has every change from
  // before the probe, and the cluster has a quorum.
  bool is_current = false;
  bool is_compatible = true;  // This program may join a cluster of that version.

  // Returns the member of its own list that it is, or null. A load balancer's URL names none.
  const cluster::Member* self() const;
};

// Probes all URLs at once. `done` runs on the thread of the last answer, or within the call.
void probe_peers(const AskPeer& ask, const std::vector<std::string>& urls,
                 std::function<void(std::vector<PeerProbe>)> done);

}  // namespace etcd::node
