// The alarm that stands for full disks.
#pragma once

#include "cluster/alarms.h"

namespace etcd::cluster {

// It is about a majority, so it names no member. An id of its own tells it from the alarms of the
// quota and of people, and lets any member end it. Go's etcd obeys it like every NOSPACE.
inline constexpr Alarm kFullDisksAlarm{.member = MemberId(0xd15c), .type = AlarmType::kNoSpace};

}  // namespace etcd::cluster
