#include "api/quota_gate.h"

#include <utility>

#include "apply/request.h"
#include "apply/space_quota.h"

namespace etcd::api {

bool QuotaGate::admit(rpc::UnaryCall& call, std::int64_t cost) const {
  Lane& lane = context_.lanes.here();
  if (fits_quota(lane, cost)) return true;
  const std::int64_t deadline_ns = call.info().deadline_ns;
  refuse_for_quota(lane, deadline_ns, [&replies = replies_, refused = std::move(call)](const Result<base::Rope>& refusal) mutable {
    replies.refuse(std::move(refused), refusal.error());
  });
  return false;
}

bool fits_quota(Lane& lane, std::int64_t cost) {
  const node::DbStatus& db = lane.db_status();
  // The state machine would refuse it, too, but only after the WAL has taken space for it.
  if (db.has_full_disks && cost > 0) return false;
  const apply::SpaceQuota quota{.bytes = db.quota, .is_manual = db.manual_space_alarm};
  return !quota.is_exceeded({.total = db.size, .in_use = db.in_use}, cost);
}

void refuse_for_quota(Lane& lane, std::int64_t deadline_ns, node::ProposeCallback refused) {
  if (lane.db_status().has_full_disks) return refused(fail(Errc::kNoSpaceQuota));
  const apply::AlarmRequest alarm{.action = apply::AlarmAction::kActivate,
                                  .member = lane.status().member_id,
                                  .alarm = node::AlarmType::kNoSpace};
  lane.propose({.kind = node::RequestKind::kAlarm,
                .request = base::SharedBytes(apply::encode_alarm(alarm)),
                .deadline_ns = deadline_ns,
                .done = [refused = std::move(refused)](const Result<base::Rope>&) mutable { refused(fail(Errc::kNoSpaceQuota)); }});
}

}  // namespace etcd::api
