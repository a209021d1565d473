#include "archive/follower.h"

#include <gtest/gtest.h>

#include "archive/testing/archived_replica.h"
#include "archive/testing/same_state.h"

namespace etcd::archive {
namespace {

class FollowerTest : public ::testing::Test {
 protected:
  void run(int entries) {
    for (; entries > 0; --entries) {
      member_.apply_random(rng_);
      member_.flush();
      member_.writer().step();
      clock_.advance_ms(600);
    }
  }
  Result<Rebuilt> catch_up(const Target& target = {}) {
    const auto catalog = read_catalog(store_.list("").value());
    TRY_ASSIGN(const Source newest, find_target(store_, catalog, target));
    return Follower(store_, copies_, "/copy").catch_up(newest, go_on_);
  }
  void expect_same() {
    const auto state = catch_up();
    ASSERT_TRUE(state) << describe(state.error());
    EXPECT_EQ(state->revision, member_.writer().writing()->stored.revision);
    const auto db = bolt::Db::open_existing(copies_, "/copy/db", apply::testing::small_db());
    ASSERT_TRUE(db);
    EXPECT_EQ(testing::difference(member_.replica.db().begin_read(), (*db)->begin_read()),
              std::nullopt);
  }

  testing::TestClock clock_;
  base::CrashFs disk_;
  base::CrashFs copies_;
  FolderStore store_{disk_, "/archive", [](const std::string&) { return 0; }};
  testing::ArchivedReplica member_{store_, clock_, 1};
  base::Rng rng_{3};
  const Progress go_on_ = [](std::uint64_t, std::uint64_t) { return Status(); };
};

TEST_F(FollowerTest, KeepsUpWithTheArchiveOverNewBases) {
  run(5);
  member_.write_base(store_);
  for (int round = 0; round < 12; ++round) {
    run(7);
    if (round % 5 == 4) member_.write_base(store_);
    expect_same();
    if (HasFatalFailure()) return;
  }
  EXPECT_FALSE(copies_.exists("/copy/db.kept-1"));
}

// Another member writes two chains while the first writer stalls. Then the first writer continues.
TEST_F(FollowerTest, ReplacesACopyFromTheMiddleOfASideBranch) {
  testing::ArchivedReplica other(store_, clock_, 2);
  const auto run_with_writer = [&](testing::ArchivedReplica& writer) {
    for (int i = 0; i < 20; ++i) {
      base::Rng same = rng_;
      other.apply_random(same);
      member_.apply_random(rng_);
      other.hear(member_);
      other.flush();
      member_.flush();
      writer.writer().step();
      clock_.advance_ms(600);
    }
  };
  run_with_writer(member_);
  member_.write_base(store_);
  run_with_writer(other);
  ASSERT_TRUE(catch_up());
  other.restart(store_);
  run_with_writer(other);
  run_with_writer(member_);
  const auto catalog = read_catalog(store_.list("").value());
  ASSERT_EQ(catalog.size(), 3u);
  ASSERT_EQ(find_target(store_, catalog, {}).value().history->side_branches,
            std::vector<ChainId>{catalog.back().id});
  expect_same();
  EXPECT_FALSE(copies_.exists("/copy/db.kept-1"));
}

TEST_F(FollowerTest, MovesAsideEachCopyOfUnknownOrigin) {
  run(5);
  member_.write_base(store_);
  expect_same();
  FolderStore folder(copies_, "/copy", [](const std::string&) { return 0; });
  const std::string note = folder.get("base").value();
  ASSERT_TRUE(folder.put("base", note.substr(0, note.find('\n')) + "\nc104e"));
  const std::string of_clone = folder.get("db").value();
  expect_same();
  ASSERT_TRUE(folder.remove("base"));
  ASSERT_TRUE(folder.put("db", "another file"));
  expect_same();
  EXPECT_TRUE(folder.get("db.kept-1").value_or("") == of_clone);
  EXPECT_EQ(folder.get("db.kept-2").value_or(""), "another file");
}

TEST_F(FollowerTest, LeavesADatabaseThatIsInUse) {
  run(5);
  member_.write_base(store_);
  expect_same();
  ASSERT_TRUE(copies_.remove("/copy/base"));
  const auto in_use = bolt::Db::open_existing(copies_, "/copy/db", apply::testing::small_db());
  const auto refused = catch_up();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kLocked);
}

TEST_F(FollowerTest, SurvivesAPowerCutAtAnyCall) {
  run(5);
  member_.write_base(store_);
  run(10);
  for (std::uint64_t last_call = 1; last_call < 60; last_call += 3) {
    SCOPED_TRACE(last_call);
    copies_.lose_power_at(copies_.operations() + last_call);
    (void)catch_up();
    copies_.crash(base::lose_all());
    if (last_call % 5 == 0) member_.write_base(store_);
    run(2);
    expect_same();
    if (HasFatalFailure()) return;
  }
}

TEST_F(FollowerTest, KeepsACopyThatIsAheadOfTheArchive) {
  run(5);
  member_.write_base(store_);
  run(5);
  expect_same();
  ASSERT_TRUE(store_.remove(read_catalog(store_.list("").value()).at(0).logs.back().name));
  const auto refused = catch_up();
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("ahead of the archive"), std::string::npos);
  const std::string ahead = copies_.contents("/copy/db");
  ASSERT_TRUE(catch_up({.accepts_less = true}));
  ASSERT_TRUE(copies_.exists("/copy/db.kept-1"));
  EXPECT_TRUE(copies_.contents("/copy/db.kept-1") == ahead);
  EXPECT_TRUE(describe_copies(copies_, "/copy").ends_with("kept as /copy/db.kept-1"));
}

TEST_F(FollowerTest, MovesAsideACopyThatIsDamagedOrHasNoChain) {
  run(5);
  member_.write_base(store_);
  expect_same();
  FolderStore folder(copies_, "/copy", [](const std::string&) { return 0; });
  ASSERT_TRUE(folder.put("db", "damaged"));
  expect_same();
  EXPECT_EQ(folder.get("db.kept-1").value_or(""), "damaged");
  const std::string note = folder.get("base").value();
  ASSERT_TRUE(folder.put("base", note.substr(0, note.find('\n'))));
  expect_same();
  EXPECT_TRUE(copies_.exists("/copy/db.kept-2"));
}

TEST_F(FollowerTest, LeavesACopyThatItCannotOpen) {
  run(5);
  member_.write_base(store_);
  expect_same();
  for (const std::string_view path : {"/copy/db", "/copy/base"}) {
    copies_.set_fault_rule([path](const base::FileOperation& call) {
      return call.path == path ? std::optional(base::Fault{}) : std::nullopt;
    });
    const std::uint64_t changes = copies_.operations();
    EXPECT_FALSE(catch_up()) << path;
    EXPECT_EQ(copies_.operations(), changes) << path;
  }
}

TEST_F(FollowerTest, KeepsOtherProcessesOut) {
  {
    const auto lock = try_lock_copy(copies_, "/copy");
    ASSERT_TRUE(lock);
    EXPECT_EQ(try_lock_copy(copies_, "/copy").error().code, Errc::kLocked);
  }
  EXPECT_TRUE(try_lock_copy(copies_, "/copy"));
}

}  // namespace
}  // namespace etcd::archive
