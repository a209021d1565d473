// Checks, standing copies and restores of a log that is many times as large as the database.
#include <gtest/gtest.h>

#include "archive/checker.h"
#include "archive/db_hash.h"
#include "archive/follower.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/memory_store.h"
#include "archive/testing/same_state.h"
#include "bolt/read_file.h"

namespace etcd::archive {
namespace {

class LongLog : public ::testing::Test {
 protected:
  static constexpr int kPutsPerMiB = 32;

  LongLog() {
    rewrite(1);
    store_base();
    rewrite(1);
    store_log();  // The writer stores its first file without waiting for the interval.
  }

  Revision revision() { return member_.replica.machine().store().revision(); }
  template <typename Request>
  void submit(apply::RequestKind kind, const Request& request) {
    const std::string entry = apply::encode_internal(1, kind, apply::testing::encode(request));
    member_.apply(member_.replica.next_entry(raft::EntryType::kNormal, entry));
  }
  void rewrite(int puts) {
    const std::string value((1 << 20) / kPutsPerMiB, 'v');
    for (int i = 0; i < puts; ++i) {
      const std::string key = std::to_string(i % 4);
      apply::PutRequest put;
      put.key = key;
      put.value = value;
      submit(apply::RequestKind::kPut, put);
    }
  }
  // Writes one log file, which has a delta and a compaction for each MiB.
  void write_file(int mib) {
    for (; mib > 0; --mib) {
      rewrite(kPutsPerMiB);
      member_.flush();
      member_.writer().step();  // A waiting delta keeps the member from reusing pages.
      submit(apply::RequestKind::kCompaction,
             apply::CompactionRequest{.revision = revision().value - 10});
    }
    store_log();
  }
  void store_log() {
    member_.flush();
    clock_.advance_ms(600);
    member_.writer().step();
  }
  void store_base() {
    store_log();
    member_.writer().base_stored(write_base(store_, {.chain = member_.writer().writing()->chain,
                                                     .db = member_.read_db(),
                                                     .member = MemberId(1),
                                                     .time_ms = clock_.wall_ms(),
                                                     .hash = member_.hash(revision())})
                                     .value());
  }

  Chain chain() { return read_catalog(store_.list("").value()).at(0); }
  std::string& last_file() { return store_.objects.at(chain().logs.back().name).content; }
  void change_last_file(const std::function<void(std::vector<Delta>&)>& change) {
    const std::string log = decompress(last_file(), kMaxLogBytes).value();
    std::vector<Delta> deltas = read_log(log).value();
    change(deltas);
    std::string changed;
    for (const Delta& delta : deltas) append_delta(changed, delta);
    last_file() = compress(changed);
  }

  // Returns the error, or "sound". The disk has space for 8 MiB.
  std::string check() {
    const Chain listed = chain();
    const Check wanted{store_, disk_, listed, listed.bases.back(), "/check", no_limit_, [&](auto) {
                         return disk_.file_size("/check").value_or(0) <= 8 << 20;
                       }};
    if (const Status before = check_log_before(wanted); !before) return describe(before.error());
    const auto after = check_log_after(wanted);
    return after ? "sound" : describe(after.error());
  }
  Result<Rebuilt> follow(Follower::Use use = Follower::Use::kStandby) {
    TRY_ASSIGN(const Source newest, find_target(store_, {chain()}, {}));
    return Follower(store_, disk_, "/copy", base::null_logger(), has_space_)
        .catch_up(newest, no_limit_, use);
  }
  bolt::ReadTx copy() { return bolt::read_file(disk_, "/copy/db").value(); }
  Revision revision_of_copy() { return mvcc::newest_revision(copy()).value(); }
  void expect_the_members_hash() {
    const BaseHash hash = member_.hash(revision()).value();
    EXPECT_TRUE(check_hash(disk_, "/copy/db", revision(), hash, no_limit_));
  }
  void expect_all_history_that_the_copy_offers() {
    const bolt::ReadTx db = copy();
    const bolt::BucketView keys = db.bucket(bolt::schema::kKey).value().value();
    const Revision first = std::max(mvcc::scheduled_compaction(db).value(), Revision(2));
    for (Revision main = first; main <= mvcc::newest_revision(db).value(); main = main.next())
      ASSERT_TRUE(keys.get(mvcc::RevisionKey(RevisionPair{main, 0}).view()).value()) << main.value;
  }

