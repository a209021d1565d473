#include "policy/archive/sharing.h"

#include <gtest/gtest.h>

#include "archive/catalog.h"
#include "archive/testing/memory_store.h"

namespace etcd::policy {
namespace {

class ArchiveSharingTest : public ::testing::Test {
 protected:
  // Returns the value of the metric, or an empty text if it is missing.
  std::string look(const std::string& folder, int second) {
    sharing_.look_for(folder, std::chrono::seconds(second));
    const std::string text = metrics_.text();
    return text.empty() ? "" : text.substr(text.size() - 2, 1);
  }

  const std::string folder_ = archive::cluster_folder(ClusterId(7)) + "chain/base/";
  archive::testing::MemoryStore store_;
  base::Metrics metrics_;
  ArchiveSharing sharing_{store_, ClusterId(7), metrics_, base::null_logger()};
};

TEST_F(ArchiveSharingTest, ReportsTheSecondMissAndTheFirstSight) {
  EXPECT_EQ(look(folder_, 0), "");
  EXPECT_EQ(look(folder_, 1), "");
  EXPECT_EQ(look(folder_, 2), "0");
  ASSERT_TRUE(store_.put(folder_ + "base.json", "{}"));
  EXPECT_EQ(look(folder_, 10), "1");
  EXPECT_EQ(look(folder_ + "newer/", 11), "1");
  EXPECT_EQ(look(folder_ + "newer/", 13), "0");
}

TEST_F(ArchiveSharingTest, ReadsNothingOutsideOfItsClustersFolder) {
  for (const std::string& folder : {std::string("other/"), folder_ + "../../../"}) {
    ASSERT_TRUE(store_.put(folder + "base.json", "{}"));
    EXPECT_EQ(look(folder, 0), "") << folder;
  }
}

}  // namespace
}  // namespace etcd::policy
