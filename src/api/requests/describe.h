// What the record of a request says about each method. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "api/requests/record.h"
#include "apply/changed_member.h"
#include "base/bytes.h"

namespace etcd::api {

enum class MethodClass : std::uint8_t {
  kRead,
  kWrite,
  kWait,      // It writes, and takes as long as another client holds a lock.
  kDeletion,  // It may delete keys.
  kRemoval,   // It revokes a lease, compacts, or changes users or members.
};

// `request` matters only for an Alarm, which may be a mere question.
MethodClass class_of(std::string_view method, std::string_view request);

// Fills in the operations, the branch, the lease and the subject, by `record.method`. It reads only
// fields that are not secret. `response` is null if the request has failed.
void describe_request(std::string_view request, const base::Rope* response, RequestRecord& record);

// Adds the puts of the record's revision that its request does not show: those of a lock, of an
// election, and of nested transactions.
void describe_hidden_puts(const mvcc::ReadView& view, RequestRecord& record);

// Fills in the method and the subject.
void describe_member_change(const apply::ChangedMember& changed, RequestRecord& record);

}  // namespace etcd::api
