// CorruptionChecks: a leader that compares the members' data from time to time, and raises the
// CORRUPT alarm for those that differ:
//  - every --corrupt-check-time, all data at one revision (expensive: each member hashes
//  everything);
//  - with the CompactHashCheck gate every --compact-hash-check-time, the hashes that compactions
//  made along the way.
// What the hashes mean: hash_comparison.h. A check ends before the time to the next begins.
// The alarm stops the whole cluster. So if a majority outvotes members that can repair themselves,
// the leader raises none, and asks each of them to compare the hashes and judge itself.
//
// Owner: Api. Its tasks run on the first loop.
#pragma once

#include <vector>

#include "api/context.h"
#include "api/peers/hash_comparison.h"

namespace etcd::api {

// A POST with the body of a request for kHashKvPath makes a member judge itself at that revision.
inline constexpr const char* kJudgePath = "/etcdpp/judge";

class CorruptionChecks {
 public:
  explicit CorruptionChecks(Context& context);

  // Answers a request for kJudgePath at once, and compares afterwards. Any thread.
  rpc::HttpResponse serve(const rpc::HttpRequest& request);

 private:
  using Hash = node::HashKvResult;
  using Check = rpc::Task<> (CorruptionChecks::*)();

  rpc::Task<> repeat(Check check, std::chrono::nanoseconds interval);
  rpc::Task<> compare_all();
  rpc::Task<> compare_compactions();
  rpc::Wait<Hash> hash_here(Revision revision);
  rpc::Task<std::vector<MemberHash>> ask_others(Revision revision);
  rpc::Task<> handle_mismatch(std::vector<MemberId> suspects, const Hash& own,
                              const std::vector<MemberHash>& others);
  rpc::Task<> judge_self(Revision revision);
  node::PeerRequest request_for(const std::vector<std::string>& urls, Revision revision) const;
  void log_failure(const Error& error) const;

  Context& context_;
  Lane& lane_;
  Revision checked_;  // compactions up to here are equal on all members
  bool is_judging_ = false;
};

}  // namespace etcd::api
