// What members write to an archive gives their db again.
#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "archive/base_writer.h"
#include "archive/checker.h"
#include "archive/folder_store.h"
#include "archive/merging.h"
#include "archive/rebuild.h"
#include "archive/target.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/same_state.h"
#include "archive/testing/troubled_store.h"

namespace etcd::archive {
namespace {

using testing::ArchivedReplica;
using testing::TestClock;
using testing::TroubledStore;

constexpr const char* kArchive = "/archive";

Status go_on(std::uint64_t, std::uint64_t) {
  return {};
}

struct Restored {
  std::unique_ptr<base::CrashFs> disk = std::make_unique<base::CrashFs>();
  std::unique_ptr<bolt::Db> db = {};
  Rebuilt state = {};
};

Result<Restored> restore_to(Store& store, const Target& target) {
  TRY_ASSIGN(const auto objects, store.list(""));
  const auto catalog = read_catalog(objects);
  TRY_ASSIGN(const Source source, find_target(store, catalog, target));
  Restored restored;
  TRY_ASSIGN(restored.state, rebuild({.store = store,
                                      .files = *restored.disk,
                                      .chain = *source.history,
                                      .base = *source.base,
                                      .goal = source.goal,
                                      .accepts_less = target.accepts_less},
                                     "/db", go_on));
  TRY_ASSIGN(restored.db,
             bolt::Db::open_existing(*restored.disk, "/db", apply::testing::small_db()));
  return restored;
}

// Members of one cluster with one archive. All apply the same entries.
class Cluster {
 public:
  Cluster(std::uint64_t seed, std::size_t size) : rng_(seed) {
    for (std::size_t i = 0; i < size; ++i)
      members_.push_back(
          std::make_unique<ArchivedReplica>(store_, clock_, static_cast<std::uint32_t>(i + 1)));
    set_writer(0);
  }

  void set_writer(std::size_t writer) {
    for (std::size_t i = 0; i < members_.size(); ++i) members_[i]->writer().set_turn(i == writer);
    writer_ = writer;
  }

  void apply_some(std::uint64_t count) {
    for (; count > 0; --count) {
      apply::testing::Replica& first = members_[0]->replica;
      const raft::Entry entry =
          first.next_entry(raft::EntryType::kNormal,
                           testing::random_entry(rng_, first.machine().store().revision()));
      for (auto& member : members_) member->apply(entry);
      clock_.advance_ms(static_cast<std::int64_t>(rng_.below(30)));
    }
  }

  // What the stages of a member do in any order.
  void step() {
    for (auto& member : members_) {
      for (auto& other : members_) member->hear(*other);
      if (rng_.one_in(2)) member->hand_out();
      if (rng_.one_in(3)) member->flush();
      if (rng_.one_in(2)) member->writer().step();
    }
    clock_.advance_ms(static_cast<std::int64_t>(rng_.below(300)));
    write_base_if_missing();
  }

  // Until all is stored.
  void settle() {
    store_.set_rule({});
    for (int i = 0; i < 60; ++i) {
      for (auto& member : members_) {
        member->flush();
        member->writer().step();
      }
      write_base_if_missing();
      clock_.advance_ms(1000);
    }
  }

  void write_base() { writer().write_base(store_); }

  void merge() {
    for (const Chain& chain : read_catalog(store_.list("").value())) {
      std::vector<JoinedFile> joined;
      (void)merge_logs(store_, chain, {.min_files = 2}, joined);
      for (const JoinedFile& file : joined) {
        for (const std::string& part : file.parts) (void)store_.remove(part);
      }
    }
  }

  void expect_restorable() {
    settle();
    const auto restored = restore_to(store_, {});
    ASSERT_TRUE(restored) << describe(restored.error());
    EXPECT_EQ(testing::difference(writer().replica.db().begin_read(), restored->db->begin_read()),
              std::nullopt);
  }

  ArchivedReplica& writer() { return *members_[writer_]; }
  TroubledStore& store() { return store_; }
  base::Rng& rng() { return rng_; }
  TestClock& clock() { return clock_; }
  std::size_t size() const { return members_.size(); }

 private:
  void write_base_if_missing() {
    const auto writing = writer().writer().writing();
    if (writing && !writing->base) write_base();
  }

  base::Rng rng_;
  TestClock clock_;
  base::CrashFs disk_;
  FolderStore folder_{disk_, kArchive,
                      [this](const std::string&) { return clock_.wall_ns() / 1'000'000; }};
  TroubledStore store_{folder_};
  std::vector<std::unique_ptr<ArchivedReplica>> members_;
  std::size_t writer_ = 0;
};

TEST(ArchivedHistory, GivesTheDbBucketForBucket) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(seed, 1);
    for (int round = 0; round < 60; ++round) {
      cluster.apply_some(cluster.rng().below(8));
      cluster.step();
      if (cluster.rng().one_in(20)) cluster.write_base();
    }
    cluster.expect_restorable();
    if (HasFailure()) return;
  }
}