  testing::TestClock clock_;
  testing::MemoryStore store_;
  testing::ArchivedReplica member_{store_, clock_, 1};
  base::CrashFs disk_;
  HasFreeSpace has_space_ = [](auto) { return true; };
  const Progress no_limit_ = [](auto, auto) { return Status(); };
};

TEST_F(LongLog, ChecksInLittleSpace) {
  write_file(12);
  EXPECT_EQ(check(), "sound");
  rewrite(3 * kPutsPerMiB);
  store_base();
  EXPECT_EQ(check(), "sound");
}

TEST_F(LongLog, ChecksALogWithoutCompactRevisionsInLittleSpace) {
  write_file(12);
  store_base();
  change_last_file([](auto& deltas) {
    for (Delta& delta : deltas) delta.compacted = {};
  });
  EXPECT_EQ(check(), "sound");
}

TEST_F(LongLog, FindsFaultsInTheHistoryThatTheCheckDrops) {
  write_file(12);
  const std::string sound = last_file();
  const auto expect_found = [&](const char* text, const auto& change) {
    last_file() = sound;
    change_last_file(change);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, text, check());
  };
  expect_found("malformed KeyValue", [](auto& deltas) { deltas[0].changes[1].kv = "\xff"; });
  expect_found("the record of revision",
               [](auto& deltas) { deltas[0].changes[1].kv = deltas[0].changes[5].kv; });
  expect_found("lacks revision", [](auto& deltas) { deltas[0].changes.pop_back(); });
  for (const bool differs : {true, false}) {
    expect_found(differs ? "two contents" : "sound", [&](auto& deltas) {
      const mvcc::Change repeated{deltas[0].changes[1].id, deltas[0].changes[differs ? 2 : 1].kv};
      deltas[4].changes.insert(deltas[4].changes.begin(), repeated);
    });
  }
}

TEST_F(LongLog, ComparesUncompactedHistoryWhateverTheLogClaims) {
  rewrite(4 * kPutsPerMiB);
  store_base();
  std::string wrong;
  change_last_file([&](auto& deltas) { deltas[0].compacted = revision(); });
  EXPECT_EQ(check(), "sound");
  change_last_file([&](auto& deltas) {
    wrong = deltas[0].changes[1].kv;
    wrong.back() = 'w';
    deltas[0].changes[1].kv = wrong;
  });
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "HashKV", check());
}

TEST_F(LongLog, KeepsTheStandingCopySmall) {
  for (const int mib : {10, 10, 1, 1, 1, 1, 1, 1, 1, 1, 1}) {
    write_file(mib);
    ASSERT_TRUE(follow());
    EXPECT_LE(disk_.file_size("/copy/db").value(), 8u << 20);
    expect_the_members_hash();
    expect_all_history_that_the_copy_offers();
  }
}

TEST_F(LongLog, RecordsWhatARestoreDropsFromTheStandingCopy) {
  ASSERT_TRUE(follow());
  rewrite(3 * kPutsPerMiB);
  store_log();
  ASSERT_TRUE(follow(Follower::Use::kRestore));
  EXPECT_LT(copy().size_bytes(), 1u << 20);
  expect_all_history_that_the_copy_offers();
}

TEST_F(LongLog, LeavesTheStandingCopyAsItWasIfTheEndOfAFileIsDamaged) {
  const Revision before = follow().value().revision;
  write_file(5);
  const std::string sound = last_file();
  change_last_file([](auto& deltas) { deltas.at(4).changes.pop_back(); });
  const std::string lacks_last_revision = last_file();
  change_last_file([](auto& deltas) { deltas.at(3).changes.pop_back(); });
  std::string wrong_checksum = sound;
  wrong_checksum.back() ^= 1;
  for (const std::string& damaged : {last_file(), lacks_last_revision, wrong_checksum}) {
    last_file() = damaged;
    EXPECT_FALSE(follow());
    EXPECT_EQ(revision_of_copy(), before);
    expect_all_history_that_the_copy_offers();
  }
  last_file() = sound;
  ASSERT_TRUE(follow());
  expect_the_members_hash();
}

TEST_F(LongLog, SurvivesAPowerCutWhileTheStandingCopyIsPruned) {
  const Revision before = follow().value().revision;
  FolderStore folder(disk_, "/copy", [](const std::string&) { return 0; });
  const std::string first = folder.get("db").value();
  rewrite(2 * kPutsPerMiB);
  write_file(1);
  bool has_ended = false;
  for (std::uint64_t call = 1; !has_ended; ++call) {
    SCOPED_TRACE(call);
    ASSERT_LT(call, 1000u);
    ASSERT_TRUE(folder.put("db", first));
    disk_.lose_power_at(disk_.operations() + call);
    has_ended = follow().has_value();
    disk_.crash(call % 2 == 0 ? base::lose_all() : base::keep_all());
    EXPECT_TRUE(revision_of_copy() == before || revision_of_copy() == revision());
    expect_all_history_that_the_copy_offers();
    ASSERT_TRUE(follow());
    expect_the_members_hash();
  }
  EXPECT_LT(testing::records_of(copy(), bolt::schema::kKey).size(), 20u);
}

