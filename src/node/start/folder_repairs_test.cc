#include "node/start/folder_repairs.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "apply/bootstrap.h"
#include "base/big_endian.h"
#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "bolt/schema.h"
#include "node/start/recovery.h"
#include "wal/snap_file.h"
#include "wal/testing/go_log.h"

namespace etcd::node {
namespace {

constexpr const char* kSnapPath = "/m/member/snap";
constexpr const char* kWalPath = "/m/member/wal";
constexpr const char* kDbFile = "/m/member/snap/db";

StartOptions cluster_of(std::size_t size, const std::string& token = "token") {
  StartOptions options;
  options.data_folder = "/m";
  options.name = "a";
  options.initial_cluster = {{"a", {"http://a"}}, {"b", {"http://b"}}, {"c", {"http://c"}}};
  options.initial_cluster.resize(size);
  options.initial_cluster_token = token;
  options.db.map_bytes = 1 << 20;
  options.db.growth_bytes = 16 << 10;
  options.wal = {.segment_bytes = 2048, .marker_key = 7};
  return options;
}

cluster::Bootstrap first_members_of(const StartOptions& options) {
  return *cluster::bootstrap(options.initial_cluster, options.initial_cluster_token, "a");
}

std::string segment_path(std::uint64_t sequence, std::uint64_t first_index) {
  return base::join_path(kWalPath, wal::SegmentName{sequence, LogIndex(first_index)}.text());
}

void put_file(base::CrashFs& disk, const std::string& path, const std::string& bytes) {
  const auto file = disk.open(path, base::OpenMode::kCreateTruncate);
  ASSERT_TRUE(file && (*file)->pwrite(0, bytes));
  disk.sync_all();
}

std::map<std::string, std::string> files_on(base::CrashFs& disk) {
  std::map<std::string, std::string> files;
  for (const char* folder : {kSnapPath, kWalPath}) {
    for (const std::string& name : disk.list(folder).value_or(std::vector<std::string>())) {
      const std::string path = base::join_path(folder, name);
      files[path] = disk.contents(path);
    }
  }
  return files;
}

// What a disk that drops synced writes leaves of a file whose first `kept` bytes have arrived.
std::vector<std::string> remnants_of(const std::string& bytes, std::size_t kept) {
  const std::string prefix = bytes.substr(0, kept);
  return {prefix, prefix + std::string(bytes.size() - prefix.size(), '\0')};
}

// Applies the log up to `index`, and writes the state to the db.
void apply_up_to(std::uint64_t index, Recovery& member) {
  for (const raft::Entry& entry : member.raft.entries) {
    if (entry.index.value > index) break;
    ASSERT_TRUE(member.machine->apply(entry, {}));
  }
  bolt::WriteTx tx = member.db->begin_write().value();
  ASSERT_TRUE(member.machine->take_flush().write_to(tx));
  ASSERT_TRUE(tx.commit());
}

// Two starts in a row find a committed log of this length.
void expect_starts(base::CrashFs& disk, const StartOptions& options, std::uint64_t entries) {
  for (int start = 0; start < 2; ++start) {
    const auto member = recover(disk, options, base::null_logger());
    ASSERT_TRUE(member) << describe(member.error());
    EXPECT_EQ(member->raft.entries.size(), entries);
    EXPECT_EQ(member->raft.hard_state.commit, LogIndex(entries));
    EXPECT_EQ(member->cluster_id, first_members_of(options).cluster_id);
  }
}

void expect_refused(base::CrashFs& disk, const StartOptions& options, const std::string& cause) {
  for (int start = 0; start < 2; ++start) {
    const auto member = recover(disk, options, base::null_logger());
    ASSERT_FALSE(member);
    const std::string text = describe(member.error());
    EXPECT_NE(text.find(cause), std::string::npos) << text;
    EXPECT_NE(text.find("restore"), std::string::npos) << text;
  }
}

class FirstStart : public ::testing::TestWithParam<std::size_t> {
 protected:
  const StartOptions options_ = cluster_of(GetParam());
};

TEST_P(FirstStart, SurvivesAPowerLossAtEveryStepThoughSyncedWritesAreDropped) {
  base::CrashFs rehearsal;
  ASSERT_TRUE(recover(rehearsal, options_, base::null_logger()));
  base::Rng rng(GetParam());
  for (std::uint64_t step = 1; step <= rehearsal.operations() + 1; ++step) {
    base::CrashFs before;
    before.lose_power_at(step);
    (void)recover(before, options_, base::null_logger());
    for (int round = 0; round < 8; ++round) {
      SCOPED_TRACE("step " + std::to_string(step) + ", round " + std::to_string(round));
      const auto disk = before.after_crash(base::survive_at_random(rng));
      for (const auto& [path, bytes] : files_on(*disk)) {
        if (round == 0 || rng.one_in(3)) continue;
        const std::size_t kept = rng.one_in(2) ? 0 : rng.below(bytes.size() + 1);
        put_file(*disk, path, remnants_of(bytes, kept)[rng.below(2)]);
      }
      expect_starts(*disk, options_, GetParam());
    }
  }
}

TEST_P(FirstStart, SurvivesAFirstSegmentThatEndsAtAnyByte) {
  base::CrashFs whole;
  ASSERT_TRUE(recover(whole, options_, base::null_logger()));
  const std::string bytes = whole.contents(segment_path(0, 0));
  for (std::size_t kept = 0; kept <= bytes.find_last_not_of('\0'); ++kept) {
    SCOPED_TRACE(kept);
    for (const std::string& remnant : remnants_of(bytes, kept)) {
      const auto disk = whole.after_crash(base::keep_all());
      put_file(*disk, segment_path(0, 0), remnant);
      expect_starts(*disk, options_, GetParam());
    }
  }
}

// Go's etcd makes the log first, and then writes the members to it and to the db.
TEST_P(FirstStart, CompletesTheEmptyLogOfGo) {
  for (const std::uint64_t applied : {0, 1}) {
    base::CrashFs disk;
    {
      auto member = recover(disk, options_, base::null_logger());
      ASSERT_TRUE(member);
      apply_up_to(applied, *member);
    }
    const cluster::Bootstrap first = first_members_of(options_);
    wal::GoLog{.metadata = {first.local_id, first.cluster_id}}.replace(disk, kWalPath);
    put_file(disk, base::join_path(kSnapPath, "0000000000000001-0000000000000001.snap"), "");
    expect_starts(disk, options_, GetParam());
  }
}

TEST_P(FirstStart, LeavesTheEmptyLogOfAnotherClusterToItsLeader) {
  base::CrashFs disk;
  StartOptions joining = options_;
  joining.join = first_members_of(cluster_of(3, "another"));
  ASSERT_TRUE(recover(disk, joining, base::null_logger()));
  base::KeptLog log;
  const auto member = recover(disk, options_, log.logger);
  ASSERT_TRUE(member);
  EXPECT_TRUE(member->raft.entries.empty());
  EXPECT_TRUE(log.has("waits for a leader"));
}

INSTANTIATE_TEST_SUITE_P(Members, FirstStart, ::testing::Values(1, 3));

// A lone member whose log has three segments. The newest has only its head.
class DamagedFolder : public ::testing::Test {
 protected:
  void SetUp() override {
    auto member = recover(disk_, options_, base::null_logger());
    ASSERT_TRUE(member);
    while (wal::list_segments(disk_, kWalPath)->size() < 3) append(*member);
    names_ = *wal::list_segments(disk_, kWalPath);
    apply_up_to(last_, *member);
  }
  void append(Recovery& member) {
    const raft::Entry entry{.term = Term(1), .index = LogIndex(++last_), .data = {}};
    const raft::HardState state{.term = Term(1), .vote = {}, .commit = entry.index};
    ASSERT_TRUE(member.wal->save(state, raft::Entries(std::vector{entry})) && member.wal->sync());
    member.raft.entries.push_back(entry);
  }
  void write_to_newest_segment() {
    auto member = recover(disk_, options_, base::null_logger());
    ASSERT_TRUE(member);
    append(*member);
    apply_up_to(last_, *member);
  }
  std::string path(std::size_t segment) const {
    return base::join_path(kWalPath, names_[segment].text());
  }
  void expect_refused_unchanged(const std::string& cause) {
    const auto before = files_on(disk_);
    expect_refused(disk_, options_, cause);
    EXPECT_TRUE(files_on(disk_) == before);
  }

