#include "archive/member_db.h"

#include <gtest/gtest.h>

#include "archive/fetched_log.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/memory_store.h"
#include "archive/zstd.h"

namespace etcd::archive {
namespace member_db_test {

using apply::RequestKind;

// A single member with an archive. `wal_` stands for its WAL.
class LoneMember {
 public:
  LoneMember(testing::MemoryStore& store, std::uint32_t number, std::uint64_t seed)
      : member(store, clock_, number), store_(store), rng_(seed) {}

  void run(std::uint64_t steps) {
    for (; steps > 0; --steps) {
      write(1 + rng_.below(8));
      if (rng_.one_in(4)) member.flush();
      member.hand_out();
      clock_.advance_ms(300);
      member.writer().step();
      if (rng_.one_in(15)) member.restart(store_);
      const auto writing = member.writer().writing();
      if (writing && (!writing->base || rng_.one_in(40))) member.write_base(store_);
    }
  }
  void write(std::uint64_t count) {
    for (; count > 0; --count) {
      wal_.push_back(member.replica.next_entry(raft::EntryType::kNormal, request()));
      member.apply(wal_.back());
    }
  }

  MemberLog log() const {
    return {.cluster = apply::testing::test_options().cluster,
            .writers = member.saved_writers,
            .last = wal_.back().index,
            .check_continues = [this](LogIndex index, Term term) -> Status {
              if (wal_.at(index.value - 1).term != term) return fail(Errc::kNotExist, "other term");
              return {};
            }};
  }

  // Replays the WAL on the archive's db, and expects the member's buckets, byte for byte.
  Result<LogIndex> repair(const MemberLog& log) {
    auto disk = std::make_unique<base::CrashFs>();
    const auto index = rebuild_for_member(store_, *disk, log, "/db");
    EXPECT_EQ(disk->exists("/db"), index.has_value());
    if (!index) return index;
    apply::testing::Replica repaired(apply::testing::test_options(), std::move(disk));
    EXPECT_EQ(repaired.machine().applied(), *index);
    for (const raft::Entry& entry : wal_) EXPECT_TRUE(repaired.apply(entry));
    member.hand_out();
    EXPECT_TRUE(repaired.buckets() == member.replica.buckets());
    return index;
  }

 private:
  testing::TestClock clock_;

 public:
  testing::ArchivedReplica member;

 private:
  // A transaction that reads a compacted revision fails, and then its put does not happen.
  std::string request() {
    const Revision newest = member.replica.machine().store().revision();
    if (!rng_.one_in(5)) return testing::random_entry(rng_, newest);
    apply::RangeRequest range;
    range.key = "a";
    range.revision = newest.value - static_cast<std::int64_t>(rng_.below(30));
    apply::PutRequest put;
    put.key = "after a read";
    apply::testing::TxnBuilder txn;
    return apply::encode_internal(1, RequestKind::kTxn, txn.success(range).success(put).bytes());
  }

  testing::MemoryStore& store_;
  base::Rng rng_;
  std::vector<raft::Entry> wal_;
};

TEST(MemberDb, LosesNoWriteInAHundredRuns) {
  int replayed = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    testing::MemoryStore store;
    LoneMember lone(store, 1, seed);
    lone.run(10 + seed % 30);
    lone.write(seed % 20);
    const auto index = lone.repair(lone.log());
    ASSERT_TRUE(index) << describe(index.error());
    replayed += *index < lone.log().last ? 1 : 0;
  }
  EXPECT_GE(replayed, 90);
}

TEST(MemberDb, DoesNotTakeTheHistoryOfATwin) {
  testing::MemoryStore store;
  testing::MemoryStore elsewhere;
  LoneMember twin(store, 2, 2);
  twin.run(10);
  LoneMember lone(elsewhere, 1, 1);
  lone.run(30);
  const auto own = std::exchange(elsewhere.objects, store.objects);
  EXPECT_EQ(lone.repair(lone.log()).error().code, Errc::kNotExist);
  elsewhere.objects.insert(own.begin(), own.end());
  EXPECT_TRUE(lone.repair(lone.log()));
}

TEST(MemberDb, RefusesAWalThatIsBehindTheArchiveOrHasAnotherTerm) {
  testing::MemoryStore store;
  LoneMember lone(store, 1, 1);
  lone.run(20);
  MemberLog log = lone.log();
  log.last = LogIndex(5);
  EXPECT_EQ(lone.repair(log).error().code, Errc::kCorrupt);
  log = lone.log();
  log.check_continues = [](LogIndex, Term) -> Status { return fail(Errc::kNotExist, "no"); };
  EXPECT_EQ(lone.repair(log).error().code, Errc::kNotExist);
}

// Older releases wrote deltas without term and compact revision.
TEST(MemberDb, FallsBackToABaseIfTheLogIsOldOrDamaged) {
  for (const bool is_old : {true, false}) {
    testing::MemoryStore store;
    LoneMember lone(store, 1, 3);
    lone.run(30);
    const LogIndex newest = lone.repair(lone.log()).value();
    for (const Chain& chain : read_catalog(store.list("").value())) {
      for (const LogFile& file : chain.logs) {
        FetchedLog fetched = fetch_log(store, file).value();
        std::string log;
        ASSERT_TRUE(fetched.for_each([&](Delta delta) {
          delta.term = {};
          delta.compacted = {};
          append_delta(log, delta);
          return Status();
        }));
        ASSERT_TRUE(store.put(file.name, is_old ? compress(log) : "damaged"));
      }
    }
    const auto index = lone.repair(lone.log());
    ASSERT_TRUE(index) << describe(index.error());
    EXPECT_LT(*index, newest);
  }
}

}  // namespace member_db_test
}  // namespace etcd::archive
