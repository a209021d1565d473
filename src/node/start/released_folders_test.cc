// Folders that earlier versions of this server have left: they must open for ever.
// docs/internals/formats.md says which versions of our own formats there are; each has a folder
// here, named after the commit that brought it. The zeros at the ends of the logs are cut off.
#include <gtest/gtest.h>

#include <string>

#include "base/testing/crash_fs.h"
#include "base/testing/flipped_bit.h"
#include "bolt/check.h"
#include "mvcc/newest_revision.h"
#include "node/testing/released_folders.h"
#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

using testing::disk_with;

void expect_data_of_sample(testing::SingleNode& member) {
  for (int i = 1; i <= 8; ++i) {
    const std::string number = std::to_string(i);
    EXPECT_EQ(member.get("key" + number), "value" + number);
  }
  EXPECT_EQ(member.get("key9"), std::nullopt);
  EXPECT_EQ(member.get("last"), "one");
}

// Markers in the log tell a torn end from damage.
TEST(ReleasedFolders, OpensALogWithMarkers) {
  const auto disk = disk_with("f35a8eb");
  const auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  ASSERT_TRUE((*member)->wait_ready());
  expect_data_of_sample(**member);
  EXPECT_TRUE((*member)->put_now("more", "2"));
}

// The process was killed when it had installed a snapshot of a Go leader, whose db was one entry
// ahead of it.
TEST(ReleasedFolders, OpensALogWhoseSnapshotRecordSaysThatTheDbIsAhead) {
  const auto disk = disk_with("bb5833f");
  const auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  expect_data_of_sample(**member);
}

TEST(ReleasedFolders, OpensALogWithADigestInItsSnapshotRecord) {
  const auto disk = disk_with("1670c53b");
  const auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  expect_data_of_sample(**member);
}

// The db has a branch page.
TEST(ReleasedFolders, ChecksPageSums) {
  const auto disk = disk_with("d5fb685");
  const std::string db = "/one.etcd/member/snap/db";
  const bolt::CheckReport report = bolt::check_file(*disk, db).value();
  EXPECT_TRUE(report.clean());
  EXPECT_EQ(report.pages_unsummed, 0U);
  auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  expect_data_of_sample(**member);
  member->reset();
  base::flip_bit_in(*disk, db, "value3");
  EXPECT_EQ(testing::SingleNode::open(*disk, {}).error().code, Errc::kCorrupt);
}

// That version has no record sums.
TEST(ReleasedFolders, ReadsTheWholeDbBesideAnIndexFileOfVersion1) {
  const auto disk = disk_with("e02d2dc");
  const std::string folder = "/one.etcd/member/snap";
  {
    const auto db = *bolt::Db::open(*disk, folder + "/db", {.map_bytes = 64 << 20});
    const FoundIndex found = find_index_file(*disk, folder, db->begin_read());
    ASSERT_FALSE(found.status);
    EXPECT_EQ(found.status.error().detail, "index file: version 1");
  }
  const auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  expect_data_of_sample(**member);
}

// The index file has all but the newest record.
TEST(ReleasedFolders, LoadsAnIndexFile) {
  const auto disk = disk_with("f835793");
  const std::string folder = "/one.etcd/member/snap";
  {
    const auto db = *bolt::Db::open(*disk, folder + "/db", {.map_bytes = 64 << 20});
    const FoundIndex found = find_index_file(*disk, folder, db->begin_read());
    ASSERT_TRUE(found.reader) << describe(found.status.error());
    EXPECT_LT(found.reader->revision(), *mvcc::newest_revision(db->begin_read()));
  }
  const auto member = testing::SingleNode::open(*disk, {});
  ASSERT_TRUE(member) << describe(member.error());
  EXPECT_TRUE((*member)->node().machine().store().saved_index());
  expect_data_of_sample(**member);
}

}  // namespace
}  // namespace etcd::node
