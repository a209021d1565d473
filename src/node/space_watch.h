// SpaceWatch: what a member does of its own accord about the quota of its db.
//
// - It warns before the db is full.
// - It ends its own alarm NOSPACE once there is room, but not one that somebody raised while there
//   was room. It takes an alarm that was up at its start for one of a full db. Of other
//   members' alarms the leader ends those of members that were removed.
// - As the leader it compacts for Kubernetes while such an alarm is up: the API server can't, since
//   it first puts a key, which is refused.
// --space-alarm=manual leaves both to people, as etcd does.
// Owner: Duties, on the apply thread.
#pragma once

#include <cstdint>
#include <functional>

#include "apply/space_quota.h"
#include "apply/state_machine.h"
#include "base/ids.h"
#include "base/log.h"
#include "node/auto_compaction.h"

namespace etcd::node {

class SpaceWatch {
 public:
  struct Outlets {
    std::function<void(MemberId member)> end_alarm;  // proposes it
    AutoCompaction::Compact compact;
  };

  SpaceWatch(const apply::SpaceQuota& quota, MemberId member, Outlets outlets,
             base::Logger& logger);

  // Returns when it wants to be called again.
  std::int64_t step(apply::StateMachine& machine, bool leads, std::int64_t now_ns);
  // A leader's snapshot has replaced the state: this member did not see why its alarms were raised.
  void on_snapshot() { was_full_ = true; }

 private:
  void warn(apply::StateMachine& machine);
  void end_alarms(const apply::StateMachine& machine, bool leads, std::int64_t now_ns);

  apply::SpaceQuota quota_;
  MemberId member_;
  Outlets outlets_;
  base::Logger& logger_;
  AutoCompaction kubernetes_;
  int warned_level_ = 0;
  bool was_full_ = true;  // at the last step() before its own alarm was up, or at a later one
  std::int64_t end_again_ns_ = 0;
};

}  // namespace etcd::node
