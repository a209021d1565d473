#include "mvcc/index_file.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/testing/crash_fs.h"
#include "bolt/db.h"
#include "mvcc/records_by_key.h"
#include "mvcc/testing/store_rig.h"

namespace etcd::mvcc::testing {
namespace {

constexpr IndexFileId kId = 0xfeed;

// Keys with all that a file has: histories, deletions, leases, long keys and old versions.
struct IndexFileTest : ::testing::Test {
  IndexFileTest() {
    for (int i = 0; i < 300; ++i) {
      put("/registry/pods/" + std::to_string(i % 200), i % 7 == 0 ? i : 0);
      if (i % 5 == 0) index.tombstone("/registry/pods/" + std::to_string(i % 200), next());
    }
    put(std::string(5000, 'k'), -1);
    put(std::string("k\0", 2), 0);
  }

  static std::uint32_t sum_of(const KeyState& state) {
    return static_cast<std::uint32_t>(state.modified.main.value) * 2'654'435'761U;
  }
  void put(const std::string& key, std::int64_t lease) {
    index.put(key, next(), key.size(), LeaseId(lease), sum_of);
  }
  // A change that only the db has.
  void change_later(const std::string& key, bool deletes) {
    const RevisionPair revision = next();
    if (deletes && index.view().find(key, revision.main)) {
      index.tombstone(key, revision);
      return later.add(key, {revision, true}, Revision(), 0);
    }
    index.put(key, revision, 7, LeaseId(now % 2), sum_of);
    const KeyState state = *index.view().find(key, revision.main);
    later.add(key, {revision, false}, state.created, state.version, 7, LeaseId(now % 2), state.sum);
  }
  RevisionPair next() { return {Revision(++now), now % 3}; }

  std::string write(std::uint64_t step = 1) {
    const auto file = *disk.open("/index", base::OpenMode::kCreateTruncate);
    IndexFileWriter writer(*file, kId, index.view(), Revision(now));
    while (!*writer.step(step)) {
    }
    EXPECT_EQ(writer.written_bytes(), *file->size());
    return disk.contents("/index");
  }
  // Into an index of its own. `bytes` are the file.
  Status load(std::string_view bytes, Revision compacted = Revision(-1)) {
    const auto file = *disk.open("/other", base::OpenMode::kCreateTruncate);
    EXPECT_TRUE(file->pwrite(0, bytes));
    TRY_ASSIGN(IndexFileReader reader, IndexFileReader::open(*file, kId));
    EXPECT_EQ(reader.revision().value, now - static_cast<std::int64_t>(later.size()));
    loaded = std::make_unique<Index>(reclaimer);
    const auto check = [&](const KeyRecord& record, const KeyChange*) {
      return record.key == refused_key ? Status(fail(Errc::kCorrupt)) : Status();
    };
    RecordsByKey sorted;
    sorted.add(later);
    Status done = loaded->load(reader, {compacted, sorted, check});
    EXPECT_EQ(loaded->check(), std::vector<std::string>());
    if (!done) {
      EXPECT_EQ(loaded->key_count(), 0u);
    }
    return done;
  }