TEST(ArchivedHistory, IsTheSameHoweverMembersCutAndMergeIt) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(seed, 3);
    for (int round = 0; round < 80; ++round) {
      cluster.apply_some(cluster.rng().below(8));
      cluster.step();
      if (cluster.rng().one_in(15)) cluster.set_writer(cluster.rng().below(cluster.size()));
      if (cluster.rng().one_in(15)) cluster.writer().restart(cluster.store());
      if (cluster.rng().one_in(20)) cluster.merge();
      if (cluster.rng().one_in(30)) cluster.write_base();
    }
    cluster.expect_restorable();
    if (HasFailure()) return;
  }
}

TEST(ArchivedHistory, GoesOnAfterTroubleWithTheStorage) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster(seed, 2);
    bool is_gone = false;
    cluster.store().set_rule([&](const std::string&) {
      using Trouble = TroubledStore::Trouble;
      if (is_gone || cluster.rng().one_in(6)) return Trouble::kFails;
      return cluster.rng().one_in(6) ? Trouble::kFailsAfterwards : Trouble::kNone;
    });
    for (int round = 0; round < 80; ++round) {
      cluster.apply_some(cluster.rng().below(8));
      cluster.step();
      if (cluster.rng().one_in(10)) is_gone = !is_gone;
      if (is_gone) cluster.clock().advance_ms(2000);
    }
    cluster.expect_restorable();
    if (HasFailure()) return;
  }
}

TEST(ArchivedHistory, RestoresEachRevisionWithItsLeases) {
  Cluster cluster(7, 1);
  for (int round = 0; round < 40; ++round) {
    cluster.apply_some(12);
    cluster.step();
  }
  cluster.settle();
  const std::int64_t newest = cluster.writer().replica.machine().store().revision().value;
  const auto first =
      read_catalog(cluster.store().list("").value()).at(0).bases.at(0).revision.value;
  ASSERT_GT(newest, first + 100);
  for (std::int64_t revision = first; revision <= newest; revision += 7) {
    SCOPED_TRACE(revision);
    const auto restored =
        restore_to(cluster.store(), {.revision = Revision(revision), .accepts_less = true});
    ASSERT_TRUE(restored) << describe(restored.error());
    ASSERT_EQ(restored->state.revision, Revision(revision));
    EXPECT_EQ(testing::key_without_lease(restored->db->begin_read()), std::nullopt);
  }
}

TEST(ArchivedHistory, FindsTheRevisionOfATime) {
  Cluster cluster(3, 1);
  std::map<std::int64_t, Revision> revisions;  // by the time at which they were newest
  cluster.apply_some(1);
  cluster.step();
  cluster.settle();
  for (int round = 0; round < 30; ++round) {
    cluster.apply_some(5);
    cluster.writer().hand_out();
    revisions[cluster.clock().wall_ns() / 1'000'000] =
        cluster.writer().replica.machine().store().revision();
    cluster.clock().advance_ms(250);
    cluster.writer().writer().step();
  }
  cluster.apply_some(5);
  cluster.settle();
  const auto catalog = read_catalog(cluster.store().list("").value());
  for (const auto& [time_ms, revision] : revisions) {
    for (const std::int64_t later_ms : {0, 100}) {
      const auto source = find_target(cluster.store(), catalog, {.time_ms = time_ms + later_ms});
      ASSERT_TRUE(source) << describe(source.error());
      EXPECT_EQ(source->goal.revision, revision);
    }
  }
  const auto early = find_target(cluster.store(), catalog, {.time_ms = 5});
  EXPECT_EQ(early.error().code, Errc::kNotExist);
  const auto future = find_target(cluster.store(), catalog, {.revision = Revision(1'000'000)});
  EXPECT_EQ(future.error().code, Errc::kNotExist);
}

// A base and its log, whatever call of the disk is the last one.
TEST(ArchivedHistory, StaysReadableWhereverTheStorageStops) {
  for (std::uint64_t last_call = 1; last_call < 400; last_call += 3) {
    SCOPED_TRACE(last_call);
    TestClock clock;
    base::CrashFs disk;
    FolderStore store(disk, kArchive, [](const std::string&) { return 0; });
    ArchivedReplica member(store, clock, 1);
    base::Rng rng(last_call);
    disk.lose_power_at(last_call);
    Revision stored;
    for (int round = 0; round < 40; ++round) {
      const Revision newest = member.replica.machine().store().revision();
      member.apply(
          member.replica.next_entry(raft::EntryType::kNormal, testing::random_entry(rng, newest)));
      member.flush();
      member.writer().step();
      clock.advance_ms(600);
      const auto writing = member.writer().writing();
      if (!writing) continue;
      if (writing->base) stored = std::max(stored, writing->stored.revision);
      if (!writing->base || rng.one_in(10)) member.write_base(store);
    }
    disk.crash(base::lose_all());
    FolderStore after(disk, kArchive, [](const std::string&) { return 0; });
    if (stored == Revision()) continue;
    const auto restored = restore_to(after, {});
    ASSERT_TRUE(restored) << describe(restored.error());
    EXPECT_GE(restored->state.revision, stored);
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace etcd::archive
