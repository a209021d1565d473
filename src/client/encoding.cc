#include "client/encoding.h"

#include "base/proto_fields.h"
#include "client/fields.h"

namespace etcd::client {

template <typename Message>
std::string encode(const Message& message) {
  return base::to_proto(message);
}

template <typename Message>
bool decode(std::string_view bytes, Message& message) {
  using base::ProtoDecoder;
  return ProtoDecoder::merge(bytes, message, ProtoDecoder::Strings::kAnyBytes).has_value();
}

// Requests can be decoded and responses encoded, too: the servers in tests do so.
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
#define ETCD_MESSAGE(Message)                          \
  template std::string encode(const Message& message); \
  template bool decode(std::string_view bytes, Message& message)
// NOLINTEND(bugprone-macro-parentheses)
#define ETCD_METHOD(Name)      \
  ETCD_MESSAGE(Name##Request); \
  ETCD_MESSAGE(Name##Response)

ETCD_MESSAGE(ResponseHeader);
ETCD_METHOD(Range);
ETCD_METHOD(RangeStream);
ETCD_METHOD(Put);
ETCD_METHOD(DeleteRange);
ETCD_METHOD(Txn);
ETCD_METHOD(Compaction);
ETCD_METHOD(Watch);
ETCD_METHOD(LeaseGrant);
ETCD_METHOD(LeaseRevoke);
ETCD_METHOD(LeaseKeepAlive);
ETCD_METHOD(LeaseTimeToLive);
ETCD_METHOD(LeaseLeases);
ETCD_METHOD(MemberList);
ETCD_METHOD(MemberAdd);
ETCD_METHOD(MemberRemove);
ETCD_METHOD(MemberUpdate);
ETCD_METHOD(MemberPromote);
ETCD_METHOD(Alarm);
ETCD_METHOD(Status);
ETCD_METHOD(Defragment);
ETCD_METHOD(HashKV);
ETCD_METHOD(Snapshot);
ETCD_METHOD(MoveLeader);
ETCD_METHOD(Downgrade);
ETCD_METHOD(AuthEnable);
ETCD_METHOD(AuthDisable);
ETCD_METHOD(AuthStatus);
ETCD_METHOD(Authenticate);
ETCD_METHOD(AuthUserAdd);
ETCD_METHOD(AuthUserGet);
ETCD_METHOD(AuthUserList);
ETCD_METHOD(AuthUserDelete);
ETCD_METHOD(AuthUserChangePassword);
ETCD_METHOD(AuthUserGrantRole);
ETCD_METHOD(AuthUserRevokeRole);
ETCD_METHOD(AuthRoleAdd);
ETCD_METHOD(AuthRoleGet);
ETCD_METHOD(AuthRoleList);
ETCD_METHOD(AuthRoleDelete);
ETCD_METHOD(AuthRoleGrantPermission);
ETCD_METHOD(AuthRoleRevokePermission);

}  // namespace etcd::client
