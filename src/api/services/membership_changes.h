// MembershipChanges: adding, removing, updating and promoting members, with etcd's checks before anything is proposed (--strict-reconfig-check): a
// change must not leave a quorum that can't work.
//
// Owner: Api. Its tasks run on the loops.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "api/context.h"
#include "base/metrics.h"
#include "cluster/member.h"

namespace etcd::api {

// Why a promotion has failed, as members tell each other and count it: etcd has texts for some of it that clients don't see.
std::string promotion_text(const Error& error);

class MembershipChanges {
 public:
  // Both must outlive it.
  MembershipChanges(Context& context, base::Metrics& metrics);

  // kMemberNotEnoughStarted, kUnhealthy before proposing; then what a proposal and cluster::Membership's checks give.
  rpc::Task<Status> add(cluster::Member member, std::int64_t deadline_ns);
  rpc::Task<Status> remove(MemberId id, std::int64_t deadline_ns);
  rpc::Wait<> update(const cluster::Member& member, std::int64_t deadline_ns);
  // Only the leader knows whether a learner is ready, so it is asked, with the caller's token.
  // Returns the members after the change. After kNotLeader, nothing is decided.
  rpc::Task<Result<std::vector<cluster::Member>>> promote(MemberId id, std::string token,
                                                          std::int64_t deadline_ns);
  // The same, but any other member than the leader returns kNotLeader.
  rpc::Task<Status> promote_here(MemberId id, std::int64_t deadline_ns);

 private:
  using Ids = std::vector<MemberId>;

  rpc::Wait<std::vector<node::MemberReport>> survey(const std::vector<cluster::Member>& members) const;
  rpc::Task<Ids> find_full_voters() const;
  rpc::Task<Status> check_learner_limits() const;
  Status may_add(const cluster::Member& member, const Ids& full) const;
  Status may_remove(MemberId id, Ids full) const;
  Status may_promote(MemberId id) const;
  void log_no_removal(MemberId id, const Error& why) const;
  std::size_t connected(const std::vector<cluster::Member>& voters, const Ids& full = {}) const;
  rpc::Wait<> change(raft::ConfChangeType type, MemberId id, std::string context,
                     std::int64_t deadline_ns);
  void count_promotion(const Status& outcome);

  Lanes& lanes_;
  node::Node& node_;
  const Options& options_;
  base::Clock& clock_;
  base::Logger& logger_;
  base::Metrics& metrics_;
  const base::Counter promotions_;
};

}  // namespace etcd::api
