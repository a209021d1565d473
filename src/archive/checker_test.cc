#include "archive/checker.h"

#include <gtest/gtest.h>

#include "archive/base_writer.h"
#include "archive/folder_store.h"
#include "archive/keeper.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/troubled_store.h"
#include "archive/zstd.h"
#include "base/testing/kept_lines.h"
#include "mvcc/hash.h"

namespace etcd::archive {
namespace {

using testing::ArchivedReplica;
using testing::TestClock;

// A member with an archive that is looked after.
class Kept : public ::testing::Test {
 protected:
  Kept() { make_keeper({.age_ms = 600'000, .bases = 2, .needs_check = true}); }

  void make_keeper(const Keep& keep) {
    Keeper::Options options;
    options.cluster = apply::testing::test_options().cluster;
    options.writer = 1;
    options.base_interval_ns = 60'000'000'000;
    options.tidy_interval_ns = tidy_interval_ns_;
    options.keep = keep;
    options.check_path = "/check";
    keeper_ = std::make_unique<Keeper>(
        store_, disk_, member_.writer(), std::move(options),
        Keeper::Outlets{.read_db =
                            [this](auto done) {
                              member_.flush();
                              done(member_.replica.db().begin_read());
                            },
                        .hash =
                            [this](Revision revision, auto done) {
                              asked_ = {revision, std::move(done)};
                              if (answers_hashes_) answer_hash();
                            },
                        .is_checker = [] { return true; },
                        .has_room = [this](std::uint64_t size) { return room_(size); },
                        .wake = [] {}},
        Metrics(), clock_, log_.logger);
  }

  void answer_hash() { asked_.second(hash(asked_.first)); }

  std::optional<BaseHash> hash(Revision revision) {
    if (!has_hashes_) return std::nullopt;
    auto hash = mvcc::KeySpaceHash::begin(member_.replica.machine().publish(), revision);
    if (!hash) return std::nullopt;
    while (!hash->step(1000).value()) {
    }
    return BaseHash{hash->result().hash, hash->result().compact_revision};
  }

  void run_for_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      member_.apply_random(rng_);
      member_.flush();
      member_.writer().step();
      keeper_->step();
      clock_.advance_ms(1000);
    }
  }

  void lose_storage() {
    disk_.set_fault_rule([](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (!call.path.starts_with("/archive")) return std::nullopt;
      return base::Fault{};
    });
  }

  std::vector<Chain> catalog() { return read_catalog(store_.list("").value()); }

  TestClock clock_;
  base::CrashFs disk_;
  FolderStore folder_{
      disk_, "/archive", [this](const std::string& path) {
        return changed_.try_emplace(path, clock_.wall_ns() / 1'000'000).first->second;
      }};
  testing::TroubledStore store_{folder_};
  std::map<std::string, std::int64_t> changed_;
  ArchivedReplica member_{store_, clock_, 1};
  base::Rng rng_{1};
  base::KeptLog log_;
  std::int64_t tidy_interval_ns_ = 10'000'000'000;
  bool answers_hashes_ = true;
  bool has_hashes_ = true;
  std::function<bool(std::uint64_t)> room_ = [](std::uint64_t) { return true; };
  std::pair<Revision, Question<std::optional<BaseHash>>::Done> asked_;
  std::unique_ptr<Keeper> keeper_;
};

TEST_F(Kept, MakesChecksJoinsAndRemoves) {
  run_for_seconds(2400);
  const std::vector<Chain> chains = catalog();
  ASSERT_EQ(chains.size(), 1u);
  const Chain& chain = chains[0];
  EXPECT_GE(chain.bases.size(), 10u);
  EXPECT_LE(chain.bases.size(), 13u) << "older ones are removed";
  EXPECT_LT(chain.logs.size(), 150u) << "small files are joined";
  const auto checked = std::ranges::count_if(chain.bases, &Base::is_checked);
  EXPECT_GE(checked, 9);
  EXPECT_TRUE(log_.has("archive checked by restoring"));
  EXPECT_FALSE(log_.has("failed")) << log_.text();
  EXPECT_FALSE(disk_.exists("/check"));
}

TEST_F(Kept, RemovesOldFilesThatACrashLeftUnfinished) {
  const std::string cluster = "/archive/" + cluster_folder(apply::testing::test_options().cluster);
  for (const char* name : {"old", "recent"}) {
    ASSERT_TRUE(disk_.make_directories(cluster + name));
    ASSERT_TRUE(disk_.open(cluster + name + "/part.tmp", base::OpenMode::kCreateNew));
  }
  changed_[cluster + "old/part.tmp"] = clock_.wall_ns() / 1'000'000 - 3'600'000;
  EXPECT_TRUE(store_.list("").value().empty());
  run_for_seconds(30);
  EXPECT_FALSE(disk_.exists(cluster + "old"));
  EXPECT_TRUE(disk_.exists(cluster + "recent/part.tmp"));
}

// As those of a busy cluster with a small db. What is not checked is not removed either.
TEST_F(Kept, ChecksBasesThatComeMoreOftenThanItLooks) {
  tidy_interval_ns_ = 300'000'000'000;
  make_keeper({.age_ms = 120'000, .bases = 2, .needs_check = true});
  run_for_seconds(1250);  // makes 21
  const std::vector<Chain> chains = catalog();
  const std::vector<Base>& bases = chains.at(0).bases;
  EXPECT_GE(std::ranges::count_if(bases, &Base::is_checked), 4);
  EXPECT_LT(bases.size(), 15u) << "older ones are removed";
}

// A member that has lost its turn meanwhile must not have a newer chain count than others write.
TEST_F(Kept, DropsTheFirstCopyOfAChainThatItHasLeft) {
  while (!member_.writer().writing()) {
    member_.writer().step();
    clock_.advance_ms(100);
  }
  answers_hashes_ = false;
  keeper_->step();  // has the db, and waits for its hash
  member_.writer().set_turn(false);
  member_.writer().step();
  answer_hash();
  keeper_->step();
  const std::vector<Chain> chains = catalog();
  ASSERT_EQ(chains.size(), 1u);
  EXPECT_FALSE(chains[0].bases.at(0).is_complete);
  EXPECT_EQ(newest_chain(chains), nullptr);
}

TEST_F(Kept, GoesOverToANewerChain) {
  run_for_seconds(5);
  const Writing first = member_.writer().writing().value();
  const Chain newer{.cluster = first.chain.cluster, .number = 7, .member = MemberId(5)};
  member_.flush();
  ASSERT_TRUE(write_base(store_, {.chain = newer,
                                  .db = member_.replica.db().begin_read(),
                                  .member = MemberId(5),
                                  .time_ms = clock_.wall_ns() / 1'000'000,
                                  .writer = 5}));
  run_for_seconds(15);
  const Writing now = member_.writer().writing().value();
  EXPECT_GE(now.chain.number, 7u);
  EXPECT_EQ(chain_folder(now.chain), chain_folder(*newest_chain(catalog())));
}

TEST_F(Kept, BeginsAnewAfterTheArchiveWasRemoved) {
  run_for_seconds(30);
  const std::vector<StoredObject> objects = store_.list("").value();
  for (const StoredObject& object : objects) ASSERT_TRUE(store_.remove(object.name));
  run_for_seconds(15);
  const std::vector<Chain> chains = catalog();
  const Chain* newest = newest_chain(chains);
  ASSERT_NE(newest, nullptr);
  EXPECT_EQ(reach_of(*newest, *first_base(*newest)).revision,
            member_.writer().writing()->stored.revision);
}

TEST_F(Kept, AddsNoLinesToAnOutageThatIsLogged) {
  run_for_seconds(30);
  lose_storage();
  run_for_seconds(600);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
  disk_.set_fault_rule({});
  run_for_seconds(60);
  EXPECT_EQ(member_.log.count("\"archiving\""), 2u);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
}

// The other member may reach the storage, so it has nothing to report.
TEST_F(Kept, LogsItsFailuresWhileAnotherMemberWrites) {
  run_for_seconds(30);
  lose_storage();
  run_for_seconds(20);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  member_.writer().set_turn(false);
  run_for_seconds(20);
  EXPECT_TRUE(log_.has("failed to list the archive")) << log_.text();
}

// As after a disk was unmounted for a while.
TEST_F(Kept, FillsAGapInTheLog) {
  run_for_seconds(25);
  const std::vector<Chain> before = catalog();
  const std::vector<LogFile>& logs = before.at(0).logs;
  ASSERT_GT(logs.size(), 6u);
  for (std::size_t i = logs.size() - 5; i < logs.size() - 2; ++i)
    ASSERT_TRUE(store_.remove(logs[i].name));
  run_for_seconds(15);
  const std::vector<Chain> chains = catalog();
  const Chain& newest = *newest_chain(chains);
  EXPECT_EQ(reach_of(newest, *newest_base(newest, [](const Base&) { return true; })).revision,
            member_.writer().writing()->stored.revision);
}

TEST_F(Kept, MakesABaseAfterADamagedFile) {
  run_for_seconds(5);
  const std::string damaged = catalog().at(0).logs.at(1).name;
  ASSERT_TRUE(store_.put(damaged, "damaged"));
  run_for_seconds(20);
  const std::vector<Chain> chains = catalog();
  EXPECT_EQ(chains.at(0).bases.size(), 2u) << "the next one is due after a minute";
  EXPECT_TRUE(log_.has("failed to join files of the archive")) << log_.text();
  EXPECT_TRUE(log_.has(damaged)) << log_.text();
  run_for_seconds(20);
  EXPECT_EQ(catalog().at(0).bases.size(), 2u) << "one is enough";
}

// To make room, one keeps less.
TEST_F(Kept, RemovesOldFilesFromAFullStorage) {
  run_for_seconds(600);
  EXPECT_GE(catalog().at(0).bases.size(), 9u);
  store_.set_rule([](const std::string& name) {
    using Trouble = testing::TroubledStore::Trouble;
    return name.ends_with(kBaseChecked) ? Trouble::kNone : Trouble::kFullDisk;
  });
  run_for_seconds(60);
  make_keeper({.age_ms = 120'000, .bases = 2, .needs_check = true});
  run_for_seconds(140);
  EXPECT_LE(catalog().at(0).bases.size(), 4u);
  EXPECT_LE(log_.count("failed to store a copy of the db in the archive"), 2u) << "both keepers";
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u) << member_.log.text();
  const std::size_t begun = member_.log.count("\"archiving\"");
  store_.set_rule({});
  run_for_seconds(30);
  EXPECT_EQ(member_.log.count("\"archiving\""), begun + 1) << member_.log.text();
}

// The server has no hash if a compaction has overtaken the question.
TEST_F(Kept, ChecksBasesBehindOneWithoutAHash) {
  run_for_seconds(90);
  has_hashes_ = false;
  run_for_seconds(60);
  has_hashes_ = true;
  run_for_seconds(150);
  const std::vector<Chain> chains = catalog();
  const std::vector<Base>& bases = chains.at(0).bases;
  EXPECT_TRUE(std::ranges::any_of(bases, [](const Base& base) { return !base.is_checked; }));
  EXPECT_TRUE(bases.at(bases.size() - 2).is_checked);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
}

TEST_F(Kept, StopsACheckThatWouldFillTheDisk) {
  int room_lasts = 3;
  room_ = [&](std::uint64_t) { return --room_lasts > 0; };
  run_for_seconds(100);
  EXPECT_EQ(log_.count("the archive could not be checked"), 1u) << log_.text();
  EXPECT_FALSE(disk_.exists("/check"));
  EXPECT_FALSE(catalog().at(0).bases.at(0).is_checked);
  room_ = [](std::uint64_t) { return true; };
  run_for_seconds(20);
  EXPECT_TRUE(catalog().at(0).bases.at(0).is_checked);
}

TEST_F(Kept, RestoresTheNewestStateToCheckIt) {
  run_for_seconds(70);
  const std::vector<Chain> chains = catalog();
  const Base& base = *first_base(chains.at(0));
  const Check check{.store = store_, .files = disk_, .chain = chains[0], .base = base};
  const auto go_on = [](std::uint64_t, std::uint64_t) { return Status(); };
  const auto restored = check_newest(check, "/check", go_on);
  ASSERT_TRUE(restored) << describe(restored.error());
  EXPECT_EQ(restored->revision, member_.writer().writing()->stored.revision);
  EXPECT_FALSE(disk_.exists("/check"));
  ASSERT_TRUE(store_.put(chains[0].logs.back().name, "damaged"));
  EXPECT_EQ(check_newest(check, "/check", go_on).error().code, Errc::kCorrupt);
  EXPECT_FALSE(disk_.exists("/check"));
}

TEST_F(Kept, NoticesALogThatLeadsElsewhere) {
  run_for_seconds(80);
  const std::vector<Chain> chains = catalog();
  for (const LogFile& file : chains.at(0).logs) {
    const std::string log = decompress(store_.get(file.name).value(), kMaxLogBytes).value();
    std::vector<Delta> deltas = read_log(log).value();
    std::string other;
    for (Delta& delta : deltas) {
      delta.changes.clear();
      append_delta(other, delta);
    }
    ASSERT_TRUE(store_.put(file.name, compress(other)));
  }
  run_for_seconds(70);
  EXPECT_TRUE(log_.has("archive check failed"));
}

}  // namespace
}  // namespace etcd::archive
