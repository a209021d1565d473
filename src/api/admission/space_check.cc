#include "api/admission/space_check.h"

#include "apply/request.h"
#include "apply/space_quota.h"

namespace etcd::api {

bool fits_quota(Lane& lane, std::int64_t cost) {
  const node::DbStatus& db = lane.db_status();
  // The state machine would refuse it, too, but only after the WAL has taken space for it.
  if (db.has_full_disks && cost > 0) return false;
  const apply::SpaceQuota quota{.bytes = db.quota, .is_manual = db.manual_space_alarm};
  return !quota.is_exceeded({.total = db.size, .in_use = db.in_use}, cost);
}

rpc::Task<Result<base::Rope>> refuse_for_quota(Lane& lane, std::int64_t deadline_ns) {
  const apply::AlarmRequest alarm{apply::AlarmAction::kActivate, lane.status().member_id,
                                  node::AlarmType::kNoSpace};
  if (!lane.db_status().has_full_disks)
    (void)co_await lane.propose(node::RequestKind::kAlarm, apply::encode_alarm(alarm), deadline_ns);
  co_return fail(Errc::kNoSpaceQuota);
}

}  // namespace etcd::api
