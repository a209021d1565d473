#include "policy/repair/log_replay.h"

#include <gtest/gtest.h>

#include <mutex>

#include "node/testing/released_folders.h"

namespace etcd::policy {
namespace {

TEST(ReleasedFolders, ReplaysALogToTheDigestInItsSnapshotRecord) {
  const auto disk = node::testing::disk_with("1670c53b");
  node::StartOptions start;
  start.db.map_bytes = 64 << 20;
  std::mutex wal_mutex;
  const auto replayed = replay_log(*disk, start, {"/one.etcd/member/wal", "", "/db", wal_mutex});
  ASSERT_TRUE(replayed) << describe(replayed.error());
  EXPECT_EQ(replayed->digest, replayed->recorded_digest);
}

}  // namespace
}  // namespace etcd::policy
