#include "node/applying/compaction_hashes.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

mvcc::HashKv hash_at(std::int64_t revision) {
  mvcc::HashKv hash;
  hash.revision = Revision(revision);
  return hash;
}

TEST(CompactionHashes, ThatOfRevision0IsNoneSinceItMeansNowToWhoAsks) {
  CompactionHashes hashes;
  hashes.store(hash_at(0));
  hashes.store(hash_at(5));
  EXPECT_FALSE(hashes.find(Revision(0)));
  EXPECT_TRUE(hashes.find(Revision(5)));
  EXPECT_EQ(hashes.all().size(), 1U);
}

}  // namespace
}  // namespace etcd::node
