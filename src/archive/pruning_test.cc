#include "archive/pruning.h"

#include <gtest/gtest.h>

#include "archive/testing/same_state.h"
#include "base/rng.h"
#include "base/testing/crash_fs.h"

namespace etcd::archive {
namespace {

// Writes a random history, and returns the records that a pruning below `below` must leave.
testing::Records write_history(bolt::Db& db, base::Rng& rng, Revision below) {
  bolt::WriteTx tx = db.begin_write().value();
  bolt::Bucket* const records = tx.create_bucket_if_missing(bolt::schema::kKey).value();
  testing::Records kept;
  std::map<std::string, std::string> newest;
  std::map<std::string, std::int64_t> versions;
  for (Revision revision(2); revision <= Revision(1000); revision = revision.next()) {
    const std::string key = std::to_string(rng.below(200));
    const bool deletes = versions[key] > 0 && rng.one_in(4);
    mvcc::KeyValue kv;
    kv.key = key;
    kv.version = versions[key] = deletes ? 0 : versions[key] + 1;
    const std::string id(mvcc::RevisionKey(mvcc::ChangeId{{revision, 0}, deletes}).view());
    const std::string record = mvcc::encode(kv);
    EXPECT_TRUE(records->put(id, record));
    if (revision < below) kept.erase(std::exchange(newest[key], id));
    if (revision >= below || !deletes) kept[id] = record;
  }
  EXPECT_TRUE(tx.commit());
  return kept;
}

TEST(Prune, LeavesExactlyTheNeededRecordsWithAnyNumberOfPasses) {
  const Progress no_limit = [](auto, auto) { return Status(); };
  for (std::uint64_t seed = 1; seed <= 21; ++seed) {
    base::Rng rng(seed);
    base::CrashFs disk;
    const auto db = bolt::Db::open(disk, "/db", {.map_bytes = 64 << 20}).value();
    const Revision below(static_cast<std::int64_t>(50 * seed));  // At last above all records.
    const Revision half(below.value / 2);
    const testing::Records kept = write_history(*db, rng, below);
    const std::size_t keys = seed % 2 == 0 ? 1 : 1000;
    ASSERT_TRUE(
        prune(*db, {.below = half, .keys_per_pass = keys, .bytes_per_slot = 4096}, no_limit));
    ASSERT_TRUE(prune(
        *db, {.below = below, .done_below = half, .keys_per_pass = keys, .bytes_per_slot = 4096},
        no_limit));
    EXPECT_TRUE(testing::records_of(db->begin_read(), bolt::schema::kKey) == kept) << seed;
    EXPECT_EQ(mvcc::scheduled_compaction(db->begin_read()).value(), below);
  }
}

TEST(CountLiveKeys, CountsWhatAPruningOfAllHistoryLeaves) {
  base::Rng rng(1);
  base::CrashFs disk;
  const auto db = bolt::Db::open(disk, "/db", {.map_bytes = 64 << 20}).value();
  const testing::Records live = write_history(*db, rng, Revision(1001));
  const Progress no_limit = [](auto, auto) { return Status(); };
  EXPECT_EQ(count_live_keys(db->begin_read(), no_limit).value(), live.size());
}

}  // namespace
}  // namespace etcd::archive
