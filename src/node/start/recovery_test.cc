#include "node/start/recovery.h"

#include <gtest/gtest.h>

#include "apply/snapshot.h"
#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "cluster/bootstrap.h"
#include "node/start/log_and_state.h"
#include "raft/codec.h"

namespace etcd::node {
namespace {

StartOptions options() {
  StartOptions options;
  options.data_folder = "/m.etcd";
  options.name = "a";
  options.initial_cluster = {{"a", {"http://a"}}, {"b", {"http://b"}}, {"c", {"http://c"}}};
  options.initial_cluster_token = "token";
  options.db.map_bytes = 64 << 20;
  return options;
}

cluster::Bootstrap bootstrap() { return *cluster::bootstrap(options().initial_cluster, "token", "a"); }

// Applies the log, and brings what came of it to the db.
void apply_log(Recovery& member) {
  for (const raft::Entry& entry : member.raft.entries) ASSERT_TRUE(member.machine->apply(entry, {}));
  const apply::Flush flush = member.machine->take_flush();
  bolt::WriteTx tx = member.db->begin_write().value();
  ASSERT_TRUE(flush.write_to(tx));
  ASSERT_TRUE(tx.commit());
}

// The disk of a member that was killed when it had just written the commit index of a leader's snapshot: that is not synced yet, nor is the received
// db in its place.
std::unique_ptr<base::CrashFs> killed_while_installing() {
  base::CrashFs leaders;
  auto leader = recover(leaders, options(), base::null_logger());
  EXPECT_TRUE(leader);
  apply_log(*leader);
  const wal::Snapshot snapshot{leader->machine->applied(), leader->machine->applied_term(), leader->machine->conf_state()};

  auto disk = std::make_unique<base::CrashFs>();
  StartOptions start = options();
  start.join = bootstrap();
  const auto member = recover(*disk, start, base::null_logger());
  EXPECT_TRUE(member);
  const auto received = disk->open(apply::received_db_path(member->snap_folder, snapshot.index), base::OpenMode::kCreateNew);
  EXPECT_TRUE(received && (*received)->pwrite(0, leaders.contents(apply::db_path(leader->snap_folder))));
  disk->sync_all();
  EXPECT_TRUE(member->wal->save_snapshot(snapshot));
  EXPECT_TRUE(member->wal->save(raft::HardState{.term = snapshot.term, .vote = {}, .commit = snapshot.index}, {}));
  return disk;
}

TEST(Recovery, AnEmptyDiskUnderTheIdOfAMemberThatWasThereIsRefusedWhenItJoins) {
  StartOptions start = options();
  start.join = bootstrap();
  {
    base::CrashFs disk;
    EXPECT_TRUE(recover(disk, start, base::null_logger())) << "it was added and has never been started";
  }
  for (cluster::Member& member : start.join->members) member.client_urls = {"http://client"};
  base::CrashFs disk;
  const auto refused = recover(disk, start, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(describe(refused.error()), "member " + cluster::to_hex(start.join->local_id) + " has already been bootstrapped");
}

// As with a volume that belongs to root. Operators know etcd's words for it.
TEST(Recovery, ReportsADataFolderThatCannotBeWrittenInEtcdsWords) {
  base::CrashFs disk;
  disk.set_fault_rule([](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.call != base::FileCall::kMakeDirectory) return std::nullopt;
    return base::Fault{};
  });
  const auto refused = recover(disk, options(), base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_TRUE(describe(refused.error()).starts_with("cannot access data directory: mkdir /m.etcd"))
      << describe(refused.error());
}

TEST(Recovery, LeavesALogAloneThatCannotBeReadAtTheMoment) {
  base::CrashFs disk;
  const raft::Entry entry{.term = Term(1),
                          .index = LogIndex(4),
                          .type = raft::EntryType::kNormal,
                          .data = base::SharedBytes(std::string("x"))};
  {
    const auto first = recover(disk, options(), base::null_logger());
    ASSERT_TRUE(first);
    ASSERT_TRUE(first->wal->save(std::nullopt, raft::Entries(std::vector{entry})));
    ASSERT_TRUE(first->wal->sync());
  }
  disk.set_fault_rule([](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_log = operation.path == "/m.etcd/member/wal";
    if (is_log && operation.call == base::FileCall::kList) return base::Fault{};
    return std::nullopt;
  });
  const auto refused = recover(disk, options(), base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kIo) << describe(refused.error());
  disk.set_fault_rule(nullptr);
  const auto again = recover(disk, options(), base::null_logger());
  ASSERT_TRUE(again) << describe(again.error());
  ASSERT_EQ(again->raft.entries.size(), 4u);
  EXPECT_EQ(again->raft.entries.back(), entry);
}

TEST(Recovery, AsksForTheFolderOfALogThatIsElsewhere) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    apply_log(*first);
  }
  start.wal_folder = "/other/wal";
  const auto refused = recover(disk, start, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_NE(describe(refused.error()).find("--wal-dir the same as before?"), std::string::npos)
      << describe(refused.error());
  EXPECT_FALSE(wal::exists(disk, start.wal_folder));
}

// Whom a cluster began with can't be asked a second time: what discovery says then is about another one.
TEST(Recovery, ALogIsThereWithTheFirstMembersInItOrNotAtAll) {
  base::CrashFs rehearsal;
  ASSERT_TRUE(recover(rehearsal, options(), base::null_logger()));
  int restarts = 0;
  for (std::uint64_t at = 1; at <= rehearsal.operations(); ++at) {
    base::CrashFs disk;
    disk.lose_power_at(at);
    (void)recover(disk, options(), base::null_logger());
    disk.crash(base::keep_all());
    if (!wal::exists(disk, "/m.etcd/member/wal")) continue;
    StartOptions again = options();
    again.initial_cluster.clear();
    const auto recovered = recover(disk, again, base::null_logger());
    ASSERT_TRUE(recovered) << "operation " << at << ": " << describe(recovered.error());
    EXPECT_EQ(recovered->raft.entries.size(), 3u) << "operation " << at;
    EXPECT_EQ(recovered->cluster_id, bootstrap().cluster_id);
    ++restarts;
  }
  EXPECT_GT(restarts, 0);
}

// A db that took its place on the word of a log that was not durable would be ahead of it.
TEST(Recovery, APowerLossWhileAStartInstallsASnapshotLeavesAMemberThatStarts) {
  for (std::uint64_t call = 1; call < 200; ++call) {
    const auto disk = killed_while_installing();
    disk->lose_power_at(disk->operations() + call);
    const bool finished = recover(*disk, options(), base::null_logger()).has_value();
    disk->crash(base::lose_all());
    const auto again = recover(*disk, options(), base::null_logger());
    ASSERT_TRUE(again) << "call " << call << ": " << describe(again.error());
    if (!finished) continue;
    EXPECT_EQ(again->machine->applied(), LogIndex(3));
    return;
  }
  FAIL() << "a start takes too many calls";
}

// A process may end before raft hears of a snapshot whose db is there.
TEST(Recovery, RemovesReceivedDbsThatTheLogDoesNotName) {
  base::CrashFs disk;
  const auto path = [](std::uint64_t index) {
    return apply::received_db_path("/m.etcd/member/snap", LogIndex(index));
  };
  StartOptions start = options();
  start.join = bootstrap();
  {
    const auto member = recover(disk, start, base::null_logger());
    ASSERT_TRUE(member);
    for (const std::uint64_t index : {7, 9}) {
      ASSERT_TRUE(disk.open(path(index), base::OpenMode::kCreateNew));
    }
    ASSERT_TRUE(member->wal->save_snapshot({.index = LogIndex(9), .term = Term(1)}));
  }
  const auto again = recover(disk, start, base::null_logger());
  ASSERT_TRUE(again) << describe(again.error());
  EXPECT_FALSE(disk.exists(path(7)));
  EXPECT_TRUE(disk.exists(path(9))) << "its record counts once the commit index has passed it";
}

TEST(Recovery, ALeftoverThatCannotBeRemovedStays) {
  base::CrashFs disk;
  ASSERT_TRUE(recover(disk, options(), base::null_logger()));
  ASSERT_TRUE(disk.make_directories("/m.etcd/member/snap/tmp-backup/within"));
  const auto lines = std::make_shared<base::KeptLines>();
  base::Logger logger(lines, base::LogLevel::kWarn, base::LogFormat::kJson, base::system_clock());
  const auto recovered = recover(disk, options(), logger);
  EXPECT_TRUE(recovered) << describe(recovered.error());
  EXPECT_NE(lines->text.find("/m.etcd/member/snap/tmp-backup"), std::string::npos) << lines->text;
}

TEST(Recovery, StartsThoughTheDiskIsTooFullToDefragment) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    apply_log(*first);
  }
  start.bootstrap_defragment_bytes = 1;
  Errc code = Errc::kNoSpace;
  disk.set_fault_rule([&](const base::FileOperation& operation) -> std::optional<base::Fault> {
    const bool is_copy = operation.path.ends_with(".tmp.defragment");
    if (is_copy && operation.call == base::FileCall::kWrite) return base::Fault{code, 0};
    return std::nullopt;
  });
  {
    const auto started = recover(disk, start, base::null_logger());
    ASSERT_TRUE(started) << describe(started.error());
    EXPECT_EQ(started->machine->applied(), LogIndex(3));
    EXPECT_EQ(*disk.list("/m.etcd/member/snap"), std::vector<std::string>{"db"});
  }
  code = Errc::kIo;
  const auto refused = recover(disk, start, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kIo);
  EXPECT_EQ(*disk.list("/m.etcd/member/snap"), std::vector<std::string>{"db"});
}

