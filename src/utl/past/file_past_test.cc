#include "utl/past/file_past.h"

#include <gtest/gtest.h>

#include "datadir/kept_files.h"
#include "kube/testing/objects.h"
#include "utl/recover/copy.h"
#include "utl/restore/replaced_member.h"
#include "utl/testing/sample.h"
#include "wal/wal.h"

namespace etcd::utl {
namespace {

class FilePastTest : public ::testing::Test {
 protected:
  void put(const std::string& key, const std::string& value) {
    apply::PutRequest request;
    request.key = key;
    request.value = value;
    const std::string bytes = apply::testing::encode(request);
    log_.push_back(member_.next_entry(raft::EntryType::kNormal,
                                      apply::encode_internal(1, apply::RequestKind::kPut, bytes)));
    ASSERT_TRUE(member_.apply(log_.back()));
  }
  // Only the WAL has the second key.
  void put_two_keys() {
    put("flushed", "1");
    member_.settle();
    put("logged", "2");
  }

  void store(const std::string& db, const std::string& wal, LogIndex commit = LogIndex(1)) {
    files_ = std::make_unique<base::CrashFs>();
    ASSERT_TRUE(files_->make_directories(base::parent_path(db)));
    ASSERT_TRUE(files_->make_directories(base::parent_path(wal)));
    testing::write_file(*files_, db, member_.disk().contents("/db"));
    ASSERT_TRUE(wal::Wal::create(*files_, wal, {}, {.segment_bytes = 65536},
                                 {.hard_state = {.term = Term(9), .vote = {}, .commit = commit},
                                  .entries = raft::Entries(log_)}));
  }

  Result<std::string> values_in(const std::string& path, std::optional<Revision> at) {
    TRY_ASSIGN(const StoredFiles stored, find_stored_files(*files_, path, paths_));
    TRY_ASSIGN(const auto source, open_file_past(*files_, stored, at, {}));
    TRY_ASSIGN(const auto keys,
               source->read({.prefixes = {""}, .rewinds_terminating = true}, source->revision()));
    std::string values;
    for (const PastKeys::Entry* const entry : keys.in_order_of_creation())
      values += keys.read(*entry)->value;
    return values;
  }
  std::string read(const std::string& path, std::optional<Revision> at = {}) {
    ::testing::internal::CaptureStderr();
    const auto values = values_in(path, at);
    has_warned_ = ::testing::internal::GetCapturedStderr().find("Warning") != std::string::npos;
    return values.value_or("refused");
  }

