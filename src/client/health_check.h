// HealthCheck: asks a member whether it can serve, with a gRPC health check that requires a leader.
//
// The check needs no login. It is a call and not an HTTP/2 ping, because etcd closes a connection
// that pings more often than --grpc-keepalive-min-time allows.
//
// Owner: the owner of the connection, on its loop's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "base/unique_function.h"
#include "rpc/grpc_connection.h"

namespace etcd::client {

inline constexpr std::string_view kNoLeader = "etcdserver: no leader";
inline constexpr std::string_view kNotForLearner = "etcdserver: rpc not supported for learner";
inline constexpr std::string_view kServerStopped = "etcdserver: server stopped";

// With this field a client tells the member that it repeats a call that is_sent_away().
inline constexpr std::pair<const char*, const char*> kRetriesUnsent = {"etcdpp-retries", "unsent"};

// Returns true if the call has had no effect, because the member cannot serve at present.
bool is_sent_away(const rpc::GrpcStatus& status);
// Returns true if a member gives this answer because of its own state, so that another member may
// do better: it has no leader, is a learner, is shutting down, or has sent the call away.
bool is_from_unready_member(const rpc::GrpcStatus& status);
// Returns true if the status stands for a broken connection, not for an answer.
bool is_connection_failure(const rpc::GrpcStatus& status);

class HealthCheck {
 public:
  // The connection must take calls. `on_end` may destroy the check.
  HealthCheck(rpc::GrpcConnection& connection, base::UniqueFunction<void(bool is_ready)> on_end);
  HealthCheck(const HealthCheck&) = delete;
  HealthCheck& operator=(const HealthCheck&) = delete;

  // Returns true if, since the last call, the member has sent any byte, or the link has delivered
  // output that is ahead of the check. `traffic` is that of the check's connection.
  bool has_progressed(const rpc::GrpcConnection::Traffic& traffic);

 private:
  void end(const rpc::GrpcStatus& status);

  base::UniqueFunction<void(bool)> on_end_;
  std::unique_ptr<rpc::GrpcCall> call_;
  rpc::GrpcConnection::Traffic seen_;  // Its `queued_bytes` are those ahead of the check.
  bool is_serving_ = true;             // A member may report NOT_SERVING while it defragments.
};

}  // namespace etcd::client
