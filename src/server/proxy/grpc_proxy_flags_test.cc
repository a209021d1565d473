#include "server/proxy/grpc_proxy_flags.h"

#include <gtest/gtest.h>

#include "rpc/call.h"

namespace etcd::server {
namespace {

TEST(GrpcProxyFlags, ZeroStandsForTheDefaultOfALimit) {
  GrpcProxyFlags flags;
  flags.max_streams = 0;
  flags.max_request_bytes = 0;
  flags.max_answer_bytes = 0;
  flags.ping_timeout = {};
  EXPECT_EQ(server_options(flags).max_concurrent_streams, rpc::kUnlimitedStreams);
  const client::Options to_etcd = client_options(flags, {"a:1"});
  const client::Options defaults;
  EXPECT_EQ(to_etcd.max_request_bytes, 64U * 1024 * 1024);
  EXPECT_EQ(to_etcd.max_answer_bytes, defaults.max_answer_bytes);
  EXPECT_EQ(to_etcd.keepalive_timeout, defaults.keepalive_timeout);
}

TEST(GrpcProxyFlags, LimitsAreTakenAsGiven) {
  GrpcProxyFlags flags;
  flags.max_streams = 7;
  flags.max_request_bytes = 8;
  flags.max_answer_bytes = 9;
  EXPECT_EQ(server_options(flags).max_concurrent_streams, 7U);
  EXPECT_EQ(client_options(flags, {}).max_request_bytes, 8U);
  EXPECT_EQ(client_options(flags, {}).max_answer_bytes, 9U);
}

TEST(GrpcProxyFlags, AcceptsAnyRequestThatItMaySend) {
  GrpcProxyFlags flags;
  for (const std::int64_t limit : {0, 1000, 10'000'000, 500'000'000}) {
    flags.max_request_bytes = limit;
    const std::size_t sent = client_options(flags, {}).max_request_bytes;
    const rpc::Options serving = server_options(flags);
    EXPECT_GE(serving.max_receive_message_bytes, sent);
  }
}

// With no time for the answer, the first ping would end the connection.
TEST(GrpcProxyFlags, WithoutATimeoutNoClientIsPinged) {
  GrpcProxyFlags flags;
  EXPECT_EQ(server_options(flags).keepalive_pings.after_ns, 2 * rpc::kHour);
  flags.client_ping_timeout = {};
  EXPECT_EQ(server_options(flags).keepalive_pings.after_ns, rpc::kNoDeadline);
}

}  // namespace
}  // namespace etcd::server