TEST(Recovery, WhatAnotherProcessIsWritingIsNotTakenForALeftOver) {
  base::CrashFs disk;
  const std::string copy = "/m.etcd/member/snap/db.tmp.defragment";
  {
    const auto running = recover(disk, options(), base::null_logger());
    ASSERT_TRUE(running);
    ASSERT_TRUE(disk.open(copy, base::OpenMode::kCreate));
    const auto second = recover(disk, options(), base::null_logger());
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, Errc::kLocked);
    EXPECT_TRUE(disk.exists(copy));
  }
  EXPECT_TRUE(recover(disk, options(), base::null_logger()));
  EXPECT_FALSE(disk.exists(copy)) << "now it is one";
}

TEST(Recovery, ATornEndOfTheLogIsToldOf) {
  base::CrashFs disk;
  ASSERT_TRUE(recover(disk, options(), base::null_logger()));
  const std::string segment = "/m.etcd/member/wal/0000000000000000-0000000000000000.wal";
  const std::size_t end = disk.contents(segment).find_last_not_of('\0') + 1;
  constexpr std::size_t kSector = 512;
  disk.corrupt(segment, (end / kSector + 2) * kSector, "the second sector of a write whose first was lost");
  const auto lines = std::make_shared<base::KeptLines>();
  base::Logger logger(lines, base::LogLevel::kWarn, base::LogFormat::kJson, base::system_clock());
  ASSERT_TRUE(recover(disk, options(), logger));
  EXPECT_NE(lines->text.find("\"path\":\"" + segment + "\",\"offset\":"), std::string::npos) << lines->text;
}