  base::CrashFs disk;
  Reclaimer reclaimer;
  Index index{reclaimer};
  std::unique_ptr<Index> loaded;
  std::int64_t now = 1;
  IndexRecords later;       // than the file
  std::string refused_key;  // by the check of the later records
};

TEST_F(IndexFileTest, GivesTheSameIndexBack) {
  ASSERT_TRUE(load(write()));
  EXPECT_EQ(lines_of(loaded->view()), lines_of(index.view()));
  EXPECT_EQ(loaded->key_count(), index.key_count());
  EXPECT_EQ(loaded->view().usage(KeyRange::all()), index.view().usage(KeyRange::all()));
}

TEST_F(IndexFileTest, LeavesOutWhatACompactionDrops) {
  const std::string bytes = write();
  for (std::int64_t at = 0; at <= now; ++at) {
    Index::Trim trim{.at = Revision(at), .cursor = {}, .dropped = {}};
    ASSERT_TRUE(index.trim(trim, 1000));
    ASSERT_TRUE(load(bytes, Revision(at)));
    ASSERT_EQ(lines_of(loaded->view()), lines_of(index.view())) << at;
    ASSERT_EQ(loaded->key_count(), index.key_count()) << at;
  }
}

TEST_F(IndexFileTest, TakesLaterRecordsBeforeAmongAndBehindItsKeys) {
  const std::string bytes = write();
  const std::int64_t saved = now;
  for (int i = 0; i < 400; ++i) {
    change_later("/registry/pods/" + std::to_string(i * 7 % 260), i % 3 == 0);
    if (i % 50 == 0) change_later(i % 100 == 0 ? "!" : "z" + std::to_string(i), i % 200 == 0);
  }
  for (std::int64_t at = saved - 20; at <= now; at += 11) {
    Index::Trim trim{.at = Revision(at), .cursor = {}, .dropped = {}};
    ASSERT_TRUE(index.trim(trim, 1000));
    ASSERT_TRUE(load(bytes, Revision(at)));
    ASSERT_EQ(lines_of(loaded->view()), lines_of(index.view())) << at;
    ASSERT_EQ(loaded->view().usage(KeyRange::all()), index.view().usage(KeyRange::all())) << at;
  }
  for (const char* key : {"!", "/registry/pods/7", "z350"}) {
    refused_key = key;
    EXPECT_FALSE(load(bytes)) << key;
  }
}

TEST_F(IndexFileTest, HoldsAnEmptyIndex) {
  index.clear();
  ASSERT_TRUE(load(write()));
  EXPECT_EQ(loaded->key_count(), 0u);
}

TEST_F(IndexFileTest, FillsManyBlocks) {
  for (int i = 0; i < 20'000; ++i) put("/key/" + std::to_string(i) + std::string(40, 'x'), 0);
  const std::string bytes = write(100'000);
  ASSERT_GT(bytes.size(), 900'000u);
  ASSERT_TRUE(load(bytes));
  EXPECT_EQ(lines_of(loaded->view()), lines_of(index.view()));
}

TEST_F(IndexFileTest, RefusesEachFlippedBit) {
  const std::string bytes = write();
  for (std::size_t at = 0; at < bytes.size(); at += at < 200 ? 1 : 7) {
    std::string damaged = bytes;
    damaged[at] = static_cast<char>(damaged[at] ^ 1 << at % 8);
    ASSERT_FALSE(load(damaged)) << at;
  }
}

TEST_F(IndexFileTest, RefusesAFileThatIsCutOff) {
  const std::string bytes = write();
  for (std::size_t size = 0; size < bytes.size(); size += 13) {
    ASSERT_FALSE(load(bytes.substr(0, size))) << size;
  }
  ASSERT_FALSE(load(bytes.substr(0, bytes.size() - 1)));
}

TEST_F(IndexFileTest, RefusesTheFileOfAnotherName) {
  write();
  const auto file = *disk.open("/index", base::OpenMode::kRead);
  EXPECT_TRUE(IndexFileReader::open(*file, kId));
  EXPECT_FALSE(IndexFileReader::open(*file, kId + 1));
}

TEST(IndexFileName, LastsUntilATransactionDoesNotRepeatIt) {
  base::CrashFs disk;
  const auto db = *bolt::Db::open(disk, "/db", small_db());
  const auto commit = [&](bool names, IndexFileId id) {
    bolt::WriteTx tx = *db->begin_write();
    ASSERT_TRUE((*tx.create_bucket_if_missing(bolt::schema::kMeta))->put("key", "value"));
    if (names) {
      ASSERT_TRUE(name_index_file(tx, id));
    }
    ASSERT_TRUE(tx.commit());
  };
  EXPECT_EQ(named_index_file(db->begin_read()), 0u);
  commit(true, kId);
  EXPECT_EQ(named_index_file(db->begin_read()), kId);
  commit(true, kId);
  EXPECT_EQ(named_index_file(db->begin_read()), kId);
  commit(false, 0);
  EXPECT_NE(named_index_file(db->begin_read()), kId);
  commit(true, kId);
  EXPECT_EQ(named_index_file(db->begin_read()), kId);
  commit(true, 0);
  EXPECT_EQ(named_index_file(db->begin_read()), 0u);
}

}  // namespace
}  // namespace etcd::mvcc::testing