TEST_F(LongLog, PausesTheStandingCopyButNoRestore) {
  const Revision before = follow().value().revision;
  write_file(4);
  has_space_ = [&](auto) { return disk_.file_size("/copy/db").value() < 1 << 20; };
  for (const bool has_new_base : {false, true}) {
    if (has_new_base) store_base();
    const auto paused = follow();
    ASSERT_FALSE(paused);
    EXPECT_EQ(paused.error().code, Errc::kNoSpace);
    EXPECT_EQ(revision_of_copy(), before);
    EXPECT_FALSE(disk_.exists("/copy/db.tmp"));
  }
  ASSERT_TRUE(follow(Follower::Use::kRestore));
  EXPECT_EQ(revision_of_copy(), revision());
}

TEST_F(LongLog, RestoresCompactedRevisionsWithinLargeDeltas) {
  write_file(4);
  for (Revision wanted(6); wanted <= revision(); wanted.value += 7) {
    const Source source = find_target(store_, {chain()}, {.revision = wanted}).value();
    const Rebuilding restore{.store = store_,
                             .files = disk_,
                             .chain = *source.history,
                             .base = *source.base,
                             .goal = source.goal,
                             .pruning = Pruning::kAll};
    ASSERT_TRUE(rebuild(restore, "/db", no_limit_));
    const bolt::ReadTx db = bolt::read_file(disk_, "/db").value();
    EXPECT_EQ(mvcc::newest_revision(db).value(), wanted);
    const testing::Records records = testing::records_of(db, bolt::schema::kKey);
    for (Revision main(wanted.value - 3); main <= wanted; main = main.next())
      EXPECT_TRUE(records.contains(std::string(mvcc::RevisionKey(RevisionPair{main, 0}).view())));
    ASSERT_TRUE(disk_.remove("/db"));
  }
}

TEST_F(LongLog, RestoresATransactionThatSpansSeveralCommits) {
  for (int i = 0; i < 3 * kPutsPerMiB; ++i) {
    const std::string key = std::string((1 << 20) / kPutsPerMiB, 'k') + std::to_string(i);
    apply::PutRequest put;
    put.key = key;
    submit(apply::RequestKind::kPut, put);
  }
  store_log();
  ASSERT_TRUE(follow());
  apply::DeleteRangeRequest deletion;
  deletion.key = "k";
  deletion.range_end = "l";
  submit(apply::RequestKind::kDeleteRange, deletion);
  store_log();
  ASSERT_TRUE(follow());
  EXPECT_EQ(testing::difference(member_.read_db(), copy()), std::nullopt);
}

TEST_F(LongLog, DistinguishesASideBranchFromACloneByAnyPartOfALargeFile) {
  write_file(5);
  const Chain own = chain();
  const ChainId id = ChainId{7} << 32;
  LogFile file = own.logs.back();
  file.writer = writer_of(id);
  Chain branch = own;
  ++branch.number;
  branch.id = id;
  branch.origin = {Origin::Kind::kLog, own.id, file.from};
  const std::string log = decompress(last_file(), kMaxLogBytes).value();
  write_file(1);
  for (const std::size_t changed : {0U, 2U, 4U, 9U}) {
    std::vector<Delta> deltas = read_log(log).value();
    if (changed < deltas.size()) deltas[changed].changes[20].kv = "other";
    std::string other;
    for (Delta& delta : deltas) {
      delta.chain = id;
      append_delta(other, delta);
    }
    ASSERT_TRUE(store_.put(log_name(branch, file), compress(other)));
    EXPECT_EQ(find_histories(store_, read_catalog(store_.list("").value())).value().size(),
              changed < deltas.size() ? 2u : 1u);
  }
}

TEST_F(LongLog, KeepsTheStandingCopyWhenShrinkingRunsOutOfSpace) {
  ASSERT_TRUE(follow());
  write_file(3);
  disk_.set_fault_rule([](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.call != base::FileCall::kWrite || call.path == "/copy/db") return std::nullopt;
    return base::Fault{Errc::kNoSpace};
  });
  EXPECT_FALSE(follow(Follower::Use::kRestore));
  EXPECT_EQ(disk_.list("/copy").value(), (std::vector<std::string>{"base", "db"}));
  EXPECT_EQ(revision_of_copy(), revision());
}

TEST_F(LongLog, PrunesABaseWhoseCompactionHasFinished) {
  write_file(1);
  member_.replica.settle();
  store_base();
  write_file(6);
  ASSERT_TRUE(follow());
  EXPECT_GT(mvcc::scheduled_compaction(copy()).value(), chain().bases.back().revision);
  expect_the_members_hash();
}

}  // namespace
}  // namespace etcd::archive
