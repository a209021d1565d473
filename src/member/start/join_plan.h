// The next step of a member with --join that has no usable log. Pure.
//
// Invariants: the member never takes an id under which it may have promised something. It proposes
// to remove only an id that is registered at its own peer URLs and silent, and only if the other
// voters are a quorum. It founds a cluster only if it has never had data, and no cluster can exist.
// It does not join a cluster if its flags describe another one.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/bootstrap.h"
#include "member/start/steps.h"

namespace etcd::member {

struct JoinFacts {
  std::vector<std::string> peer_urls;
  std::uint64_t process = 0;
  // The note has a pending repair unless the member has never had data.
  policy::RepairNote note = {};
  // --initial-cluster would found this cluster. Nothing: the flags rule a founding out.
  std::optional<cluster::Bootstrap> founding = {};
  std::string token = {};  // The --initial-cluster-token of `founding`.
  std::size_t max_learners = 1;
  bool may_replace = true;
  std::vector<std::string> peers_in_files = {};  // The other members' URLs, by this member's data.
  bool restores = false;                         // --restore-from
  std::chrono::nanoseconds waited = {};
  bool has_reached_itself = false;
  Status has_space = {};  // Whether a new member fits beside the files that would be kept.
};

// Whether the peer is of the member's own cluster, or of one that lists its `peer_urls` while it
// has consent: a restore or a bootstrap may have given either of them another cluster id.
bool is_of_wanted_cluster(const node::PeerProbe& probe, const policy::RepairNote& note,
                          const std::vector<std::string>& peer_urls);

// Returns Wait, Refuse, Bootstrap, Remove, AddLearner or Join.
// `probes` include the member's own URLs, and must outlive the result.
Step plan_join(const JoinFacts& facts, const Probes& probes);

}  // namespace etcd::member
