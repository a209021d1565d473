// Conversions to the messages of the API (client/messages.h), and the texts of alarms.
#pragma once

#include <string>
#include <vector>

#include "apply/response.h"
#include "client/fields.h"
#include "cluster/cluster.h"

namespace etcd::api {

inline client::ResponseHeader to_message(const apply::ResponseHeader& header) {
  return {header.cluster.value, header.member.value, header.revision.value, header.term.value};
}
client::Member to_message(const cluster::Member& member);
std::vector<client::Member> to_message(const std::vector<cluster::Member>& members);

// "memberID:5 alarm:NOSPACE": an alarm as Status lists it.
std::string describe(const cluster::Alarm& alarm);
std::string name_of(cluster::AlarmType type);

}  // namespace etcd::api
