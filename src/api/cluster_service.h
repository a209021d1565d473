// ClusterService: etcd's Cluster service.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/context.h"
#include "api/gate.h"
#include "api/membership_changes.h"
#include "api/replies.h"
#include "rpc/service.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

class ClusterService {
 public:
  // All must outlive it.
  ClusterService(Context& context, Gate& gate, const Replies& replies, MembershipChanges& changes)
      : context_(context), gate_(gate), replies_(replies), changes_(changes), again_([this] { promote_undecided(); }) {}

  void register_methods(Methods& methods);

  void member_list(rpc::UnaryCall call);
  void member_add(rpc::UnaryCall call);
  void member_remove(rpc::UnaryCall call);
  void member_update(rpc::UnaryCall call);
  void member_promote(rpc::UnaryCall call);

 private:
  struct Promotion {
    MemberId id;
    std::string token;  // of who wants it
    std::int64_t deadline_ns;
    MembershipChanges::Done done;
    std::atomic<bool> is_awaited = true;
  };

  bool admit(rpc::UnaryCall& call, Needs needs);
  bool admit_change(rpc::UnaryCall& call);
  apply::ResponseHeader header_now();
  void list_now(rpc::UnaryCall call);
  // Answers with the members after a change; `added` is the one that it added.
  MembershipChanges::Done answer_with_members(rpc::UnaryCall call, std::optional<cluster::Member> added = std::nullopt);
  // Asks until the leader, or the next one, has decided it, or nobody waits for that. Any thread.
  void promote(const std::shared_ptr<Promotion>& promotion);
  void promote_undecided();

  Context& context_;
  Gate& gate_;
  const Replies& replies_;
  MembershipChanges& changes_;
  std::vector<std::shared_ptr<Promotion>> undecided_;  // on the first lane's loop, as the timer that has them asked for again
  rpc::Timer again_;
};

}  // namespace etcd::api
