#include "bolt/page_sums.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <map>
#include <set>

#include "base/testing/crash_fs.h"
#include "bolt/check.h"
#include "bolt/compacted_copy.h"
#include "bolt/page_scrub.h"
#include "bolt/snapshot_reader.h"
#include "bolt/testing/foreign_writer.h"
#include "bolt/version.h"

namespace etcd::bolt {
namespace {

class PageSums : public testing::Test {
 protected:
  using Records = std::map<std::string, std::string>;

  void open(std::uint32_t page_size = 1024) {
    db_.reset();
    db_ = Db::open(disk_, "/db",
                   {.page_size = page_size, .map_bytes = 64 << 20, .on_mismatch = on_mismatch_})
              .value();
  }
  void open_file(const std::string& bytes) {
    db_.reset();
    ASSERT_TRUE(disk_.open("/db", base::OpenMode::kCreateTruncate).value()->pwrite(0, bytes));
    disk_.sync_all();
    open();
  }
  // The keys have 17 bytes, as etcd's have.
  static std::string key(int number) { return std::to_string(10'000'000'000'000'000 + number); }
  void put(int from, int to, const std::string& value) {
    WriteTx tx = db_->begin_write().value();
    Bucket* bucket = tx.create_bucket_if_missing("key").value();
    bucket->set_fill(0.9);
    for (int i = from; i < to; ++i) ASSERT_TRUE(bucket->put(key(i), value));
    ASSERT_TRUE(tx.commit());
  }
  // It has branches, overflow pages, an inline bucket and a bucket in a bucket.
  void make_small_db() {
    open();
    put(0, 24, std::string(100, 'a'));
    put(24, 25, std::string(1500, 'b'));
    WriteTx tx = db_->begin_write().value();
    ASSERT_TRUE(tx.create_bucket_if_missing("lease").value()->put("id", "ttl"));
    Bucket* outer = tx.create_bucket_if_missing("outer").value();
    ASSERT_TRUE(outer->create_bucket_if_missing("inner").value()->put("k", std::string(400, 'c')));
    ASSERT_TRUE(tx.commit());
  }
  static Status scan(const BucketView& bucket, Records& records) {
    Cursor cursor = bucket.cursor();
    for (cursor.first(); cursor.valid(); cursor.next()) {
      if (!cursor.is_bucket()) {
        records.emplace(cursor.key(), cursor.value());
        continue;
      }
      TRY_ASSIGN(const auto inner, bucket.bucket(cursor.key()));
      TRY(scan(inner.value(), records));
    }
    return cursor.status();
  }
  Result<Records> scan() const {
    Records records;
    TRY(scan(db_->begin_read().root(), records));
    return records;
  }
  // Returns how many bytes have gone out before the error, or nothing without an error.
  std::optional<std::uint64_t> stream_fails_at() const {
    SnapshotReader reader(db_->begin_read());
    while (reader.position() < reader.total_bytes()) {
      if (reader.next(700)) continue;
      EXPECT_FALSE(reader.next(700));
      return reader.position();
    }
    return std::nullopt;
  }
  PageScrub::Slice scrub(std::uint64_t slice_bytes = 64 << 10) {
    PageScrub::Slice all;
    for (PageScrub pass(db_->begin_read(), rng_); !pass.is_finished();) {
      const auto slice = pass.step(*db_, [&](std::uint64_t bytes) { return bytes >= slice_bytes; });
      all.bytes += slice.bytes;
      all.damage.insert(all.damage.end(), slice.damage.begin(), slice.damage.end());
    }
    return all;
  }
  void flip(std::uint64_t offset, std::uint64_t bit = 0) {
    char byte = 0;
    ASSERT_TRUE(db_->read_uncached(offset, &byte, 1));
    byte = static_cast<char>(byte ^ (1 << bit));
    disk_.corrupt("/db", offset, {&byte, 1});
  }
  std::string file() const { return disk_.contents("/db"); }
  void fill_in_sums(std::uint64_t pages) {
    SinkPlace place;
    do {
      WriteTx tx = db_->begin_write().value();
      ASSERT_TRUE(tx.add_sums(pages, place));
      ASSERT_TRUE(tx.commit());
    } while (!place.bucket.empty());
  }

  base::CrashFs disk_;
  base::Rng rng_{44};
  OnMismatch on_mismatch_;
  std::unique_ptr<Db> db_;
};

TEST_F(PageSums, NoticesEveryFlippedBitInAScanAndInASnapshot) {
  make_small_db();
  const Records sound = scan().value();
  for (const UsedPage& page : used_pages(file())) {
    for (std::uint64_t bit = 0; bit < page.size * 8; ++bit) {
      flip(page.offset + bit / 8, bit % 8);
      ASSERT_FALSE(scan()) << page.offset << " " << bit;
      // The sums of a bucket in a bucket show only when its parent goes out.
      ASSERT_TRUE(stream_fails_at()) << page.offset << " " << bit;
      flip(page.offset + bit / 8, bit % 8);
    }
  }
  EXPECT_EQ(scan().value(), sound);
  EXPECT_FALSE(stream_fails_at());
}

TEST_F(PageSums, SendsNoByteOfADamagedPage) {
  open();
  put(0, 500, std::string(100, 'a'));
  for (const UsedPage& page : used_pages(file())) {
    flip(page.offset + page.size - 1);
    EXPECT_LE(stream_fails_at().value(), page.offset);
    flip(page.offset + page.size - 1);
  }
}

TEST_F(PageSums, NoticesEveryLostWrite) {
  make_small_db();
  int lost = 0;
  for (char value = 'd'; value < 'l'; ++value) {
    const std::string before = file();
    put(0, 24, std::string(100, value));
    const std::string after = file();
    for (const UsedPage& page : used_pages(after)) {
      if (page.offset + page.size > before.size()) continue;
      const std::string old = before.substr(page.offset, page.size);
      if (old == after.substr(page.offset, page.size)) continue;
      disk_.corrupt("/db", page.offset, old);
      EXPECT_FALSE(scan());
      EXPECT_TRUE(stream_fails_at());
      EXPECT_FALSE(check(db_->begin_read()).damaged.empty());
      disk_.corrupt("/db", page.offset, after.substr(page.offset, page.size));
      ++lost;
    }
  }
  EXPECT_GT(lost, 30);
}

TEST_F(PageSums, ChecksLookupsUnlessTheCallerHasItsOwnSums) {
  make_small_db();
  flip(file().find(std::string(1500, 'b')));
  const ReadTx tx = db_->begin_read();
  const BucketView keys = tx.bucket("key").value().value();
  EXPECT_EQ(keys.get(key(24)).error().code, Errc::kCorrupt);
  EXPECT_TRUE(keys.get(key(0)));
  EXPECT_EQ(keys.unchecked().get(key(24)).value()->size(), 1500U);
}

TEST_F(PageSums, GivesNoFreshSumToADamagedPage) {
  open();
  put(0, 500, std::string(100, 'a'));
  put(0, 500, std::string(100, 'b'));
  put(0, 1, "frees the first pages");
  const UsedPage last = used_pages(file()).back();
  flip(last.offset + last.size - 1);
  {
    WriteTx tx = db_->begin_write().value();
    EXPECT_EQ(tx.bucket("key").value()->put(key(499), "x").error().code, Errc::kCorrupt);
  }
  {
    WriteTx tx = db_->begin_write().value();
    SinkPlace place;
    ASSERT_GT(tx.sink(last.offset, 1000, place).value(), 0U);
    EXPECT_EQ(tx.commit().error().code, Errc::kCorrupt);
  }
  EXPECT_EQ(copy_compacted(disk_, "/copy", db_->begin_read()).error().code, Errc::kCorrupt);
  put(0, 1, "other pages can still be written");
  open();
  EXPECT_EQ(db_->load_freelist().error().code, Errc::kCorrupt);
}

TEST_F(PageSums, CopiesADamagedDbIfMismatchesAreTolerated) {
  make_small_db();
  flip(file().find(std::string(1500, 'b')));
  EXPECT_FALSE(db_->begin_read().on_mismatch({Errc::kCorrupt}));
  int mismatches = 0;
  on_mismatch_ = [&](const Error&) { ++mismatches; };
  open();
  ASSERT_TRUE(copy_compacted(disk_, "/copy", db_->begin_read()));
  EXPECT_EQ(mismatches, 1);
  EXPECT_TRUE(db_->begin_read().on_mismatch({Errc::kCorrupt}));
  const CheckReport report = check_file(disk_, "/copy").value();
  EXPECT_TRUE(report.clean());
  EXPECT_EQ(report.pages_unsummed, 0U);
}

TEST_F(PageSums, SendsADbWithAnySumDamagedIfMismatchesAreTolerated) {
  make_small_db();
  const std::string sound = file();
  const Meta meta = newest_meta_of(sound);
  const std::uint64_t gap = sound.find("SUM1", meta.root.value * meta.page_size);
  on_mismatch_ = [](const Error&) {};
  for (std::uint64_t bucket = 0; bucket < 3; ++bucket) {
    open_file(sound);
    flip(gap + sums_bytes(bucket));
    open();
    EXPECT_EQ(stream_fails_at(), std::nullopt) << bucket;
    // A write gives the root page a fresh sum, and carries over the sums of the other buckets.
    put(0, 1, "new");
    EXPECT_EQ(stream_fails_at(), std::nullopt) << bucket;
  }
}

TEST_F(PageSums, OpensTheRightVersionWhateverBitOfTheRootSumFlips) {
  make_small_db();
  const std::string sound = file();
  const Meta meta = newest_meta_of(sound);
  const Records records = scan().value();
  for (std::uint64_t bit = 0; bit < 64; ++bit) {
    open_file(sound);
    flip(meta_slot(meta.txid).value * meta.page_size + 80 + bit / 8, bit % 8);
    open();
    EXPECT_EQ(scan().value(), records);
    fill_in_sums(10);
    EXPECT_NE(newest_meta_of(file()).root_sum, kNoSum);
    EXPECT_EQ(db_->unsummed_bytes(), 0U);
  }
}

TEST_F(PageSums, RestoresALostMetaPage) {
  make_small_db();
  const Meta meta = newest_meta_of(file());
  EXPECT_FALSE(db_->restore_meta().value());
  disk_.corrupt_below_cache("/db", meta_slot(meta.txid).value * meta.page_size,
                            std::string(512, 0));
  EXPECT_TRUE(db_->restore_meta().value());
  EXPECT_FALSE(db_->restore_meta().value());
}

TEST_F(PageSums, AcceptsALeafThatSurgeryHasCleared) {
  open();
  put(0, 100, std::string(100, 'a'));
  const UsedPage leaf = used_pages(file())[2];
  const std::size_t count = load_page_header(&file()[leaf.offset]).count;
  ASSERT_EQ(count, 6U);
  disk_.corrupt("/db", leaf.offset + 10, std::string(6, 0));
  EXPECT_EQ(scan().value().size(), 100 - count);
}

TEST_F(PageSums, GivesAllSumsToAForeignDbAndWritesFewPages) {
  open(4096);
  put(0, 20'000, std::string(300, 'a'));
  std::string foreign = file();
  drop_sums(foreign);
  open_file(foreign);
  ASSERT_TRUE(db_->load_freelist());
  const std::uint64_t in_use = db_->in_use_bytes();
  EXPECT_EQ(db_->unsummed_bytes(), in_use - 2 * 4096);
  std::uint64_t written = 0;
  disk_.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    if (operation.call == base::FileCall::kWrite) written += operation.size;
    return std::nullopt;
  });
  put(7'000, 7'001, "a write counts too");
  EXPECT_EQ(db_->unsummed_bytes(), check(db_->begin_read()).pages_unsummed * 4096);
  fill_in_sums(256);
  disk_.set_fault_rule({});
  const CheckReport report = check(db_->begin_read());
  EXPECT_TRUE(report.clean());
  EXPECT_EQ(report.pages_unsummed, 0U);
  EXPECT_EQ(db_->unsummed_bytes(), 0U);
  EXPECT_TRUE(db_->verify_pages().value().empty());
  EXPECT_LE(written, in_use / 10);
  EXPECT_LE(db_->in_use_bytes(), in_use * 102 / 100);
  RecordProperty("written_per_mille", static_cast<int>(written * 1000 / in_use));
}

TEST_F(PageSums, GivesSumsToAFileOfGoExceptForABucketInABucket) {
  std::ifstream stream("testdata/etcd.db", std::ios::binary);
  open_file({std::istreambuf_iterator<char>(stream), std::istreambuf_iterator<char>()});
  const Records records = scan().value();
  ASSERT_TRUE(db_->load_freelist());
  EXPECT_EQ(db_->unsummed_bytes(), db_->in_use_bytes() - 2 * 1024);
  fill_in_sums(1);
  EXPECT_EQ(db_->unsummed_bytes(), 3 * 1024U);
  EXPECT_EQ(check(db_->begin_read()).pages_unsummed, 3U);
  EXPECT_EQ(scan().value(), records);
}

TEST_F(PageSums, ScrubFindsAllFaultsThatTheCacheHides) {
  open();
  put(0, 6'000, std::string(100, 'a'));
  for (int i = 0; i < 6'000; i += 97) put(i, i + 1, std::string(2'000, 'b'));
  const std::string sound = file();
  std::vector<UsedPage> pages = used_pages(sound);
  const PageScrub::Slice clean = scrub();
  EXPECT_TRUE(clean.damage.empty());
  EXPECT_GE(clean.bytes, db_->in_use_bytes() - 2 * 1024);
  EXPECT_LE(clean.bytes, db_->in_use_bytes() * 12 / 10);

  std::erase_if(pages, [&](const UsedPage& page) {
    const PageView view = *PageView::parse(std::string_view(sound).substr(page.offset, page.size));
    return view.has_sums();
  });
  std::set<std::string> expected;
  for (int i = 0; i < 100; ++i) {
    std::swap(pages[rng_.below(pages.size())], pages.back());
    const std::uint64_t at = pages.back().offset + rng_.below(pages.back().size);
    disk_.corrupt_below_cache("/db", at, std::string(1, static_cast<char>(sound[at] ^ 4)));
    expected.insert(corrupt_page(PageId(pages.back().offset / 1024)).detail);
    pages.pop_back();
  }
  EXPECT_TRUE(scan());
  std::set<std::string> found;
  for (const Error& error : scrub().damage) found.insert(error.detail);
  EXPECT_EQ(found, expected);
}

TEST_F(PageSums, ScrubFindsDamageInEachPageFromAnyStart) {
  make_small_db();
  put(100, 400, std::string(100, 'a'));
  const std::string sound = file();
  for (const UsedPage& page : used_pages(sound)) {
    const std::uint64_t at = page.offset + page.size - 1;
    disk_.corrupt_below_cache("/db", at, "!");
    EXPECT_FALSE(scrub(1).damage.empty()) << page.offset;
    disk_.corrupt_below_cache("/db", at, sound.substr(at, 1));
  }
}

TEST_F(PageSums, ScrubTakesAFailedReadForDamage) {
  make_small_db();
  const std::uint64_t bad = used_pages(file())[3].offset;
  disk_.set_fault_rule([bad](const base::FileOperation& read) -> std::optional<base::Fault> {
    if (bad < read.offset || bad >= read.offset + read.size) return std::nullopt;
    return base::Fault{};
  });
  const std::vector<Error> damage = scrub().damage;
  ASSERT_FALSE(damage.empty());
  EXPECT_EQ(damage[0].code, Errc::kCorrupt);
  EXPECT_TRUE(damage[0].detail.starts_with("db: page " + std::to_string(bad / 1024) + " cannot"));
}

TEST_F(PageSums, ScrubEndsThoughTheDbGrowsFaster) {
  open();
  int next = 300;
  put(0, next, std::string(100, 'a'));
  PageScrub pass(db_->begin_read(), rng_);
  for (int steps = 0; steps < 100 && !pass.is_finished(); ++steps, next += 300) {
    EXPECT_TRUE(pass.step(*db_, [](std::uint64_t) { return true; }).damage.empty());
    put(next, next + 300, std::string(100, 'a'));
  }
  EXPECT_TRUE(pass.is_finished());
}

}  // namespace
}  // namespace etcd::bolt