TEST(Recovery, AMemberThatWasRemovedCanNotBeForcedToGoOnAlone) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    std::string removal;
    raft::encode(raft::ConfChange{.id = 0, .type = raft::ConfChangeType::kRemoveNode, .node_id = first->member_id, .context = {}}, removal);
    const raft::Entry entry{.term = Term(1), .index = LogIndex(4), .type = raft::EntryType::kConfChange, .data = base::SharedBytes(removal)};
    ASSERT_TRUE(first->wal->save(raft::HardState{.term = Term(1), .vote = {}, .commit = LogIndex(4)}, raft::Entries(std::vector{entry})));
    ASSERT_TRUE(first->wal->sync());
  }
  start.force_new_cluster = true;
  const auto refused = recover(disk, start, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_NE(describe(refused.error()).find("permanently removed"), std::string::npos);
}

TEST(Recovery, EndsTheStartWithMoreLearnersThanAllowed) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    const cluster::Member learner{.id = MemberId(9), .peer_urls = {"http://d"}, .is_learner = true};
    std::string addition;
    raft::encode(raft::ConfChange{.id = 0,
                                  .type = raft::ConfChangeType::kAddLearnerNode,
                                  .node_id = learner.id,
                                  .context = base::SharedBytes(cluster::member_json(learner))},
                 addition);
    first->raft.entries.push_back({.term = Term(1),
                                   .index = LogIndex(4),
                                   .type = raft::EntryType::kConfChange,
                                   .data = base::SharedBytes(addition)});
    ASSERT_TRUE(
        first->wal->save(raft::HardState{.term = Term(1), .vote = {}, .commit = LogIndex(4)},
                         raft::Entries(std::vector{first->raft.entries.back()})));
    ASSERT_TRUE(first->wal->sync());
    apply_log(*first);
  }
  EXPECT_TRUE(recover(disk, start, base::null_logger()));
  start.machine.max_learners = 0;
  const auto refused = recover(disk, start, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(describe(refused.error()), "membership: too many learner members in cluster");
}

