// Caretaker: what a running member does about its own faults and its place in the cluster.
//
// Owner: ManagedNode. Its parts run on the worker's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "policy/membership/absent_members.h"
#include "policy/membership/list_comparison.h"
#include "policy/membership/read_replica.h"
#include "policy/membership/removal.h"
#include "policy/membership/self_promotion.h"
#include "policy/repair/departure.h"
#include "policy/repair/fence.h"

namespace etcd::policy {

// Exports etcdpp_condition. `read` is called for as long as `metrics` is scraped.
void export_condition(base::Metrics& metrics, const std::function<node::Condition()>& read);

class Caretaker {
 public:
  explicit Caretaker(const RunningMember& member) : member_(member) {}

  // Call it once, before the stages are stepped.
  void begin();
  // The member has applied its removal, or a peer says that it was removed. If it has --join and
  // can confirm a removal in its absence after which it may return (Removal::Confirmed), it
  // restarts as a new member. Otherwise `done` runs, on any thread, and the process has to stop.
  // Any thread may call it.
  void on_removed(std::function<void(bool is_confirmed)> done);
  // Takes the db that is posted to kDbPath. Any thread may call it.
  DbIntake& intake() { return departure_.intake(); }

 private:
  void log_fault(const node::Fault& fault);
  void tick();
  void return_as_new_member();
  void look_for_removal();
  void tend_kept_files();
  std::chrono::nanoseconds real_time() const;

  const RunningMember& member_;
  Departure departure_{member_};
  Fence fence_{member_};
  Removal removal_{member_};
  ReadReplica replica_{member_};
  SelfPromotion promotion_{member_};
  AbsentMembers absent_{member_};
  ListComparison lists_{member_};
  std::mutex logged_mutex_;
  std::set<node::Finder> logged_finders_;
  std::atomic<bool> has_logged_difference_ = false;
  std::vector<std::string> kept_paths_;  // Each has a gauge.
  // These times include pauses of the process.
  std::chrono::nanoseconds last_tick_ = {};
  std::chrono::nanoseconds resumed_ = {};
  std::atomic<std::chrono::nanoseconds> had_leader_ = std::chrono::nanoseconds(0);
};

}  // namespace etcd::policy