  apply::testing::Replica member_;
  std::vector<raft::Entry> log_;
  std::unique_ptr<base::CrashFs> files_;
  std::optional<datadir::Paths> paths_;
  bool has_warned_ = false;
};

TEST_F(FilePastTest, FindsTheWalInEachLayout) {
  struct Layout {
    std::string set, db, wal, wal_dir = {};
  };
  put_two_keys();
  for (const Layout& layout :
       std::vector<Layout>{{"/d", "/member/snap/db", "/d/member/wal"},
                           {"/d", "/member/snap/db", "/w", "/w"},
                           {"/copy", "/snap/db", "/copy/wal"},
                           {"/d/member/damaged/7", "/snap/db", "/d/member/damaged/7/wal"},
                           {"/d/member/damaged/7", "/snap/db", "/d/member/wal/damaged/7/wal"},
                           {"/d/member/damaged/7", "/snap/db", "/w/damaged/7/wal", "/w"},
                           {"/d/member/snap/damaged/7", "/snap/db", "/d/member/damaged/7/wal"},
                           {"/d/before-2", "/snap/db", "/d/member/wal/before-2"},
                           {"/d/before-2", "/snap/db", "/w.before-2", "/w/"},
                           {"/d/member/before-2", "/snap/db", "/w/before-2", "/w"},
                           {"/d/member/snap/before-2", "/db", "/d/before-2/wal"}}) {
    store(layout.set + layout.db, layout.wal);
    paths_.reset();
    if (!layout.wal_dir.empty()) paths_.emplace("/d", layout.wal_dir);
    EXPECT_EQ(read(layout.set), "12") << layout.wal;
    EXPECT_EQ(read(layout.set + layout.db), "12") << layout.wal;
    EXPECT_FALSE(has_warned_);
  }
}

TEST_F(FilePastTest, WarnsInsteadOfUsingTheWalOfTheNewMember) {
  put_two_keys();
  for (const char* const db : {"/d/member/damaged/7/snap/db", "/d/member/snap/before-2/db"}) {
    store(db, "/d/member/wal");
    EXPECT_EQ(read(db), "1");
    EXPECT_TRUE(has_warned_) << db;
  }
}

TEST_F(FilePastTest, ExpectsNoWalBesideADatabaseThatWasReplacedAlone) {
  put_two_keys();
  store("/d/member/damaged/7/db", "/d/member/wal");
  EXPECT_EQ(read("/d/member/damaged/7"), "1");
  EXPECT_FALSE(has_warned_);
}

TEST_F(FilePastTest, RefusesAWalFromAnotherHistory) {
  put_two_keys();
  for (raft::Entry& entry : log_) entry.term = Term(9);
  store("/set/snap/db", "/set/wal");
  EXPECT_EQ(read("/set"), "refused");
  EXPECT_EQ(read("/set", Revision(2)), "1");
}

TEST_F(FilePastTest, RefusesADamagedWalUnlessTheDatabaseHasTheRevision) {
  put_two_keys();
  store("/set/snap/db", "/set/wal");
  const std::string segment = "/set/wal/0000000000000000-0000000000000000.wal";
  std::string bytes = files_->contents(segment);
  bytes.at(bytes.find("logged")) ^= 1;
  testing::write_file(*files_, segment, bytes);
  const auto newest = values_in("/set", {});
  ASSERT_FALSE(newest);
  EXPECT_TRUE(newest.error().detail.ends_with("use --at 2")) << newest.error().detail;
  EXPECT_EQ(read("/set", Revision(3)), "refused");
  EXPECT_EQ(read("/set", Revision(2)), "1");
}

TEST_F(FilePastTest, ReadsEachRevisionOfARecoverysCopyDespiteAPowerLoss) {
  put_two_keys();
  put("logged", "3");
  const datadir::Paths paths("/d");
  const auto keep = [&]() -> Result<std::string> {
    TRY_ASSIGN(const wal::LogContents log, wal::read_contents(*files_, paths.wal));
    const std::string copy = paths.snap + "/copy";
    TRY(copy_survivor_data(*files_, paths, log, copy, [](auto, auto) { return Status(); }));
    return datadir::KeptFiles(*files_, paths).keep_copy(copy, 7, {});
  };
  const auto values = [&](const std::string& set) {
    const std::string earlier = read(set, Revision(3));
    return earlier + " " + read(set);
  };
  bool is_done = false;
  for (std::uint64_t operation = 1; !is_done; ++operation) {
    for (const bool keeps_all : {false, true}) {
      SCOPED_TRACE(operation);
      store(paths.db, paths.wal);
      files_->sync_all();
      files_->lose_power_at(files_->operations() + operation);
      is_done = keep().has_value();
      files_->crash(keeps_all ? base::keep_all() : base::lose_all());
      if (is_done || files_->exists("/d/member/damaged/7/db")) {
        ASSERT_EQ(values("/d/member/damaged/7"), "12 13");
      }
      const std::string second = keep().value();
      ASSERT_EQ(values(second), "12 13");
      EXPECT_TRUE(!is_done || second == "/d/member/damaged/8");
      EXPECT_TRUE(files_->contents(paths.db) == member_.disk().contents("/db"));
    }
  }
}

TEST_F(FilePastTest, ReadsOnlyRevisionsThatItHas) {
  put_two_keys();
  store("/set/snap/db", "/set/wal");
  EXPECT_EQ(read("/set", Revision(2)), "1");
  EXPECT_EQ(read("/set", Revision(4)), "refused");
  EXPECT_EQ(read("/set/wal"), "refused");
}

TEST_F(FilePastTest, ReadsEntriesBeforeTheNewestSnapshotOfTheWal) {
  put_two_keys();
  store("/set/snap/db", "/set/wal");
  const raft::Entry& last = log_.back();
  const auto opened = wal::Wal::open(*files_, "/set/wal", {}, {.segment_bytes = 65536});
  ASSERT_TRUE(opened);
  ASSERT_TRUE(
      opened->wal->save(raft::HardState{.term = Term(9), .vote = {}, .commit = last.index}, {}));
  ASSERT_TRUE(opened->wal->save_snapshot(
      {.index = last.index, .term = last.term, .conf_state = raft::ConfState()}));
  EXPECT_EQ(read("/set"), "12");
}

TEST_F(FilePastTest, ChecksTheDigestOfASnapshot) {
  put_two_keys();
  store("/set/snap/db", "/set/wal");
  std::string snapshot = testing::snapshot_bytes(member_);
  testing::write_file(*files_, "/etcd.db", snapshot);
  EXPECT_EQ(read("/etcd.db"), "1");
  EXPECT_FALSE(has_warned_);
  snapshot.back() ^= 1;
  testing::write_file(*files_, "/etcd.db", snapshot);
  EXPECT_EQ(read("/etcd.db"), "refused");
}

TEST_F(FilePastTest, TakesTheLastVersionOfTheSameObjectBeforeItsDeletion) {
  using kube::testing::protobuf_object;
  const std::string last = protobuf_object({"a", {{"owner", "name"}}});
  const std::string marked = protobuf_object({"a", {}, true});
  for (const std::string& value : {protobuf_object({"a"}), last, marked, marked}) put("a", value);
  for (const std::string& value : {protobuf_object({"other"}), marked}) put("b", value);
  store("/set/snap/db", "/set/wal");
  EXPECT_EQ(read("/set"), last + marked);
}

TEST_F(FilePastTest, RefusesToCopyASurvivorWithAGapBeforeItsWal) {
  put_two_keys();
  store("/d/member/snap/db", "/d/member/wal");
  wal::LogContents log;
  log.begin.index = LogIndex(100);
  const Status copied =
      copy_survivor_data(*files_, datadir::Paths("/d"), log, "/copy.db", testing::kGoOn);
  ASSERT_FALSE(copied);
  EXPECT_EQ(copied.error().detail, "the database ends before the WAL begins");
}

TEST_F(FilePastTest, CountsNoWritesOfAForeignWalForAReplacedMember) {
  const auto revision = [&] {
    store("/d/member/snap/db", "/d/member/wal", log_.back().index);
    return read_replaced_member(*files_, datadir::Paths("/d")).value().state.revision;
  };
  put_two_keys();
  EXPECT_EQ(revision(), Revision(3));
  for (raft::Entry& entry : log_) entry.term = Term(9);
  EXPECT_EQ(revision(), Revision(2));
}

}  // namespace
}  // namespace etcd::utl
