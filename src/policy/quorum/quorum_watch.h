// QuorumWatch: the running server's part of `etcdutl recover`.
//
// While the member has no leader, it surveys the others once a second and writes the answers to the
// file `survivors`. When it finds an order, it shows the condition `leaving` and asks the others
// again. If the verdict still holds, it confirms the order and restarts the process; lone_start.h
// does the remainder. Of two survivors with orders, at least one sees the other and drops its own.
//
// Owner: ManagedNode. It runs on the worker's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "policy/quorum/recovery_files.h"
#include "policy/running_member.h"
#include "raft/status.h"

namespace etcd::policy {

class QuorumWatch {
 public:
  explicit QuorumWatch(const RunningMember& member) : member_(member) {}

  // Call it once, before the stages are stepped. It does nothing if the member cannot ask others.
  void begin();

 private:
  void tick();
  bool has_leader() const;
  void look_for_order();
  void begin_round();
  // Runs on the replica's thread. Returns nothing while the state is changing.
  std::optional<Survivors> combine(const std::vector<node::MemberReport>& reports,
                                   const raft::RaftStatus& raft) const;
  void finish_round(std::optional<Survivors> survivors);
  void remember_leavers(std::vector<Survivor>& members);
  void judge_order(const Survivors& survivors);
  void check_own_urls();
  void confirm_order(const Survivors& survivors);
  void drop_order(const std::string& reason);
  void forget_order();
  void warn_once(const char* message, const Error& error);
  WallTime wall_time() const;

  const RunningMember& member_;
  const RecoveryFiles files_{member_.site.files, member_.site.start.data_folder};
  bool is_restarting_ = false;
  int ticks_without_leader_ = 0;
  bool is_asking_ = false;
  bool may_have_file_ = true;
  bool has_used_reserve_ = false;
  std::uint64_t round_ = 0;
  WallTime last_contact_ = {};
  std::map<MemberId, std::chrono::nanoseconds> seen_leaving_;
  std::optional<RecoveryOrder> order_;  // The member shows `leaving` while it has one.
  int agreeing_rounds_ = 0;
  std::optional<bool> keeps_peer_urls_;  // The result of check_own_urls() for this order.
  std::string last_warning_;
};

}  // namespace etcd::policy
