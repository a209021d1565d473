#include "member/room_options.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace etcd::member {
namespace {

TEST(RoomOptions, AQuotaOfZeroIsTwoGibibytesAndOneBelowIsNone) {
  Config config;
  base::Metrics metrics;
  constexpr std::int64_t kGiB = std::int64_t{1} << 30;
  config.member.quota_backend_bytes = 0;
  EXPECT_EQ(node_options(config, metrics)->start.machine.quota_bytes, 2 * kGiB);
  config.member.quota_backend_bytes = 8 * kGiB;
  const auto large = node_options(config, metrics);
  EXPECT_EQ(large->start.machine.quota_bytes, 8 * kGiB);
  EXPECT_EQ(large->apply.quota_bytes, 8 * kGiB) << "the gate and the state machine go by one number";
  EXPECT_GT(large->start.db.map_bytes, static_cast<std::uint64_t>(8 * kGiB));
  EXPECT_LT(large->start.db.map_bytes, static_cast<std::uint64_t>(16 * kGiB))
      << "etcd starts with as much";
  config.member.quota_backend_bytes = -1;
  const auto unlimited = node_options(config, metrics);
  EXPECT_LT(unlimited->start.machine.quota_bytes, 0);
  EXPECT_GT(unlimited->start.db.map_bytes, large->start.db.map_bytes);
}

TEST(RoomOptions, PassesOnTheExtensions) {
  Config config;
  base::Metrics metrics;
  const auto usual = node_options(config, metrics);
  EXPECT_TRUE(usual->start.uses_index_files);
  EXPECT_GT(usual->index.least_db_bytes, 0u);
  EXPECT_TRUE(usual->space.moves_pages);
  EXPECT_FALSE(usual->start.machine.manual_space_alarm);
  EXPECT_TRUE(api_options(config).progress_on_read);
  config.extensions.index_file = config.extensions.move_pages = "never";
  config.extensions.space_alarm = "manual";
  config.extensions.progress_on_read = false;
  const auto as_etcd = node_options(config, metrics);
  EXPECT_FALSE(as_etcd->start.uses_index_files);
  EXPECT_FALSE(as_etcd->space.moves_pages);
  EXPECT_TRUE(as_etcd->start.machine.manual_space_alarm);
  EXPECT_FALSE(api_options(config).progress_on_read);
  config.extensions.index_file = "always";
  EXPECT_EQ(node_options(config, metrics)->index.least_db_bytes, 0u);
}

TEST(RoomOptions, WhatIsLeftOfAnInitialClusterHoldsNobodyUp) {
  Config config;
  base::Metrics metrics;
  config.cluster.initial_cluster = "nonsense";
  EXPECT_TRUE(node_options(config, metrics)) << "a member that has a log needs none";
}

TEST(RoomOptions, ZeroMeansTheDefaultAsInEtcd) {
  Config config;
  base::Metrics metrics;
  const auto by_default = node_options(config, metrics);
  config.member.snapshot_count = 0;
  config.member.snapshot_catchup_entries = 0;
  const auto zero = node_options(config, metrics);
  EXPECT_EQ(zero->apply.checkpoints.snapshot_count, 10'000U);
  EXPECT_EQ(zero->apply.checkpoints.catchup_entries, 5'000U);
  EXPECT_EQ(zero->apply.checkpoints.flush_revisions, by_default->apply.checkpoints.flush_revisions);
  EXPECT_EQ(zero->apply.checkpoints.flush_interval_ns, 100'000'000);
  config.member.snapshot_count = 7;
  config.member.backend_batch_limit = 8;
  config.member.backend_batch_interval = std::chrono::seconds(9);
  const auto given = node_options(config, metrics);
  EXPECT_EQ(given->apply.checkpoints.snapshot_count, 7U);
  EXPECT_EQ(given->apply.checkpoints.flush_revisions, 8);
  EXPECT_EQ(given->apply.checkpoints.flush_interval_ns, 9'000'000'000);
}

TEST(RoomOptions, ZeroStreamsMeansAnyNumberOfThem) {
  Config config;
  config.member.max_concurrent_streams = 0;
  EXPECT_EQ(rpc_options(config).max_concurrent_streams, rpc::kUnlimitedStreams);
}

TEST(RoomOptions, TheShortestLeaseOutlivesAnElection) {
  Config config;
  base::Metrics metrics;
  for (const auto& [election_ms, least_s] : {std::pair<unsigned, std::int64_t>{1000, 2}, {1400, 3}, {2000, 3}}) {
    config.member.election_ms = election_ms;
    EXPECT_EQ(node_options(config, metrics)->start.machine.lease.min_ttl_s, least_s) << election_ms;
  }
}

// Members that differ in it keep a lease for different times.
TEST(RoomOptions, TheShortestLeaseIsCountedInWholeHeartbeatsAsInEtcd) {
  Config config;
  base::Metrics metrics;
  config.member.heartbeat_ms = 1000;
  config.member.election_ms = 5000;
  EXPECT_EQ(node_options(config, metrics)->start.machine.lease.min_ttl_s, 7);
}

TEST(RoomOptions, MessagesMayBeLargerThanRequestsByWhatGrpcAdds) {
  Config config;
  config.member.max_request_bytes = 1000;
  EXPECT_EQ(rpc_options(config).max_receive_message_bytes, 1000u + 512 * 1024);
  EXPECT_EQ(api_options(config).max_request_bytes, 1000u);
}

TEST(RoomOptions, WithoutAnIntervalOrATimeoutNobodyIsPinged) {
  Config config;
  EXPECT_NE(rpc_options(config).keepalive_pings.after_ns, rpc::kNoDeadline);
  config.member.grpc_keepalive_timeout = {};
  EXPECT_EQ(rpc_options(config).keepalive_pings.after_ns, rpc::kNoDeadline);
}

}  // namespace
}  // namespace etcd::member
