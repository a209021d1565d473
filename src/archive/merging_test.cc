#include "archive/merging.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/log_format.h"
#include "archive/zstd.h"
#include "base/testing/crash_fs.h"

namespace etcd::archive {
namespace {

class Merging : public ::testing::Test {
 protected:
  // Stores a file for each entry in (from, to].
  void add_files(std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t i = from; i < to; ++i) {
      const LogFile file{
          .from = LogIndex(i), .to = LogIndex(i + 1), .revision = Revision(1), .writer = 7};
      std::string log;
      append_delta(log, {.from = file.from, .to = file.to, .chain = chain_.id});
      ASSERT_TRUE(store_.put(log_name(chain_, file), compress(log)));
    }
  }
  Chain listed() { return read_catalog(store_.list("").value()).at(0); }

  base::CrashFs disk_;
  FolderStore store_{disk_, "/archive", [](const std::string&) { return 0; }};
  const Chain chain_{.cluster = ClusterId(1), .number = 1, .version = 2, .id = ChainId{7} << 32};
  std::vector<JoinedFile> joined_;
};

// A busy cluster fills a file of half a megabyte twice a second. As single files they would make an
// archive of a million objects in a week.
TEST_F(Merging, JoinsFewFilesIfTheyAreLarge) {
  add_files(1, 14);
  ASSERT_TRUE(merge_logs(store_, listed(), {.max_bytes = 5 * listed().logs.at(0).size}, joined_));
  ASSERT_EQ(joined_.size(), 2u) << "the first file stays, and the last ones wait for more";
  for (const JoinedFile& file : joined_) {
    EXPECT_EQ(file.parts.size(), 5u);
    for (const std::string& part : file.parts) ASSERT_TRUE(store_.remove(part));
  }
  const Chain after = listed();
  EXPECT_EQ(after.logs.size(), 5u);
  EXPECT_EQ(logs_from(after, LogIndex(1)).back()->to, LogIndex(14));
}

TEST_F(Merging, ContinuesAfterAGapAndStopsWhereAnotherBranchBegins) {
  add_files(1, 5);
  add_files(6, 30);
  ASSERT_TRUE(merge_logs(store_, listed(), {.limit = LogIndex(20)}, joined_));
  ASSERT_EQ(joined_.size(), 2u);
  EXPECT_EQ(joined_[0].parts.size(), 3u);
  EXPECT_EQ(joined_[1].parts.size(), 14u);
}

}  // namespace
}  // namespace etcd::archive
