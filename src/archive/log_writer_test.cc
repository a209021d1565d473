#include "archive/log_writer.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/sealed_store.h"
#include "archive/target.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/troubled_store.h"

namespace etcd::archive {
namespace {

using testing::TroubledStore;

class LogWriterTest : public ::testing::Test {
 protected:
  void run_for_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      member_.apply_random(rng_);
      member_.hand_out();
      member_.writer().step();
      clock_.advance_ms(1000);
    }
  }

  testing::TestClock clock_;
  base::CrashFs disk_;
  FolderStore folder_{disk_, "/archive", [](const std::string&) { return 0; }};
  TroubledStore store_{folder_};
  testing::ArchivedReplica member_{store_, clock_, 1};
  base::Rng rng_{1};
};

// The apply thread may have asked wants_deltas() just before. A delta that stayed would hold pages
// of the db for as long as the member stands by.
TEST_F(LogWriterTest, DropsADeltaThatComesAfterItsTurn) {
  run_for_seconds(5);
  member_.apply_random(rng_);
  apply::Delta late = member_.replica.machine().take_delta();
  member_.writer().set_turn(false);
  member_.writer().step();
  member_.writer().take(std::move(late));
  clock_.advance_ms(60'000);
  EXPECT_EQ(member_.writer().behind_seconds(), 0);
}

TEST_F(LogWriterTest, BeginsWithABaseIfTooMuchHasChangedToCatchUp) {
  testing::ArchivedReplica member(store_, clock_, 2, {.max_waiting_bytes = 10'000});
  member.apply_random(rng_);
  member.write_base(store_);
  const Writing before = member.writer().writing().value();
  member.restart(store_);
  const std::string value(20'000, 'v');
  apply::PutRequest put;
  put.key = "key";
  put.value = value;
  ASSERT_TRUE(member.replica.request(apply::RequestKind::kPut, apply::testing::encode(put)));
  (void)member.replica.machine().take_delta();  // Only the db has the change.
  member.writer().step();
  member.writer().base_stored(before.base.value());  // This base is of the previous chain.
  const Writing after = member.writer().writing().value();
  EXPECT_EQ(after.chain.origin,
            (Origin{Origin::Kind::kBase, before.chain.id, before.stored.index}));
  EXPECT_FALSE(after.base);
  EXPECT_TRUE(member.log.has("too much has changed")) << member.log.text();
}

class IdleTest : public LogWriterTest {
 protected:
  IdleTest() {
    run_for_seconds(2);
    member_.write_base(store_);
  }
  void idle_for_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      member_.writer().step();
      clock_.advance_ms(1000);
    }
  }
  std::vector<Chain> catalog() { return read_catalog(folder_.list("").value()); }
  bool has_state_of_seconds_ago(std::int64_t seconds) {
    const auto found =
        find_target(folder_, catalog(), {.time_ms = clock_.wall_ms() - seconds * 1000});
    return found && found->goal.revision == member_.replica.machine().store().revision();
  }
};

TEST_F(IdleTest, ProvesTheTimesOfAnIdleClusterWithOneObject) {
  idle_for_seconds(1200);
  EXPECT_TRUE(has_state_of_seconds_ago(900));
  EXPECT_TRUE(has_state_of_seconds_ago(15));
  EXPECT_FALSE(has_state_of_seconds_ago(0));
  EXPECT_EQ(catalog().front().idle_marks.size(), 1u);
}

TEST_F(IdleTest, ReadsAMarkOfCommit3c2e320d) {
  const Chain chain = catalog().front();
  std::vector<StoredObject> objects = folder_.list("").value();
  objects.push_back({.name = cluster_folder(chain.cluster) + "idle/" + cluster::to_hex(chain.id) +
                             "-0000000000000042-20270101T000000.500Z"});
  const IdleMark mark = read_catalog(objects).front().idle_marks.at(0);
  EXPECT_EQ(mark.index, LogIndex(42));
  EXPECT_EQ(mark.time_ms, 1'798'761'600'500);
}

TEST_F(IdleTest, ContinuesToMarkAfterARestart) {
  member_.restart(store_);
  idle_for_seconds(60);
  EXPECT_TRUE(has_state_of_seconds_ago(15));
}

// A deposed leader may not know it yet.
TEST_F(IdleTest, MarksNothingWithoutAQuorum) {
  member_.barrier = fail(Errc::kTimeout);
  idle_for_seconds(60);
  EXPECT_FALSE(has_state_of_seconds_ago(50));
}

TEST_F(IdleTest, MarksNothingWhileAChangeIsOnItsWay) {
  member_.apply_random(rng_);
  idle_for_seconds(60);
  EXPECT_TRUE(catalog().front().idle_marks.empty());
}

TEST_F(IdleTest, MarksRarelyInAStorageThatRemovesNothing) {
  store_.set_rule([&](const std::string& call) {
    const auto names = folder_.list("").value();
    const auto is_named = [&](const StoredObject& one) { return call.ends_with(one.name); };
    return std::ranges::any_of(names, is_named) ? TroubledStore::Trouble::kFails
                                                : TroubledStore::Trouble::kNone;
  });
  idle_for_seconds(3600);
  EXPECT_LT(catalog().front().idle_marks.size(), 15u);
  EXPECT_TRUE(has_state_of_seconds_ago(900));
}

TEST_F(LogWriterTest, AsksForABaseAsSoonAsItBeginsAChain) {
  run_for_seconds(1);
  ASSERT_TRUE(member_.writer().writing());
  EXPECT_EQ(member_.keeper_wakeups, 1);
  EXPECT_FALSE(member_.writer().writing()->base);

  member_.write_base(store_);
  member_.restart(store_);
  run_for_seconds(5);
  ASSERT_TRUE(member_.writer().writing());
  EXPECT_TRUE(member_.writer().writing()->base) << "its predecessor has one";
}

TEST_F(LogWriterTest, SaysForHowLongTheOldestChangeWaits) {
  run_for_seconds(5);
  store_.set_rule([&](const std::string&) {
    clock_.advance_ms(3000);  // a slow storage
    member_.apply_random(rng_);
    member_.hand_out();
    clock_.advance_ms(4000);
    return TroubledStore::Trouble::kNone;
  });
  member_.apply_random(rng_);
  member_.hand_out();
  member_.writer().step();
  EXPECT_EQ(member_.writer().lag_seconds(), 4);
}

TEST_F(LogWriterTest, GivesWayToOtherThreadsUnlessItIsLate) {
  run_for_seconds(5);
  const auto ways_given_for_a_megabyte = [&](std::int64_t late_ms) {
    const std::string value(1 << 20, 'v');
    apply::PutRequest put;
    put.key = "large";
    put.value = value;
    member_.apply(member_.replica.next_entry(
        raft::EntryType::kNormal,
        apply::encode_internal(1, apply::RequestKind::kPut, apply::testing::encode(put))));
    member_.hand_out();
    clock_.advance_ms(late_ms);
    member_.ways_given = 0;
    member_.writer().step();
    return member_.ways_given;
  };
  EXPECT_GE(ways_given_for_a_megabyte(0), 16);
  EXPECT_EQ(ways_given_for_a_megabyte(100), 0);
}

TEST_F(LogWriterTest, LogsAnOutageOnceAndItsEnd) {
  run_for_seconds(5);
  store_.set_rule([](const std::string&) { return TroubledStore::Trouble::kFullDisk; });
  run_for_seconds(600);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  EXPECT_EQ(member_.log.count("\"archiving\""), 1u);
  EXPECT_GT(member_.writer().behind_seconds(), 590);
  store_.set_rule({});
  run_for_seconds(20);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  EXPECT_EQ(member_.log.count("\"archiving\""), 2u);
  EXPECT_LT(member_.writer().lag_seconds(), 2);
}

// Without writes, no log file shows that the storage works again.
TEST_F(LogWriterTest, IsNotBehindOnceANewChainHasItsBaseAfterAnOutage) {
  const auto idle_for_seconds = [&](int seconds) {
    for (; seconds > 0; --seconds) {
      member_.writer().step();
      clock_.advance_ms(1000);
    }
  };
  store_.set_rule([](const std::string&) { return TroubledStore::Trouble::kFullDisk; });
  run_for_seconds(15);
  idle_for_seconds(30);
  EXPECT_GT(member_.writer().lag_seconds(), 30);
  store_.set_rule({});
  member_.write_base(store_);
  idle_for_seconds(2);
  EXPECT_EQ(member_.writer().behind_seconds(), 0);
}

// As with --archive-interval=1m, which saves requests to S3.
TEST_F(LogWriterTest, StoresMuchBeforeALongIntervalIsOver) {
  testing::ArchivedReplica busy(store_, clock_, 2,
                                {.interval_ns = 60'000'000'000, .max_waiting_bytes = 40'000});
  for (int i = 0; i < 180; ++i) {
    busy.apply_random(rng_, 50);
    busy.hand_out();
    busy.writer().step();
    clock_.advance_ms(1000);
  }
  EXPECT_EQ(busy.log.count("archive cannot be written"), 0u) << busy.log.text();
  EXPECT_EQ(busy.log.count("archive begins a new chain"), 1u) << busy.log.text();
}

TEST_F(LogWriterTest, IsNotBehindWithinALongInterval) {
  testing::ArchivedReplica patient(store_, clock_, 2, {.interval_ns = 10'000'000'000});
  for (int i = 0; i < 40; ++i) {
    patient.apply_random(rng_);
    patient.hand_out();
    patient.writer().step();
    clock_.advance_ms(1000);
    EXPECT_LT(patient.writer().lag_seconds(), 3) << i;
  }
}

class SlowlyListed : public TroubledStore {
 public:
  SlowlyListed(Store& store, std::function<void()> meanwhile)
      : TroubledStore(store), meanwhile_(std::move(meanwhile)) {}
  Result<std::vector<StoredObject>> list(const std::string& prefix) override {
    meanwhile_();
    return TroubledStore::list(prefix);
  }

 private:
  const std::function<void()> meanwhile_;
};

// As after a hand-over, with the files of a week on a disk elsewhere.
TEST_F(LogWriterTest, GoesOnWithAnArchiveThatTakesLongToList) {
  SlowlyListed slow(folder_, [&] {
    for (int i = 0; i < 600; ++i) {
      clock_.advance_ms(100);
      member_.apply_random(rng_);
      member_.hand_out();
    }
  });
  member_.restart(slow);
  run_for_seconds(3);
  EXPECT_TRUE(member_.writer().writing());
  EXPECT_EQ(member_.log.count("archive cannot be written"), 0u) << member_.log.text();
  EXPECT_LT(member_.writer().lag_seconds(), 2);
}

// The old key may have been lost, or be known to others.
TEST_F(LogWriterTest, BeginsANewChainIfItsKeyWasReplaced) {
  const auto sealed = [&](std::string_view key) {
    return SealedStore(
        std::make_unique<FolderStore>(disk_, "/sealed", [](const std::string&) { return 0; }),
        *read_age_identities(key));
  };
  SealedStore before =
      sealed("AGE-SECRET-KEY-17QR9UW7DHV2VY9JK0UE0VCP6D2YUHP4U6TWHEADXEVW9Y84AZUGSQAMZUH");
  SealedStore after =
      sealed("AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3");
  member_.restart(before);
  run_for_seconds(5);
  member_.write_base(before);
  run_for_seconds(5);
  ASSERT_EQ(member_.writer().writing()->chain.number, 1u);
  member_.restart(after);
  run_for_seconds(20);
  ASSERT_TRUE(member_.writer().writing());
  EXPECT_FALSE(member_.writer().writing()->base);
  EXPECT_EQ(member_.writer().writing()->chain.origin.kind, Origin::Kind::kBase);
}

// A proxy may refuse the large parts of a base, and pass the log files.
TEST_F(LogWriterTest, CountsTheTimeWithoutABaseAsBehind) {
  run_for_seconds(30);
  EXPECT_LT(member_.writer().lag_seconds(), 2) << "others need not take over";
  EXPECT_GE(member_.writer().behind_seconds(), 29);
  EXPECT_EQ(member_.metric("restorable_time_seconds"), 0);
  member_.write_base(store_);
  run_for_seconds(3);
  EXPECT_LT(member_.writer().behind_seconds(), 2);
  EXPECT_NEAR(member_.metric("restorable_time_seconds"),
              static_cast<double>(clock_.wall_ms()) / 1000, 2);
}

// A follower that returns after a network partition applies old changes.
TEST_F(LogWriterTest, GivesNoTimeToChangesThatItAppliesLate) {
  run_for_seconds(3);
  member_.write_base(store_);
  run_for_seconds(3);
  member_.is_current = false;
  member_.writer().step();
  clock_.advance_ms(30'000);
  const std::int64_t within_ms = clock_.wall_ms();
  clock_.advance_ms(30'000);
  member_.apply_random(rng_, 20);
  member_.hand_out();
  member_.is_current = true;
  run_for_seconds(3);
  const auto catalog = read_catalog(store_.list("").value());
  const auto found = find_target(store_, catalog, {.time_ms = within_ms});
  ASSERT_FALSE(found);
  EXPECT_NE(found.error().detail.find("does not say when"), std::string::npos);
}

// A machine that was cloned with its memory must not write to the chain of its original.
TEST_F(LogWriterTest, BeginsAnotherChainAfterItsClockHasJumped) {
  run_for_seconds(3);
  member_.write_base(store_);
  const Chain before = member_.writer().writing()->chain;
  clock_.offset_ns += 60'000'000'000;
  run_for_seconds(3);
  const Chain after = member_.writer().writing()->chain;
  EXPECT_NE(writer_of(after.id), writer_of(before.id));
  EXPECT_EQ(after.origin.chain, before.id);
  EXPECT_EQ(after.origin.kind, Origin::Kind::kLog);
}

}  // namespace
}  // namespace etcd::archive