TEST(Recovery, WhatIsNotCommittedIsDroppedByWhoGoesOnAlone) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    const raft::Entry entry{.term = Term(1),
                            .index = LogIndex(4),
                            .type = raft::EntryType::kNormal,
                            .data = base::SharedBytes(std::string("x"))};
    ASSERT_TRUE(first->wal->save(std::nullopt, raft::Entries(std::vector{entry})));
    ASSERT_TRUE(first->wal->sync());
  }
  start.force_new_cluster = true;
  const auto alone = recover(disk, start, base::null_logger());
  ASSERT_TRUE(alone) << describe(alone.error());
  ASSERT_EQ(alone->raft.entries.size(), 5u);
  EXPECT_EQ(alone->raft.entries[3].type, raft::EntryType::kConfChange);
  EXPECT_EQ(alone->raft.hard_state.commit, LogIndex(5));
}

TEST(Recovery, KeepsAllEntriesOfTheOnlyVoterWhenForced) {
  base::CrashFs disk;
  StartOptions start = options();
  start.initial_cluster = {{"a", {"http://a"}}};
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    const raft::Entry entry{.term = Term(1), .index = LogIndex(2), .data = {}};
    ASSERT_TRUE(first->wal->save(std::nullopt, raft::Entries(std::vector{entry})));
    ASSERT_TRUE(first->wal->sync());
  }
  start.force_new_cluster = true;
  const auto alone = recover(disk, start, base::null_logger());
  ASSERT_TRUE(alone) << describe(alone.error());
  EXPECT_EQ(alone->raft.entries.size(), 2u);
  EXPECT_EQ(alone->raft.hard_state.commit, LogIndex(2));
}

TEST(Recovery, RefusesToGoOnAloneWhereTheDatabaseIsAheadOfTheLog) {
  base::CrashFs disk;
  StartOptions start = options();
  {
    auto first = recover(disk, start, base::null_logger());
    ASSERT_TRUE(first);
    first->raft.entries.push_back({.term = Term(1), .index = LogIndex(4), .type = raft::EntryType::kNormal, .data = {}});
    apply_log(*first);
  }
  start.force_new_cluster = true;
  const auto lines = std::make_shared<base::KeptLines>();
  base::Logger logger(lines, base::LogLevel::kWarn, base::LogFormat::kJson, base::system_clock());
  const auto refused = recover(disk, start, logger);
  ASSERT_FALSE(refused);
  EXPECT_EQ(
      describe(refused.error()),
      std::string("adjusted commit index 4 exceeds the last WAL entry index 3; ") + kRestoreDb);
  const std::string fields = R"("adjusted-commit-index":4,"last-wal-entry-index":3)";
  const std::string line = R"("msg":"adjusted commit index is ahead of the last WAL entry",)" + fields;
  EXPECT_NE(lines->text.find(line), std::string::npos) << lines->text;
}

TEST(Recovery, WhoJoinsBeginsWithAnEmptyLogAndStaysThatWayOverARestart) {
  base::CrashFs disk;
  StartOptions start = options();
  start.initial_cluster.clear();
  start.join = bootstrap();
  for (int i = 0; i < 2; ++i) {
    const auto joined = recover(disk, start, base::null_logger());
    ASSERT_TRUE(joined) << describe(joined.error());
    EXPECT_EQ(joined->member_id, bootstrap().local_id);
    EXPECT_EQ(joined->cluster_id, bootstrap().cluster_id);
    EXPECT_TRUE(joined->raft.entries.empty());
    EXPECT_TRUE(joined->raft.conf_state.voters.empty());
  }
}

}  // namespace
}  // namespace etcd::node
