#include "node/integrity.h"

#include <gtest/gtest.h>

#include "mvcc/changes.h"
#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

TEST(Integrity, KeepsTheFirstFaultOfTheWorstKind) {
  Integrity integrity;
  integrity.report({Fault::Kind::kDamagedDb, Finder::kRange, "first"});
  EXPECT_EQ(integrity.condition(), Condition::kDamaged);
  EXPECT_FALSE(integrity.is_fenced());
  integrity.report({Fault::Kind::kDifferentState, Finder::kDigest, "second"});
  integrity.report({Fault::Kind::kDifferentState, Finder::kDigest, "third"});
  integrity.report({Fault::Kind::kDamagedDb, Finder::kScrub, "fourth"});
  EXPECT_EQ(integrity.fault()->detail, "second");
  integrity.set_leaving(Leaving::kForRepair, true);
  integrity.set_leaving(Leaving::kToContinueAlone, false);
  EXPECT_EQ(integrity.condition(), Condition::kLeaving);
  EXPECT_TRUE(integrity.is_fenced());
}

// So few records lie inside the root page, which has rotted since the view was made.
TEST(Integrity, NoticesDamageInASmallBucket) {
  base::CrashFs disk;
  const auto single = testing::SingleNode::open(disk, {}).value();
  ASSERT_TRUE(single->wait_ready() && single->put_now("key", "sound value"));
  single->pass(1'000'000'000);
  const std::string db = "/one.etcd/member/snap/db";
  const std::string bytes = disk.contents(db);
  for (auto at = bytes.find("sound value"); at != std::string::npos;
       at = bytes.find("sound value", at + 1))
    disk.corrupt(db, at, "r");
  const mvcc::ReadViewRef view = single->node().view();
  auto changes = mvcc::changes(*view, Revision(0), view->revision());
  EXPECT_FALSE(changes.next());
  EXPECT_FALSE(changes.status());
}

}  // namespace
}  // namespace etcd::node
