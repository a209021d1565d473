// The next step of a member with --join that has no usable log. Pure.
//
// Invariants: the member never takes an id under which it may have promised something. It proposes
// to remove only an id that is registered at its own peer URLs and silent, and only if the other
// voters are a quorum. It founds a cluster only if it has never had data, and no cluster can exist.
// It does not join a cluster if its flags describe another one.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "cluster/bootstrap.h"
#include "node/repair/note.h"
#include "node/repair/probe.h"

namespace etcd::node {

struct JoinFacts {
  std::vector<std::string> peer_urls;
  std::uint64_t process = 0;
  // The note has a pending repair unless the member has never had data.
  RepairNote note = {};
  // --initial-cluster would found this cluster. Nothing: the flags rule a founding out.
  std::optional<cluster::Bootstrap> founding = {};
  std::string token = {};  // The --initial-cluster-token of `founding`.
  std::size_t max_learners = 1;
  bool may_replace = true;
  std::vector<std::string> peers_in_files = {};  // The other members' URLs, by this member's data.
};

namespace join {

struct Wait {
  std::string reason;
};
// The start fails.
struct Refuse {
  std::string reason;
};
struct Found {};
// Each of these two is proposed through the member of `via`.
struct Remove {
  MemberId id;
  const PeerProbe* via;
};
struct AddLearner {
  const PeerProbe* via;
};
// The member starts with an empty log under an id that the cluster has registered.
struct TakeId {
  cluster::Bootstrap cluster;
};

using Step = std::variant<Wait, Refuse, Found, Remove, AddLearner, TakeId>;

}  // namespace join

// `probes` include the member's own URLs, and must outlive the result.
join::Step plan_join(const JoinFacts& facts, const std::vector<PeerProbe>& probes);

}  // namespace etcd::node
