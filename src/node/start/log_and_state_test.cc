#include "node/start/log_and_state.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "apply/testing/encode.h"
#include "base/testing/crash_fs.h"
#include "bolt/schema.h"
#include "node/start/recovery.h"
#include "node/testing/single_node.h"
#include "raft/codec.h"
#include "wal/testing/go_log.h"

namespace etcd::node {
namespace {

constexpr MemberId kZombie(0x3b1e);
const raft::HardState kState{.term = Term(1), .vote = {}, .commit = LogIndex(3)};

StartOptions start_options() {
  StartOptions options;
  options.data_folder = "/m.etcd";
  options.name = "a";
  options.initial_cluster = {{"a", {"http://a"}}, {"b", {"http://b"}}, {"c", {"http://c"}}};
  options.db.map_bytes = 64 << 20;
  return options;
}

raft::Entry entry(std::uint64_t index, raft::EntryType type, std::string data,
                  Term term = Term(1)) {
  return {.term = term,
          .index = LogIndex(index),
          .type = type,
          .data = base::SharedBytes(std::move(data))};
}

raft::Entry put(std::uint64_t index, Term term = Term(1)) {
  apply::PutRequest request;
  request.key = "k";
  request.value = "v";
  const std::string data =
      apply::encode_internal(index, apply::RequestKind::kPut, apply::testing::encode(request));
  return entry(index, raft::EntryType::kNormal, data, term);
}

raft::Entry change(std::uint64_t index, raft::ConfChangeType type, const cluster::Member& member) {
  std::string data;
  const base::SharedBytes context(cluster::member_json(member));
  raft::encode(raft::ConfChange{.id = 1, .type = type, .node_id = member.id, .context = context},
               data);
  return entry(index, raft::EntryType::kConfChange, std::move(data));
}

// A member of three whose db has applied entries 1 to 6. The 5th removes a member, the 6th would
// have added it again, and was refused. The db lists another one that was removed long ago.
struct LogAndState : ::testing::Test {
  void SetUp() override {
    auto first = recover(disk, start_options(), base::null_logger());
    ASSERT_TRUE(first) << describe(first.error());
    entries = first->raft.entries;
    metadata = {first->member_id, first->cluster_id};
    wal_folder = first->wal_folder;
    const auto is_other = [&](const cluster::Member& member) {
      return member.id != first->member_id;
    };
    const auto known = cluster::bootstrap(start_options().initial_cluster, "", "a");
    const cluster::Member gone = *std::ranges::find_if(known->members, is_other);
    entries.insert(entries.end(), {put(4), change(5, raft::ConfChangeType::kRemoveNode, gone),
                                   change(6, raft::ConfChangeType::kAddNode, gone)});
    for (const raft::Entry& one : entries) ASSERT_TRUE(first->machine->apply(one, {}));
    const apply::Flush flush = first->machine->take_flush();
    bolt::WriteTx tx = first->db->begin_write().value();
    ASSERT_TRUE(flush.write_to(tx));
    const cluster::Member zombie{.id = kZombie, .peer_urls = {"http://long-gone"}};
    ASSERT_TRUE(tx.bucket(bolt::schema::kMembers)
                    .value()
                    ->put(cluster::to_hex(kZombie), cluster::member_json(zombie)));
    ASSERT_TRUE(tx.commit());
    revision = first->machine->store().revision();
  }

  // The log that Go's etcd leaves, up to an entry.
  void leave_log(std::size_t last, raft::HardState state = kState) {
    const std::vector<raft::Entry> left(entries.begin(),
                                        entries.begin() + static_cast<std::ptrdiff_t>(last));
    wal::GoLog{.metadata = metadata, .entries = left, .hard_state = state}.replace(disk,
                                                                                   wal_folder);
  }
  // A log that this program has begun, up to the third entry.
  StartOptions leave_own_log() {
    StartOptions own = start_options();
    own.wal_folder = "/own";
    const wal::Beginning beginning{kState, raft::Entries({entries[0], entries[1], entries[2]})};
    EXPECT_TRUE(wal::Wal::create(disk, own.wal_folder, metadata, {}, beginning));
    return own;
  }
  void expect_start_at(std::uint64_t position, std::size_t voters) {
    const auto started = recover(disk, start_options(), base::null_logger());
    ASSERT_TRUE(started) << describe(started.error());
    EXPECT_EQ(started->machine->applied(), LogIndex(6));
    EXPECT_EQ(started->machine->store().revision(), revision);
    EXPECT_EQ(started->raft.applied, LogIndex(position));
    EXPECT_EQ(started->raft.conf_state.voters.size(), voters);
    EXPECT_EQ(std::ranges::count(started->raft.conf_state.voters, kZombie), 0);
  }

