#include "archive/base_writer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "archive/base_description.h"
#include "archive/folder_store.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/troubled_store.h"
#include "archive/zstd.h"
#include "base/sha256.h"

namespace etcd::archive {
namespace {

// Writes ten megabytes, in place of those of the last time.
void fill(bolt::Db& db, char letter) {
  bolt::WriteTx tx = db.begin_write().value();
  bolt::Bucket* bucket = tx.create_bucket_if_missing("filling").value();
  for (int i = 0; i < 2500; ++i)
    ASSERT_TRUE(bucket->put(std::to_string(100'000 + i), std::string(4000, letter)));
  ASSERT_TRUE(tx.commit());
}

TEST(BaseWriter, StoresNoBaseOfADamagedDb) {
  testing::TestClock clock;
  base::CrashFs disk;
  FolderStore store{disk, "/archive", [](const std::string&) { return 0; }};
  testing::ArchivedReplica member(store, clock, 1);
  bolt::Db& db = member.replica.db();
  fill(db, 'a');
  const std::string file = member.replica.disk().contents(db.path());
  member.replica.disk().corrupt(db.path(), file.find(std::string(100, 'a'), file.size() / 3), "b");
  const Chain chain{.cluster = ClusterId(1), .number = 1, .member = MemberId(1)};
  int reports = 0;
  const auto base = write_base(store, {.chain = chain,
                                       .db = db.begin_read(),
                                       .member = MemberId(1),
                                       .on_damage = [&](const Error&) { ++reports; }});
  ASSERT_FALSE(base);
  EXPECT_EQ(base.error().code, Errc::kCorrupt);
  EXPECT_EQ(reports, 1);
  const std::vector<StoredObject> objects = store.list("").value();
  for (const StoredObject& object : objects) EXPECT_FALSE(object.name.ends_with(".json"));
}

TEST(BaseWriter, DescribesWhatItHasStoredWhileClientsWrite) {
  testing::TestClock clock;
  base::CrashFs disk;
  FolderStore folder{disk, "/archive", [](const std::string&) { return 0; }};
  testing::TroubledStore store(folder);
  testing::ArchivedReplica member(store, clock, 1);
  bolt::Db& db = member.replica.db();
  fill(db, 'a');
  fill(db, 'b');
  // The first half of the file is free in the copied version. It gets new content after each part.
  store.set_rule([&](const std::string&) {
    fill(db, 'd');
    return testing::TroubledStore::Trouble::kNone;
  });
  const Chain chain{.cluster = ClusterId(1), .number = 1, .member = MemberId(1)};
  const auto base = write_base(
      store, {.chain = chain, .db = db.begin_read(), .member = MemberId(1), .time_ms = 1});
  ASSERT_TRUE(base) << describe(base.error());

  std::string stored;
  std::string json;
  const std::vector<StoredObject> objects = folder.list("").value();
  for (const StoredObject& object : objects) {
    const std::string content = folder.get(object.name).value();
    if (object.name.ends_with(".json")) {
      json = content;
    } else {
      stored += decompress(content, std::size_t{16} << 20).value();
    }
  }
  const auto description = read_base_description(json);
  ASSERT_TRUE(description) << describe(description.error());
  ASSERT_GT(stored.size(), std::size_t{16} << 20);  // two parts at least
  stored.resize(description->bytes);
  base::Sha256 digest;
  digest.update(stored);
  EXPECT_EQ(digest.finish(), description->sha256);
}

// What is left of a copy would keep a full disk full: nothing newer than it would be stored, and
// only what is a day older than that is removed.
TEST(BaseWriter, GivesAFullStorageItsSpaceBack) {
  testing::TestClock clock;
  base::CrashFs disk;
  FolderStore folder{disk, "/archive", [](const std::string&) { return 0; }};
  testing::TroubledStore store(folder);
  testing::ArchivedReplica member(store, clock, 1);
  fill(member.replica.db(), 'a');
  std::size_t parts = 0;
  store.set_rule([&](const std::string&) {
    using Trouble = testing::TroubledStore::Trouble;
    return ++parts == 1 ? Trouble::kNone : Trouble::kFullDisk;
  });
  const Chain chain{.cluster = ClusterId(1), .number = 1, .member = MemberId(1)};
  const auto base = write_base(store, {.chain = chain,
                                       .db = member.replica.db().begin_read(),
                                       .member = MemberId(1),
                                       .time_ms = 1});
  ASSERT_FALSE(base);
  EXPECT_EQ(base.error().code, Errc::kNoSpace);
  EXPECT_GT(parts, 1u);
  EXPECT_TRUE(folder.list("").value().empty());
}

}  // namespace
}  // namespace etcd::archive
