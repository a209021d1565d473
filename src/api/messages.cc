#include "api/messages.h"

namespace etcd::api {

client::Member to_message(const cluster::Member& member) {
  return {member.id.value, member.name, member.peer_urls, member.client_urls, member.is_learner};
}

std::vector<client::Member> to_message(const std::vector<cluster::Member>& members) {
  std::vector<client::Member> messages;
  for (const cluster::Member& member : members) messages.push_back(to_message(member));
  return messages;
}

// A type that nobody knows, which a request may well ask for, goes by its number.
std::string name_of(cluster::AlarmType type) {
  switch (type) {
    case cluster::AlarmType::kNone: return "NONE";
    case cluster::AlarmType::kNoSpace: return "NOSPACE";
    case cluster::AlarmType::kCorrupt: return "CORRUPT";
  }
  return std::to_string(static_cast<std::int32_t>(type));
}

std::string describe(const cluster::Alarm& alarm) {
  std::string out;
  if (alarm.member != MemberId()) out += "memberID:" + std::to_string(alarm.member.value);
  if (alarm.type != cluster::AlarmType::kNone) out.append(out.empty() ? "" : " ").append("alarm:").append(name_of(alarm.type));
  return out;
}

}  // namespace etcd::api