  base::CrashFs disk;
  std::vector<raft::Entry> entries;
  wal::Metadata metadata;
  std::string wal_folder;
  Revision revision;
};

TEST_F(LogAndState, GoesOnAtTheDbWithTheMembersOfTheLog) {
  leave_log(6);
  expect_start_at(6, 2);
  expect_start_at(6, 2);
}

TEST_F(LogAndState, WaitsForTheEntriesThatAPowerLossTookFromALogOfGo) {
  leave_log(4);
  expect_start_at(3, 3);
  expect_start_at(3, 3);  // the log is this program's now
}

// The entries that brought the keys are lost. That does not make it the log of another db.
TEST_F(LogAndState, WaitsForAllEntriesBehindTheFirstMembers) {
  leave_log(3);
  expect_start_at(3, 3);
}

// Both wrote an entry there; the db has the one that was committed.
TEST_F(LogAndState, DoesNotTrustEntriesOfAnotherTermThanTheDbHas) {
  entries[5] = put(6, Term(2));
  leave_log(6, {.term = Term(2), .vote = {}, .commit = LogIndex(4)});
  expect_start_at(4, 3);
}

TEST_F(LogAndState, StartsAgainWhereverACrashCutsWhatFollows) {
  leave_log(3);
  for (std::uint64_t call = 1; call < 200; ++call) {
    const auto left = disk.after_crash(base::keep_all());
    left->lose_power_at(left->operations() + call);
    auto started = recover(*left, start_options(), base::null_logger());
    const bool finished = started.has_value();
    if (finished) {
      left->lose_power_at(UINT64_MAX);
      const std::vector<raft::Entry> next = {entries[3], entries[4]};
      ASSERT_TRUE(started->wal->save(std::nullopt, raft::Entries(next)) && started->wal->sync());
    }
    started = fail(Errc::kStopped);
    left->crash(base::lose_all());
    const auto again = recover(*left, start_options(), base::null_logger());
    ASSERT_TRUE(again) << "call " << call << ": " << describe(again.error());
    EXPECT_EQ(again->machine->log_position().index, LogIndex(3));
    if (finished) return;
  }
  FAIL() << "a start takes too many calls";
}

TEST_F(LogAndState, RefusesToGoOnAloneWithoutWhatTheLogLacks) {
  leave_log(4);
  StartOptions alone = start_options();
  alone.force_new_cluster = true;
  const auto refused = recover(disk, alone, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(
      describe(refused.error()),
      std::string("adjusted commit index 6 exceeds the last WAL entry index 4; ") + kRestoreDb);
}

// A killed process of etcd leaves the segment that it has prepared.
TEST_F(LogAndState, WaitsForWhatAPowerLossTookFromGoInASegmentOfThisProgram) {
  const StartOptions own = leave_own_log();
  ASSERT_TRUE(disk.open("/own/0.tmp", base::OpenMode::kCreateNew));
  for (int i = 0; i < 2; ++i) {
    const auto started = recover(disk, own, base::null_logger());
    ASSERT_TRUE(started) << describe(started.error());
    EXPECT_EQ(started->machine->applied(), LogIndex(6));
    EXPECT_EQ(started->raft.applied, LogIndex(3));
    EXPECT_FALSE(disk.exists("/own/0.tmp"));
  }
}

TEST_F(LogAndState, RefusesADbAheadOfALogOfItsOwn) {
  const StartOptions own = leave_own_log();
  const auto refused = recover(disk, own, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("the WAL ends at 3"), std::string::npos)
      << describe(refused.error());
}

// No other member can send the entries that a power loss took from its log.
TEST(LoneMember, GoesOnBehindADbThatIsAheadOfALogOfGo) {
  const std::string member = "/one.etcd/member";
  base::CrashFs disk;
  {
    const auto node = testing::SingleNode::open(disk, {});
    ASSERT_TRUE(node && (*node)->wait_ready());
    for (int i = 0; i < 30; ++i) ASSERT_TRUE((*node)->put_now("key" + std::to_string(i), "x"));
    (*node)->pass(1'000'000'000);
  }
  wal::GoLog log;
  {
    auto opened = wal::Wal::open(disk, member + "/wal", {});
    ASSERT_TRUE(opened) << describe(opened.error());
    log.metadata = opened->metadata;
    log.hard_state = opened->hard_state;
    log.entries = std::move(opened->entries);
  }
  log.entries.resize(log.entries.size() - 20);
  log.hard_state.commit = log.entries.back().index;
  log.replace(disk, member + "/wal");
  for (const std::string key : {"first", "second"}) {
    const auto node = testing::SingleNode::open(disk, {});
    ASSERT_TRUE(node) << describe(node.error());
    ASSERT_TRUE((*node)->wait_ready()) << key;
    EXPECT_EQ((*node)->get("key29"), "x");
    EXPECT_TRUE((*node)->put_now(key, "y"));
    EXPECT_EQ((*node)->get("first"), "y");
  }
}

}  // namespace
}  // namespace etcd::node
