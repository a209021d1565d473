#include "proxy/forwarded.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace etcd::proxy {

namespace {

enum class Handling : std::uint8_t {
  kRetried,      // A second execution does no harm, so the call moves to another member if need be.
  kOnce,         // The call is retried only if no member can have executed it.
  kClearsCache,  // The call is made once, and may change the response to any read.
  kStream,       // The call has a stream of responses, and is retried until the first one.
  kDownload,     // The stream is large and ends, so a connection may only run some at a time.
};

struct ForwardedMethod {
  std::string_view path;
  Handling handling;
};

constexpr ForwardedMethod kForwarded[] = {
    {"/etcdserverpb.KV/RangeStream", Handling::kDownload},
    {"/etcdserverpb.KV/Compact", Handling::kClearsCache},
    {"/etcdserverpb.Lease/LeaseGrant", Handling::kOnce},
    {"/etcdserverpb.Lease/LeaseRevoke", Handling::kClearsCache},
    {"/etcdserverpb.Lease/LeaseTimeToLive", Handling::kRetried},
    {"/etcdserverpb.Lease/LeaseLeases", Handling::kRetried},
    {"/etcdserverpb.Cluster/MemberAdd", Handling::kOnce},
    {"/etcdserverpb.Cluster/MemberRemove", Handling::kOnce},
    {"/etcdserverpb.Cluster/MemberUpdate", Handling::kOnce},
    {"/etcdserverpb.Cluster/MemberPromote", Handling::kOnce},
    {"/etcdserverpb.Maintenance/Alarm", Handling::kRetried},
    {"/etcdserverpb.Maintenance/Status", Handling::kRetried},
    {"/etcdserverpb.Maintenance/Defragment", Handling::kOnce},
    {"/etcdserverpb.Maintenance/Hash", Handling::kRetried},
    {"/etcdserverpb.Maintenance/HashKV", Handling::kRetried},
    {"/etcdserverpb.Maintenance/Snapshot", Handling::kDownload},
    {"/etcdserverpb.Maintenance/MoveLeader", Handling::kOnce},
    {"/etcdserverpb.Maintenance/Downgrade", Handling::kOnce},
    {"/etcdserverpb.Auth/AuthEnable", Handling::kClearsCache},
    {"/etcdserverpb.Auth/AuthDisable", Handling::kOnce},
    {"/etcdserverpb.Auth/AuthStatus", Handling::kRetried},
    {"/etcdserverpb.Auth/Authenticate", Handling::kRetried},
    {"/etcdserverpb.Auth/UserAdd", Handling::kOnce},
    {"/etcdserverpb.Auth/UserGet", Handling::kRetried},
    {"/etcdserverpb.Auth/UserList", Handling::kRetried},
    {"/etcdserverpb.Auth/UserDelete", Handling::kOnce},
    {"/etcdserverpb.Auth/UserChangePassword", Handling::kOnce},
    {"/etcdserverpb.Auth/UserGrantRole", Handling::kOnce},
    {"/etcdserverpb.Auth/UserRevokeRole", Handling::kOnce},
    {"/etcdserverpb.Auth/RoleAdd", Handling::kOnce},
    {"/etcdserverpb.Auth/RoleGet", Handling::kRetried},
    {"/etcdserverpb.Auth/RoleList", Handling::kRetried},
    {"/etcdserverpb.Auth/RoleDelete", Handling::kOnce},
    {"/etcdserverpb.Auth/RoleGrantPermission", Handling::kOnce},
    {"/etcdserverpb.Auth/RoleRevokePermission", Handling::kOnce},
    {"/v3lockpb.Lock/Lock", Handling::kClearsCache},
    {"/v3lockpb.Lock/Unlock", Handling::kClearsCache},
    {"/v3electionpb.Election/Campaign", Handling::kClearsCache},
    {"/v3electionpb.Election/Proclaim", Handling::kClearsCache},
    {"/v3electionpb.Election/Leader", Handling::kRetried},
    {"/v3electionpb.Election/Resign", Handling::kClearsCache},
    {"/v3electionpb.Election/Observe", Handling::kStream},
    {"/grpc.health.v1.Health/Check", Handling::kRetried},
    {"/grpc.health.v1.Health/List", Handling::kRetried},
    {"/grpc.health.v1.Health/Watch", Handling::kStream},
};

}  // namespace

void register_forwarded(Upstream& upstream, KvService& kv, rpc::ServiceTable& services) {
  for (const auto& [path, handling] : kForwarded) {
    const std::size_t slash = path.rfind('/');
    const std::string service(path.substr(1, slash - 1));
    const std::string name(path.substr(slash + 1));
    const bool is_stream = handling == Handling::kStream || handling == Handling::kDownload;
    const client::Method method{path, handling == Handling::kRetried || is_stream};
    if (is_stream) {
      services.add(
          service, name,
          [&upstream, method](rpc::StreamCall call, const base::SharedBytes& request) {
            upstream.forward(method, std::move(call), request);
          },
          handling == Handling::kDownload ? rpc::AnswerSize::kStream : rpc::AnswerSize::kAny);
    } else if (handling == Handling::kClearsCache) {
      services.add(service, name, [&kv, method](rpc::UnaryCall call) {
        kv.forward_and_clear_cache(method, std::move(call));
      });
    } else {
      services.add(service, name, [&upstream, method](rpc::UnaryCall call) {
        upstream.forward(method, std::move(call));
      });
    }
  }
}

}  // namespace etcd::proxy
