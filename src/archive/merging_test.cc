#include "archive/merging.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/log_format.h"
#include "archive/retention.h"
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

// Nothing but the archive carries the knowledge, so it lasts through restarts and leader changes.
TEST_F(Merging, ReadsNoFinishedFileAgain) {
  const MergeOptions options{.min_files = 2, .max_log_bytes = 70};
  add_files(1, 22);
  ASSERT_TRUE(merge_logs(store_, listed(), options, joined_));
  ASSERT_EQ(joined_.size(), 4u);
  // Releases up to 1.3.0 leave the same files without marks.
  for (const Chain chain = listed(); const FinishedMark& mark : chain.finished_marks)
    ASSERT_TRUE(store_.remove(mark.name));
  ASSERT_TRUE(merge_logs(store_, listed(), options, joined_));
  for (std::uint64_t end = 22; end < 40; end += 5) {
    for (const JoinedFile& file : std::exchange(joined_, {})) {
      EXPECT_TRUE(decompress(store_.get(file.name).value(), options.max_log_bytes));
      ASSERT_TRUE(store_.put(file.name, "a reader of this file fails"));
    }
    add_files(end, end + 5);
    ASSERT_TRUE(merge_logs(store_, listed(), options, joined_));
    EXPECT_EQ(joined_.size(), 1u);
  }
}

TEST_F(Merging, RemovesTheMarksWithTheirFiles) {
  add_files(1, 22);
  ASSERT_TRUE(merge_logs(store_, listed(), {.max_log_bytes = 70}, joined_));
  const std::vector<Chain> catalog = {listed()};
  ASSERT_FALSE(catalog[0].finished_marks.empty());
  EXPECT_EQ(objects_only_of(catalog, merge_chains(catalog, catalog[0]), {}).size(),
            store_.list("").value().size());
}

}  // namespace
}  // namespace etcd::archive
