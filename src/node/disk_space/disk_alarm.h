// DiskAlarm: decides what full disks mean for the cluster.
//
// The alarm NOSPACE stops all puts. So a member whose disk is full asks the others first. It raises
// the alarm only if so many voters say that they are full that no quorum can do without them.
// Otherwise Leadership hands over. Any member ends the alarm once a quorum says that it has space.
// A member that does not answer proves neither. Go's members count as having space.
//
// Owner: the replica's thread.
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "apply/request.h"
#include "base/ids.h"
#include "base/log.h"
#include "node/board.h"
#include "node/inbox.h"
#include "node/peers/survey.h"

namespace etcd::node {

bool has_full_disks_alarm(const cluster::View& cluster);

class DiskAlarm {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Options {
    MemberId member;  // This one.
    Duration election_timeout = std::chrono::seconds(1);
    bool is_manual = false;  // Only a person ends the alarm (--space-alarm).
  };
  // All must outlive the object.
  struct Dependencies {
    Board& board;
    Wakeup& wakeup;  // It is that of the owner's thread.
    std::function<void(const std::vector<cluster::Member>& members, SurveyDone done)> survey;
    std::function<void(const apply::AlarmRequest& request)> propose;
    base::Logger& logger;
  };

  DiskAlarm(const Options& options, Dependencies dependencies);

  // Call it with each step of the replica. It never blocks.
  void step(Duration now);

 private:
  void begin_survey(const cluster::View& cluster);
  void decide(const std::vector<MemberReport>& reports);
  void propose(apply::AlarmAction action) const;

  Options options_;
  Dependencies with_;
  Inbox<std::vector<MemberReport>> answers_;
  bool was_full_ = false;
  bool is_surveying_ = false;
  Duration next_look_{};
  Duration next_survey_{};
};

}  // namespace etcd::node
