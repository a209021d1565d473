// Caretaker: what a running member does about its own faults and its place in the cluster.
//
// Owner: LocalNode. Its parts run on the worker's thread. A sound member without --join and
// --remove-absent-after wakes it once an hour, to remove old kept files.
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <set>
#include <string>

#include "node/repair/absent_members.h"
#include "node/repair/departure.h"
#include "node/repair/self_promotion.h"

namespace etcd::node {

// Exports etcdpp_condition. `read` is called for as long as `metrics` is scraped.
void export_condition(base::Metrics& metrics, const std::function<Condition()>& read);

class Caretaker {
 public:
  explicit Caretaker(const RunningMember& member) : member_(member) {}

  // Call it once, before the stages are stepped.
  void begin();
  // The member has learnt that it was removed. If that happened in its absence, and it has --join,
  // it restarts as a new member and this does not return. Any thread may call it.
  void on_removed();

 private:
  void log_fault(const Fault& fault);
  void tick();
  void remove_old_files();
  std::chrono::nanoseconds real_time() const;

  RunningMember member_;
  Departure departure_{member_};
  SelfPromotion promotion_{member_};
  AbsentMembers absent_{member_};
  std::mutex logged_mutex_;
  std::set<std::string> logged_finders_;
  // These times include pauses of the process.
  std::chrono::nanoseconds last_tick_ = {};
  std::chrono::nanoseconds resumed_ = {};
  std::atomic<std::chrono::nanoseconds> had_leader_ = std::chrono::nanoseconds(0);
};

}  // namespace etcd::node
