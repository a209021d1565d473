// The high-water mark goes down and the file is cut, under readers and snapshot streams.
#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "base/testing/crash_fs.h"
#include "bolt/meta.h"
#include "bolt/snapshot_reader.h"
#include "bolt/testing/model_bucket.h"

namespace etcd::bolt {
namespace {

constexpr std::uint32_t kPageSize = 1024;
constexpr std::uint64_t kStep = 16 * 1024;

Options small_steps() {
  Options options;
  options.page_size = kPageSize;
  options.map_bytes = 64 << 20;
  options.growth_bytes = kStep;
  return options;
}

std::unique_ptr<Db> open_small(base::FileSystem& disk, const std::string& path = "/db") {
  auto db = Db::open(disk, path, small_steps());
  EXPECT_TRUE(db) << db.error().detail;
  return std::move(*db);
}

void put_bytes(Db& db, const std::string& key, std::size_t bytes) {
  WriteTx tx = db.begin_write().value();
  const std::string value(bytes, 'v');
  ASSERT_TRUE(tx.create_bucket_if_missing("bucket").value()->put(key, value));
  ASSERT_TRUE(tx.commit());
}

void erase(Db& db, const std::string& key) {
  WriteTx tx = db.begin_write().value();
  ASSERT_TRUE(tx.bucket("bucket").value()->erase(key).value());
  ASSERT_TRUE(tx.commit());
}

TEST(Shrink, FreePagesAtTheEndLeaveTheFileWithinTwoCommits) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  put_bytes(*db, "small", 100);
  put_bytes(*db, "large", 1'000'000);
  erase(*db, "large");
  EXPECT_GT(db->size_bytes(), 1'000'000u);
  put_bytes(*db, "small", 101);
  EXPECT_LT(db->size_bytes(), kStep);
  EXPECT_GT(disk.file_size("/db").value(), 1'000'000u);
  put_bytes(*db, "small", 102);
  EXPECT_EQ(disk.file_size("/db").value(), kStep);
  expect_sound(*db);
}

std::int64_t page_tables_kib() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("VmPTE:")) return std::stoll(line.substr(6));
  }
  return 0;
}

TEST(Shrink, ACutFreesThePageTablesAndTheFileCanGrowAgain) {
  constexpr std::size_t kBytes = 48 << 20;
  const auto disk = base::posix_file_system();
  const std::string path = ::testing::TempDir() + "etcd_shrink_" + std::to_string(::getpid());
  const auto db = open_small(*disk, path);
  ASSERT_TRUE(disk->remove(path));
  const auto read_large = [&] {
    const ReadTx tx = db->begin_read();
    return std::ranges::count(*tx.bucket("bucket").value()->get("large").value(), 'v');
  };
  put_bytes(*db, "large", kBytes);
  const std::int64_t unread_kib = page_tables_kib();
  ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);  // huge pages would need no tables
  EXPECT_EQ(read_large(), kBytes);
  ::prctl(PR_SET_THP_DISABLE, 0, 0, 0, 0);
  const std::int64_t added_kib = page_tables_kib() - unread_kib;
  erase(*db, "large");
  for (const char* key : {"a", "b"}) {
    WriteTx tx = db->begin_write().value();
    ASSERT_TRUE(tx.bucket("bucket").value()->put(key, "v"));
    ASSERT_TRUE(tx.commit(nullptr, [] {}));
  }
  const std::int64_t uncut_kib = page_tables_kib();
  db->cut_file(kBytes);
  const std::int64_t freed_kib = uncut_kib - page_tables_kib();
  put_bytes(*db, "large", kBytes);
  EXPECT_EQ(read_large(), kBytes);
  if (added_kib < 64) GTEST_SKIP() << "this system has few page tables for a mapped file";
  EXPECT_GE(freed_kib, 48);
}

