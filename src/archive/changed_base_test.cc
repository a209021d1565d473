// Bases whose digest is not the one that base.json has.
#include <gtest/gtest.h>

#include <string>

#include "archive/base_description.h"
#include "archive/db_hash.h"
#include "archive/folder_store.h"
#include "archive/rebuild.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/same_state.h"
#include "archive/zstd.h"
#include "bolt/testing/foreign_writer.h"
#include "mvcc/hash.h"

namespace etcd::archive {
namespace {

constexpr std::size_t kBaseBytes = std::size_t{16} << 20;

class ChangedBase : public ::testing::Test {
 protected:
  // The db has pages in use with a letter, and unused ones with another.
  ChangedBase() {
    put("key", "a value of a key");
    fill('u');  // unused later
    fill('v');
  }

  void put(const std::string& key, const std::string& value) {
    apply::PutRequest put;
    put.key = key;
    put.value = value;
    member_.apply(member_.replica.next_entry(
        raft::EntryType::kNormal,
        apply::encode_internal(1, apply::RequestKind::kPut, apply::testing::encode(put))));
    member_.flush();
  }
  void fill(char letter) {
    bolt::WriteTx tx = db().begin_write().value();
    bolt::Bucket* bucket = tx.create_bucket_if_missing("filling").value();
    for (int i = 0; i < 100; ++i)
      ASSERT_TRUE(bucket->put(std::to_string(i), std::string(4000, letter)));
    ASSERT_TRUE(tx.commit());
  }
  bolt::Db& db() { return member_.replica.db(); }

  BaseHash hash() {
    auto hash = mvcc::KeySpaceHash::begin(member_.replica.machine().publish(), Revision(0)).value();
    while (!hash.step(1000).value()) {
    }
    return {hash.result().hash, hash.result().compact_revision};
  }

  void store_base(std::optional<BaseHash> hash) {
    const Chain chain{.cluster = ClusterId(1), .number = 1, .member = MemberId(1)};
    ASSERT_TRUE(write_base(store_, {.chain = chain,
                                    .db = db().begin_read(),
                                    .member = MemberId(1),
                                    .time_ms = 1,
                                    .hash = hash}));
    chains_ = read_catalog(store_.list("").value());
  }
  // In the only part, as if the server had read other bytes for it than for the digest.
  void change(const std::string& text, const std::string& other) {
    ASSERT_EQ(text.size(), other.size());
    const std::string name = base().parts.at(0);
    std::string bytes = decompress(store_.get(name).value(), kBaseBytes).value();
    bolt::drop_sums(bytes);  // As in a copy by an earlier release, only HashKV can notice.
    int count = 0;
    for (std::size_t at = 0; (at = bytes.find(text, at)) != std::string::npos; ++count)
      bytes.replace(at, other.size(), other);
    ASSERT_GT(count, 0);
    ASSERT_TRUE(store_.put(name, compress(bytes)));
  }
  const Base& base() { return chains_.at(0).bases.at(0); }

  Result<Rebuilt> rebuild_it() {
    return rebuild({.store = store_, .files = restored_, .chain = chains_.at(0), .base = base()},
                   "/db", [](std::uint64_t, std::uint64_t) { return Status(); });
  }

  testing::TestClock clock_;
  base::CrashFs disk_;
  base::CrashFs restored_;
  FolderStore store_{disk_, "/archive", [](const std::string&) { return 0; }};
  testing::ArchivedReplica member_{store_, clock_, 1};
  std::vector<Chain> chains_;
};

TEST_F(ChangedBase, IsTakenIfOnlyUnusedPagesHaveChanged) {
  for (const auto& hash : {std::optional<BaseHash>(hash()), std::optional<BaseHash>()}) {
    SCOPED_TRACE(hash.has_value());
    store_base(hash);
    EXPECT_FALSE(rebuild_it().value().has_other_digest);
    ASSERT_TRUE(restored_.remove("/db"));
    change(std::string(100, 'u'), std::string(100, 'x'));
    const auto rebuilt = rebuild_it();
    ASSERT_TRUE(rebuilt) << describe(rebuilt.error());
    EXPECT_TRUE(rebuilt->has_other_digest);
    const auto restored = bolt::Db::open_existing(restored_, "/db", {}).value();
    EXPECT_EQ(testing::difference(db().begin_read(), restored->begin_read()), std::nullopt);
    ASSERT_TRUE(restored_.remove("/db"));
  }
}

TEST_F(ChangedBase, IsRefusedIfAKeyHasChanged) {
  store_base(hash());
  change("a value of a key", "a value of a kex");
  const auto rebuilt = rebuild_it();
  ASSERT_FALSE(rebuilt);
  EXPECT_EQ(rebuilt.error().code, Errc::kCorrupt);
  EXPECT_NE(describe(rebuilt.error()).find("HashKV is"), std::string::npos)
      << describe(rebuilt.error());
}

TEST_F(ChangedBase, IsRefusedIfAPageInUseIsDamaged) {
  store_base({});
  change("filling", "zilling");  // a bucket's name, which is out of order then
  const auto rebuilt = rebuild_it();
  ASSERT_FALSE(rebuilt);
  EXPECT_EQ(rebuilt.error().code, Errc::kCorrupt);
}

}  // namespace
}  // namespace etcd::archive
