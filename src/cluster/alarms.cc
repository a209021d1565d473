#include "cluster/alarms.h"

#include "base/proto_fields.h"
#include "bolt/schema.h"

namespace etcd::cluster {

// etcd's AlarmMember. The whole alarm is the record's key, and its value is empty.
void each_field(base::Is<Alarm> auto& m, auto&& visit) {
  visit(1, "memberID", m.member);
  visit(2, "alarm", m.type);
}

Status AlarmSet::load(std::string_view stored) {
  const auto alarm = base::from_proto<Alarm>(stored);
  if (!alarm) return fail(Errc::kCorrupt, "alarm bucket: a key is no alarm");
  alarms_.insert(*alarm);
  return {};
}

bool AlarmSet::activate(Alarm alarm, bolt::WriteBatch& changes) {
  if (alarm.type == AlarmType::kNone || !alarms_.insert(alarm).second) return false;
  changes.put(bolt::schema::kAlarm, base::to_proto(alarm), std::string());
  return true;
}

bool AlarmSet::deactivate(Alarm alarm, bolt::WriteBatch& changes) {
  if (alarms_.erase(alarm) == 0) return false;
  changes.erase(bolt::schema::kAlarm, base::to_proto(alarm));
  return true;
}

bool AlarmSet::any(AlarmType type) const {
  const auto first = alarms_.lower_bound(Alarm{.member = MemberId(0), .type = type});
  return first != alarms_.end() && first->type == type;
}

std::vector<Alarm> AlarmSet::list(AlarmType type) const {
  std::vector<Alarm> found;
  for (const Alarm& alarm : alarms_) {
    if (type == AlarmType::kNone || alarm.type == type) found.push_back(alarm);
  }
  return found;
}

}  // namespace etcd::cluster