TEST(Shrink, ARollbackGivesTheDroppedPagesBack) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  put_bytes(*db, "large", 100'000);
  erase(*db, "large");
  const std::uint64_t in_use = db->in_use_bytes();
  {
    WriteTx tx = db->begin_write().value();
    ASSERT_TRUE(tx.bucket("bucket").value()->put("other", std::string(200'000, 'o')));
    tx.rollback();
  }
  expect_sound(*db);
  ASSERT_TRUE(db->begin_write().value().commit());  // without changes
  expect_sound(*db);
  EXPECT_GT(db->size_bytes(), 100'000u);
  EXPECT_EQ(db->in_use_bytes(), in_use);
}

TEST(Shrink, GoesOnWhenTheFileCannotBeCut) {
  for (const bool cuts_before_it_fails : {false, true}) {
    base::CrashFs disk;
    const auto db = open_small(disk);
    put_bytes(*db, "large", 1'000'000);
    erase(*db, "large");
    disk.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (call.call != base::FileCall::kTruncate) return std::nullopt;
      return base::Fault{};
    });
    for (int i = 0; i < 3; ++i) put_bytes(*db, "small", 100);
    disk.set_fault_rule(nullptr);
    EXPECT_GT(disk.file_size("/db").value(), 1'000'000u);
    if (cuts_before_it_fails) {
      ASSERT_TRUE(disk.open("/db", base::OpenMode::kReadWrite).value()->truncate(kStep));
    }
    put_bytes(*db, "large", 500'000);
    expect_sound(*db);
    EXPECT_EQ(db->begin_read().bucket("bucket").value()->get("large").value()->size(), 500'000u);
  }
}

// Of 3,000 values every third stays.
void fill_and_erase(Db& db) {
  for (int pass = 0; pass < 2; ++pass) {
    for (int from = 0; from < 3000; from += 300) {
      WriteTx tx = db.begin_write().value();
      Bucket* bucket = tx.create_bucket_if_missing("bucket").value();
      for (int key = from; key < from + 300; ++key) {
        const std::string name = "key" + std::to_string(key);
        const std::string value(static_cast<std::size_t>(key % 10 == 0 ? 5000 : 200), 'v');
        const bool stays = pass == 1 && key % 3 == 0;
        ASSERT_TRUE(stays || (pass == 0 ? bucket->put(name, value).has_value()
                                        : bucket->erase(name).has_value()));
      }
      ASSERT_TRUE(tx.commit());
    }
  }
}

TEST(Shrink, PagesMoveFromTheEndIntoFreePlaces) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  fill_and_erase(*db);
  EXPECT_GT(db->size_bytes(), 2 * db->in_use_bytes());
  SinkPlace place;
  std::uint64_t moved = 0;
  for (int i = 0; i < 100; ++i) {
    WriteTx tx = db->begin_write().value();
    const std::uint64_t found = tx.sink(db->in_use_bytes() * 11 / 10, 20, place).value();
    EXPECT_LE(found, 30u);  // the last one may be larger than a page
    ASSERT_TRUE(tx.commit());
    moved += found;
    expect_sound(*db);
  }
  EXPECT_LE(db->size_bytes(), db->in_use_bytes() * 12 / 10);
  EXPECT_LE(disk.file_size("/db").value(), db->size_bytes() + 2 * kStep);
  EXPECT_LT(moved * kPageSize, db->in_use_bytes());
  const BucketView bucket = *db->begin_read().bucket("bucket").value();
  for (int key = 0; key < 3000; key += 3) {
    const auto value = bucket.get("key" + std::to_string(key)).value();
    ASSERT_TRUE(value);
    EXPECT_EQ(value->size(), key % 10 == 0 ? 5000u : 200u);
  }
}

struct Moves {
  std::uint64_t cut_bytes;
  std::uint64_t pages;  // for each commit
  int commits;
};

void move_pages(Db& db, const Moves& moves) {
  SinkPlace place;
  for (int i = 0; i < moves.commits; ++i) {
    WriteTx tx = db.begin_write().value();
    ASSERT_TRUE(tx.sink(moves.cut_bytes, moves.pages, place));
    ASSERT_TRUE(tx.commit());
  }
}

TEST(Shrink, ALargeRecordMovesThatIsAloneInItsBucket) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  put_bytes(*db, "filler", 500'000);
  WriteTx tx = db->begin_write().value();
  const std::string value(100'000, 'v');
  ASSERT_TRUE(tx.create_bucket_if_missing("other").value()->put("large", value));
  ASSERT_TRUE(tx.commit());
  erase(*db, "filler");
  move_pages(*db, {.cut_bytes = 300'000, .pages = 1000, .commits = 3});
  EXPECT_LT(db->size_bytes(), 300'000u);
  EXPECT_EQ(db->begin_read().bucket("other").value()->get("large").value(), value);
  expect_sound(*db);
}

TEST(Shrink, ARecordMovesThatHasMorePagesThanACommitMayMove) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  for (int i = 0; i < 10; ++i) put_bytes(*db, "key" + std::to_string(i), 700);
  put_bytes(*db, "filler", 500'000);
  put_bytes(*db, "large", 100'000);
  erase(*db, "filler");
  ASSERT_GT(db->size_bytes(), 600'000u);
  move_pages(*db, {.cut_bytes = 300'000, .pages = 20, .commits = 10});
  EXPECT_LT(db->size_bytes(), 300'000u);
  expect_sound(*db);
}

TEST(Shrink, NoPageMovesWithoutAFreePlace) {
  base::CrashFs disk;
  const auto db = open_small(disk);
  for (int i = 0; i < 50; ++i) put_bytes(*db, "key" + std::to_string(i), 700);
  put_bytes(*db, "small", 1);
  const std::uint64_t size = db->size_bytes();
  SinkPlace place;
  for (int i = 0; i < 20; ++i) {
    WriteTx tx = db->begin_write().value();
    ASSERT_TRUE(tx.sink(size / 2, 100, place));
    ASSERT_TRUE(tx.commit());
    EXPECT_LE(db->size_bytes(), size + 4 * kPageSize);
    expect_sound(*db);
  }
}

// A db whose size goes up and down, with readers and snapshot streams that live across several
// cuts. On this disk a page behind the end of the file can't be touched.
class Tide {
 public:
  explicit Tide(std::uint64_t seed) : rng_(seed), db_(open_small(disk_)) {
    disk_.set_fault_rule([this](const base::FileOperation& call) -> std::optional<base::Fault> {
      cuts_ += call.call == base::FileCall::kTruncate ? 1 : 0;
      return std::nullopt;
    });
  }

  void step() {
    const ModelBucket before = model_;
    const std::uint64_t txid = db_->begin_read().txid();
    transaction();
    if (db_->begin_read().txid() > txid && rng_.one_in(3)) expect_older_version_opens(before);
    if (rng_.one_in(3)) {
      const ReadTx tx = db_->begin_read();
      views_.push_back({tx, SnapshotReader(tx), {}, model_});
    }
    for (std::size_t i = views_.size(); i-- > 0;) {
      if (read_on(views_[i])) views_.erase(views_.begin() + static_cast<std::ptrdiff_t>(i));
    }
    expect_sound(*db_);
  }
  int cuts() const { return cuts_; }

 private:
  struct View {
    ReadTx tx;
    SnapshotReader stream;
    std::string received;
    ModelBucket model;
  };

  void transaction() {
    WriteTx tx = db_->begin_write().value();
    ModelBucket changed = model_;
    if (rng_.one_in(4)) {
      for (const char* name : {"b0", "b1", "b2", "b3"}) {
        ASSERT_EQ(tx.delete_bucket(name).value(), changed.buckets.erase(name) > 0);
      }
    }
    const std::uint64_t most = rng_.one_in(4) ? 500 : 10;
    for (std::uint64_t n = rng_.below(most); n > 0; --n) change_at_random(rng_, tx, changed);
    if (rng_.one_in(2)) {
      ASSERT_TRUE(tx.sink(rng_.below(db_->size_bytes()), rng_.below(200), place_));
    }
    if (rng_.one_in(6)) return tx.rollback();
    ASSERT_TRUE(tx.commit());
    model_ = std::move(changed);
  }

  // As after damage to the newest meta page.
  void expect_older_version_opens(const ModelBucket& before) {
    const std::uint64_t slot = db_->begin_read().txid() % 2;
    const auto copy = disk_.after_crash(base::keep_all());
    copy->corrupt("/db", slot * kPageSize + 40, "rot");
    const auto db = open_small(*copy);
    expect_equal(db->begin_read().root(), before);
    expect_sound(*db);
  }

  // True when the snapshot has arrived and was what the reader saw.
  bool read_on(View& view) {
    expect_equal(view.tx.root(), view.model);
    const std::string_view piece = view.stream.next(1 + view.stream.total_bytes() / 6).value();
    view.received += piece;
    if (!piece.empty()) return false;
    base::CrashFs other;
    EXPECT_TRUE(other.open("/db", base::OpenMode::kCreate).value()->pwrite(0, view.received));
    const auto db = open_small(other);
    expect_equal(db->begin_read().root(), view.model);
    expect_sound(*db);
    return true;
  }

  base::Rng rng_;
  base::CrashFs disk_;
  std::unique_ptr<Db> db_;
  ModelBucket model_;
  std::vector<View> views_;
  SinkPlace place_;
  int cuts_ = 0;
};

TEST(Shrink, NoVersionLosesAPageThatItMayRead) {
  int cuts = 0;
  for (std::uint64_t seed = first_seed(); seed < first_seed() + 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Tide tide(seed);
    for (int i = 0; i < 80 && !testing::Test::HasFatalFailure(); ++i) tide.step();
    cuts += tide.cuts();
  }
  EXPECT_GT(cuts, 20);
}

}  // namespace
}  // namespace etcd::bolt