  const StartOptions options_ = cluster_of(1);
  base::CrashFs disk_;
  std::uint64_t last_ = 1;
  std::vector<wal::SegmentName> names_;
};

TEST_F(DamagedFolder, StartsWithANewestSegmentThatEndsAnywhereInItsHead) {
  const std::string bytes = disk_.contents(path(2));
  for (std::size_t kept = 0; kept <= bytes.find_last_not_of('\0'); ++kept) {
    SCOPED_TRACE(kept);
    for (const std::string& remnant : remnants_of(bytes, kept)) {
      const auto disk = disk_.after_crash(base::keep_all());
      put_file(*disk, path(2), remnant);
      expect_starts(*disk, options_, last_);
    }
  }
}

TEST_F(DamagedFolder, RemovesSeveralBlankSegmentsThoughThePowerIsLostAgain) {
  put_file(disk_, path(2), "");
  put_file(disk_, segment_path(3, last_ + 1), std::string(2048, '\0'));
  put_file(disk_, segment_path(4, last_ + 1), "");
  base::Rng rng(1);
  bool has_started = false;
  for (std::uint64_t step = 1; !has_started; ++step) {
    ASSERT_LT(step, 100U);
    const auto disk = disk_.after_crash(base::keep_all());
    disk->lose_power_at(disk->operations() + step);
    has_started = recover(*disk, options_, base::null_logger()).has_value();
    disk->crash(base::survive_at_random(rng));
    expect_starts(*disk, options_, last_);
  }
}

TEST_F(DamagedFolder, RefusesABlankSegmentWhoseEntriesAreInTheDb) {
  write_to_newest_segment();
  put_file(disk_, path(2), "");
  expect_refused_unchanged("has lost its records");
  put_file(disk_, base::join_path(kWalPath, "0.tmp"), "");  // Go's etcd was killed here
  expect_refused_unchanged("has lost its records");
}

TEST_F(DamagedFolder, RefusesASegmentThatHasLostOnlyItsHead) {
  write_to_newest_segment();
  disk_.corrupt(path(2), 0, std::string(64, '\0'));
  expect_refused_unchanged("wal: damaged");
}

TEST_F(DamagedFolder, RefusesABlankSegmentWhoseNameShowsLostEntries) {
  put_file(disk_, segment_path(3, last_ + 3), "");
  expect_refused_unchanged("entries " + std::to_string(last_ + 1) + " to " +
                           std::to_string(last_ + 2) + " before it are lost");
}

TEST_F(DamagedFolder, RefusesABlankSegmentAfterAGap) {
  put_file(disk_, segment_path(4, last_ + 1), "");
  expect_refused_unchanged("the segments between " + names_[2].text());
}

TEST_F(DamagedFolder, NamesTheMissingSegments) {
  ASSERT_TRUE(disk_.remove(path(1)));
  expect_refused_unchanged("between " + names_[0].text() + " and " + names_[2].text());
  ASSERT_TRUE(disk_.remove(path(0)));
  expect_refused_unchanged("before " + names_[2].text());
}

TEST_F(DamagedFolder, RefusesALogWithoutRecordsBesideADbWithEntries) {
  for (std::size_t segment = 0; segment < 3; ++segment) put_file(disk_, path(segment), "");
  expect_refused_unchanged("has any records");
  ASSERT_TRUE(disk_.remove(path(1)) && disk_.remove(path(2)));
  expect_refused_unchanged("its only segment has no records");
  const cluster::Bootstrap first = first_members_of(options_);
  wal::GoLog{.metadata = {first.local_id, first.cluster_id}}.replace(disk_, kWalPath);
  expect_refused(disk_, options_, "the WAL has no committed entries");
}

TEST_F(DamagedFolder, RebuildsAZeroedDbFromAWholeLog) {
  put_file(disk_, kDbFile, std::string(disk_.contents(kDbFile).size(), '\0'));
  expect_starts(disk_, options_, last_);
}

TEST_F(DamagedFolder, RefusesADbThatHasLostOnlyItsFirstPages) {
  disk_.corrupt(kDbFile, 0, std::string(std::size_t{2} * options_.db.page_size, '\0'));
  expect_refused_unchanged("neither meta page is valid");
}

TEST_F(DamagedFolder, RefusesAnEmptyLogAndDbBesideASnapshotFile) {
  const raft::SnapshotMetadata metadata{
      .conf_state = {}, .index = LogIndex(last_), .term = Term(1)};
  ASSERT_TRUE(wal::write_snap_file(disk_, kSnapPath, {.data = {}, .metadata = metadata}));
  ASSERT_TRUE(disk_.remove_all(kWalPath));
  put_file(disk_, kDbFile, "");
  expect_refused(disk_, options_, "has a snapshot at index");
}

void set_index(bolt::WriteTx& tx, LogIndex index, Term term) {
  bolt::Bucket& meta = *tx.bucket(bolt::schema::kMeta).value();
  ASSERT_TRUE(meta.put(bolt::schema::kConsistentIndex, base::big_endian(index.value)));
  ASSERT_TRUE(meta.put(bolt::schema::kTerm, base::big_endian(term.value)));
  ASSERT_TRUE(tx.commit());
}

// What etcdctl 3.4 makes of a backup of the cluster `before`: the log and the .snap file have the
// members of `after`, and the db keeps the old ones.
void restore_as_old_etcdctl(base::CrashFs& disk, const StartOptions& before,
                            const StartOptions& after) {
  const cluster::Bootstrap cluster = first_members_of(after);
  const LogIndex index(cluster.members.size());
  {
    auto old = recover(disk, before, base::null_logger());
    ASSERT_TRUE(old);
    apply_up_to(before.initial_cluster.size(), *old);
    bolt::WriteTx tx = old->db->begin_write().value();
    set_index(tx, index, Term(5));
  }
  wal::GoLog{.metadata = {cluster.local_id, cluster.cluster_id},
             .entries = apply::bootstrap_entries(cluster.members),
             .hard_state = {.term = Term(1), .vote = {}, .commit = index}}
      .replace(disk, kWalPath);
  raft::SnapshotMetadata metadata{.conf_state = {}, .index = index, .term = Term(1)};
  for (const cluster::Member& member : cluster.members)
    metadata.conf_state.voters.push_back(member.id);
  ASSERT_TRUE(wal::write_snap_file(disk, kSnapPath, {.data = {}, .metadata = metadata}));
  auto opened = wal::Wal::open(disk, kWalPath, {}, after.wal);
  ASSERT_TRUE(opened && opened->wal->save_snapshot({.index = index, .term = Term(1)}));
}

std::vector<MemberId> ids_in(const StartOptions& options) {
  std::vector<MemberId> ids;
  for (const cluster::Member& member : first_members_of(options).members) ids.push_back(member.id);
  return ids;
}

TEST(OldRestore, TakesTheMembersFromTheLog) {
  const std::vector<StartOptions> clusters = {cluster_of(1), cluster_of(3), cluster_of(1, "new"),
                                              cluster_of(3, "new")};
  for (const StartOptions& before : clusters) {
    for (const StartOptions& after : clusters) {
      base::CrashFs disk;
      restore_as_old_etcdctl(disk, before, after);
      for (int start = 0; start < 2; ++start) {
        const auto member = recover(disk, after, base::null_logger());
        ASSERT_TRUE(member) << describe(member.error());
        EXPECT_EQ(member->raft.conf_state.voters, ids_in(after));
        EXPECT_EQ(member->machine->cluster().membership().voters(), ids_in(after));
      }
    }
  }
}

// etcd 3.5 starts from such a restore, and leaves the old members in the db.
void run_as_etcd_35(base::CrashFs& disk, const StartOptions& options) {
  const raft::Entry entry{.term = Term(2), .index = LogIndex(2), .data = {}};
  auto opened = wal::Wal::open(disk, kWalPath, {LogIndex(1), Term(1)}, options.wal);
  const raft::HardState state{.term = entry.term, .vote = {}, .commit = entry.index};
  ASSERT_TRUE(opened && opened->wal->save(state, raft::Entries(std::vector{entry})));
  const auto db = bolt::Db::open(disk, kDbFile, options.db).value();
  bolt::WriteTx tx = db->begin_write().value();
  set_index(tx, entry.index, entry.term);
}

TEST(OldRestore, GivesNoVoteToOldMembersOfADbThatHasRunSince) {
  base::CrashFs disk;
  restore_as_old_etcdctl(disk, cluster_of(3), cluster_of(1));
  run_as_etcd_35(disk, cluster_of(1));
  const auto member = recover(disk, cluster_of(1), base::null_logger());
  ASSERT_TRUE(member) << describe(member.error());
  EXPECT_EQ(member->raft.conf_state.voters, ids_in(cluster_of(1)));
}

TEST(OldRestore, RefusesADbThatHasRunSinceAndDoesNotKnowTheMember) {
  base::CrashFs disk;
  restore_as_old_etcdctl(disk, cluster_of(1), cluster_of(1, "new"));
  run_as_etcd_35(disk, cluster_of(1, "new"));
  expect_refused(disk, cluster_of(1, "new"), "does not know member");
}

}  // namespace
}  // namespace etcd::node
