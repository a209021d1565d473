// A probe asks a peer URL all that a member without a node needs to know. It works with Go's
// members.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/member.h"
#include "cluster/version.h"
#include "node/peers/ask_peer.h"
#include "node/peers/member_state.h"

namespace etcd::node {

enum class ProbeDepth : std::uint8_t {
  kMembers,  // Only the list of members, within a second.
  kState,    // The state page, and the list if the peer has a node.
  kVersion,  // The list and the cluster's version. No question needs an unstarted member's vote.
  kQuorum,   // Also the state page, and a read barrier before the list.
};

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
  std::optional<cluster::Version> version = {};  // The cluster's.
  bool is_downgrading = false;
  std::string failure = {};  // Why there is no list.

  // False if the version shows that this program may not join.
  bool is_compatible() const;
  // Returns the member of its own list that it is, or null. A load balancer's URL names none.
  const cluster::Member* self() const;
};

bool has_any_url(const cluster::Member& member, const std::vector<std::string>& urls);

// Probes all URLs at once. `done` runs on the thread of the last answer, or within the call.
void probe_peers(const AskPeer& ask, const std::vector<std::string>& urls, ProbeDepth depth,
                 std::function<void(std::vector<PeerProbe>)> done);

}  // namespace etcd::node
