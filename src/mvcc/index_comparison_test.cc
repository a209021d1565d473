#include "mvcc/index_comparison.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/rng.h"
#include "mvcc/testing/damaged_records.h"
#include "mvcc/testing/store_rig.h"

namespace etcd::mvcc::testing {
namespace {

// A stopped store whose db has branch pages and names an index file with all of its revisions.
struct IndexComparisonTest : ::testing::Test {
  IndexComparisonTest() {
    for (int i = 0; i < 400; ++i) rig.put("key" + std::to_string(i % 300), std::string(100, 'v'));
    rig.erase("key7");
    WriteTxn twice = rig.store().begin();
    twice.put("key8", "first", LeaseId());
    twice.put("key8", "second", LeaseId());
    twice.commit();
    EXPECT_TRUE(rig.store().compact(Revision(350)));
    rig.finish_compaction();
    EXPECT_TRUE(rig.save_index());
    rig.put("later", "than the file");
    rig.flush();
    rig.close();
  }

  // What a start makes of the db.
  struct Start {
    Status opened;
    Status file;                     // Why open() has ignored the index file.
    Status compared;                 // In the background.
    std::vector<std::string> index;  // As text.
    std::size_t unreadable_keys = 0;
  };
  Start start(const StoreOptions& options, bool uses_file = true) {
    Start found;
    const auto open = [&]() -> Status {
      TRY_ASSIGN(const auto db, bolt::Db::open(rig.disk(), "/db", small_db()));
      TRY_ASSIGN(const auto file, rig.disk().open(StoreRig::index_path(1), base::OpenMode::kRead));
      TRY_ASSIGN(IndexFileReader reader, IndexFileReader::open(*file, 1));
      ViewPublisher views;
      TRY_ASSIGN(const auto store,
                 Store::open(views, db->begin_read(), options, uses_file ? &reader : nullptr));
      look_at(*store, found);
      return {};
    };
    found.opened = open();
    return found;
  }
  static void look_at(const Store& store, Start& found) {
    found.file = store.saved_index();
    found.index = lines_of(store.index().view(), store.compact_revision());
    for (IndexCursor key = store.index().view().seek({}); key.valid(); key.next()) {
      if (!store.state().find(key.key())) ++found.unreadable_keys;
    }
    if (!store.needs_verification()) return;
    IndexComparison comparison(store.state());
    Result<bool> matches = false;
    while (matches && !*matches) matches = comparison.step(7);
    if (!matches) found.compared = fail(matches.error());
  }

  static constexpr StoreOptions kLarge{.max_verified_db_bytes = 0};
  StoreRig rig;
};

TEST_F(IndexComparisonTest, AcceptsASoundDb) {
  for (const Start& found : {start({}), start(kLarge)}) {
    EXPECT_TRUE(found.opened && found.file && found.compared);
    EXPECT_EQ(found.index.size(), 301u);
  }
}

TEST_F(IndexComparisonTest, FindsALostRecord) {
  ASSERT_TRUE(lose_record(rig.disk(), "/db", Revision(200)));
  const Start found = start(kLarge);
  ASSERT_TRUE(found.opened && found.file);
  ASSERT_FALSE(found.compared);
  EXPECT_EQ(found.compared.error().detail,
            "the index file does not fit the db: the db lacks 1 of its records");
}

TEST_F(IndexComparisonTest, ReadsASmallDbInPlaceOfAFileThatDoesNotFit) {
  ASSERT_TRUE(lose_record(rig.disk(), "/db", Revision(200)));
  const Start found = start({});
  ASSERT_TRUE(found.opened);
  EXPECT_FALSE(found.file);
  EXPECT_EQ(found.index.size(), 300u);
  EXPECT_EQ(found.unreadable_keys, 0u);
}

// The order of the records cannot show that the last one is wrong.
TEST_F(IndexComparisonTest, RefusesEachFlippedBitOfARevision) {
  const std::string sound = rig.disk().contents("/db");
  for (const Revision revision : {Revision(200), Revision(404)}) {
    for (std::uint64_t bit = 0; bit < 64; ++bit) {
      rig.disk().corrupt("/db", 0, sound);
      ASSERT_TRUE(flip_revision(rig.disk(), "/db", revision, bit));
      EXPECT_FALSE(start({}, false).opened) << bit;
      EXPECT_FALSE(start({}).opened) << bit;
      const Start large = start(kLarge);
      EXPECT_FALSE(large.opened && large.compared) << bit;
    }
  }
}

// Branch pages, too: with a wrong key there, a walk finds all records and a search does not.
TEST_F(IndexComparisonTest, AcceptsNoDamageThatLeavesAKeyUnreadable) {
  const std::string sound = rig.disk().contents("/db");
  std::vector<std::size_t> places;
  for (std::size_t at = 2 * 4096; at < sound.size(); ++at) {
    const bool is_in_branch = sound[at / 4096 * 4096 + 8] == bolt::kBranchPage && at % 4096 < 600;
    if (is_in_branch || (sound[at] != 'v' && sound[at] != '\0' && at % 8 == 0))
      places.push_back(at);
  }
  base::Rng rng(1);
  int refused = 0;
  for (int trial = 0; trial < 600; ++trial) {
    const std::size_t at = places[rng.below(places.size())];
    rig.disk().corrupt("/db", at, std::string(1, static_cast<char>(sound[at] ^ 1 << rng.below(8))));
    const Start scanned = start({}, false);
    const Start loaded = start(kLarge);
    EXPECT_EQ(scanned.unreadable_keys, 0u) << at;
    if (loaded.opened && loaded.compared) {
      EXPECT_TRUE(scanned.opened) << at;
      EXPECT_EQ(loaded.unreadable_keys, 0u) << at;
    }
    refused += scanned.opened ? 0 : 1;
    rig.disk().corrupt("/db", at, sound.substr(at, 1));
  }
  EXPECT_GT(refused, 50);
}

}  // namespace
}  // namespace etcd::mvcc::testing
