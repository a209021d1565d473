// SpaceWatch: what a member does of its own accord about the quota of its db.
//
// - It warns before the db is full.
// - It ends its own alarm NOSPACE once there is room, but not one that somebody raised while there
//   was room. It takes an alarm that was up at its start for one of a full db.
// - As the leader it ends the alarms that no member will end: those of removed members, and those
//   that a restored backup has brought from another cluster.
// - As the leader it compacts for Kubernetes while an alarm is up and its db is full: the API
//   server can't, since it first puts a key, which is refused. A compaction cannot be undone, so
//   there is none in doubt; docs/emergencies/troubleshooting.md#database-full has the rule.
//   The same holds under the alarm for full disks, which DiskAlarm raises and ends.
// --space-alarm=manual leaves both to people, as etcd does.
// Owner: Duties, on the apply thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "apply/space_quota.h"
#include "apply/state_machine.h"
#include "base/ids.h"
#include "base/log.h"
#include "node/duties/auto_compaction.h"

namespace etcd::node {

class SpaceWatch {
 public:
  struct Outlets {
    std::function<void(MemberId member)> end_alarm;  // proposes it
    AutoCompaction::Compact compact;
  };

  struct Options {
    apply::SpaceQuota quota;
    MemberId member;             // This one.
    bool has_retention = false;  // --auto-compaction-retention says how much history stays.
  };

  SpaceWatch(const Options& options, Outlets outlets, base::Logger& logger);

  // Returns when it wants to be called again.
  std::int64_t step(apply::StateMachine& machine, bool leads, std::int64_t now_ns);
  // Whether this member's db nears its quota, or an alarm says that some member lacks space.
  bool is_short_of_space(const apply::StateMachine& machine) const;
  // A leader's snapshot has replaced the state: this member did not see why its alarms were raised.
  void on_snapshot() {
    was_full_ = true;
    inherited_.reset();
  }

 private:
  void warn(apply::StateMachine& machine);
  void end_alarms(const apply::StateMachine& machine, bool leads, std::int64_t now_ns);
  bool is_orphaned(const cluster::Alarm& alarm, const cluster::Membership& members) const;
  bool compacts_for_kubernetes(const apply::StateMachine& machine);

  apply::SpaceQuota quota_;
  MemberId member_;
  bool has_retention_;
  Outlets outlets_;
  base::Logger& logger_;
  AutoCompaction kubernetes_;
  int warned_level_ = 0;
  bool was_full_ = true;  // shortly before its own alarm was up, or at a later step()
  std::int64_t alarm_expected_until_ns_ = 0;
  bool reached_quota_ = false;  // The db was full under this alarm, and has had no room since.
  // The alarms that came with a restored backup; empty before the first step.
  std::optional<std::vector<cluster::Alarm>> inherited_;
  std::int64_t end_again_ns_ = 0;
};

}  // namespace etcd::node
