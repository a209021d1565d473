#include "bolt/page_loader.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstring>
#include <map>
#include <string>

#include "base/rng.h"
#include "base/testing/crash_fs.h"
#include "bolt/db.h"
#include "bolt/search.h"
#include "bolt/version.h"

namespace etcd::bolt {
namespace {

// Reads from a copy of a db in anonymous memory. A page that is dropped there counts as not in
// memory, and reads as zeros.
class PageLoaderTest : public testing::Test {
 protected:
  void fill(std::size_t keys, std::size_t max_value_bytes) {
    db_ = std::move(Db::open(disk_, "/db", {.map_bytes = 64 << 20}).value());
    WriteTx tx = db_->begin_write().value();
    Bucket& bucket = *tx.create_bucket_if_missing("key").value();
    for (std::size_t i = 0; i < keys; ++i) {
      const std::string key = std::to_string(1'000'000 + i);
      values_[key] = std::string(1 + rng_.below(max_value_bytes), 'v');
      ASSERT_TRUE(bucket.put(key, values_[key]));
    }
    ASSERT_TRUE(tx.commit());
    const ReadTx& read = tx_.emplace(db_->begin_read());
    root_ = read.bucket("key").value()->unchecked().root();
    file_ = read.mapped_bytes();
    copy_ = static_cast<char*>(
        ::mmap(nullptr, file_.size(), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    (void)::madvise(copy_, file_.size(), MADV_NOHUGEPAGE);
    pages_.emplace(copy_, read.version().pages().page_size(), read.version().pages().high_water());
    restore();
  }
  void TearDown() override { ::munmap(copy_, file_.size()); }

  void restore() { std::memcpy(copy_, file_.data(), file_.size()); }
  void drop_one_page_in(std::uint64_t count) {
    const auto page_size = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
    for (std::size_t at = 0; at < file_.size(); at += page_size) {
      if (rng_.one_in(count)) (void)::madvise(copy_ + at, page_size, MADV_DONTNEED);
    }
  }
  void expect_only_whole_values(std::uint64_t one_in) {
    std::size_t whole = 0;
    for (int round = 0; round < 20; ++round) {
      restore();
      drop_one_page_in(one_in);
      PageLoader loader(*pages_, root_);
      for (const auto& [key, value] : values_) {
        if (!loader.request(key)) continue;
        ++whole;
        const auto found = find_element(*pages_, root_, key);
        ASSERT_TRUE(found && *found && (*found)->value == value) << key;
      }
    }
    EXPECT_GT(whole, 2 * values_.size());
    EXPECT_LT(whole, 19 * values_.size());
  }

  base::Rng rng_{1};
  base::CrashFs disk_;
  std::unique_ptr<Db> db_;
  std::optional<ReadTx> tx_;
  std::map<std::string, std::string> values_;
  TreeRoot root_;
  std::string_view file_;
  char* copy_ = nullptr;
  std::optional<Pages> pages_;
};

TEST_F(PageLoaderTest, FindsEachMissingPageOnTheWayToSmallValues) {
  fill(5000, 300);
  expect_only_whole_values(6);
}

TEST_F(PageLoaderTest, FindsEachMissingOverflowPage) {
  fill(400, 9000);
  expect_only_whole_values(10);
}

TEST_F(PageLoaderTest, FindsEachMissingPageOfKeysAndValueInLargeLeaves) {
  fill(40, 200'000);
  expect_only_whole_values(50);
}

TEST_F(PageLoaderTest, NamesTheLeavesInOrder) {
  fill(5000, 1000);
  PageLoader loader(*pages_, root_, PageLoader::Part::kLeaf);
  std::uint64_t leaves = 0;
  for (std::string_view key = "0"; !key.empty() && leaves <= values_.size(); ++leaves) {
    ASSERT_TRUE(loader.is_in_memory(key));
    ASSERT_TRUE(loader.next_leaf_key().empty() || loader.next_leaf_key() > key);
    key = loader.next_leaf_key();
  }
  std::uint64_t in_file = 0;
  for (PageId id(2); id < pages_->high_water(); id = PageId(id.value + 1)) {
    const auto page = pages_->find(id);
    in_file += page && page->is_leaf() && page->count() > 0 && page->key(0) != "key" ? 1 : 0;
  }
  EXPECT_EQ(leaves, in_file);
}

}  // namespace
}  // namespace etcd::bolt
