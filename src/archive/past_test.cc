// What a look into the past finds is what a restore to that revision gives.
#include "archive/past.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "archive/folder_store.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/same_state.h"

namespace etcd::archive {
namespace {

Status go_on_looking(std::uint64_t, std::uint64_t) {
  return {};
}

class PastTest : public ::testing::Test {
 protected:
  void store_all() {
    for (int i = 0; i < 10; ++i) {
      member_.flush();
      member_.writer().step();
      clock_.advance_ms(1000);
    }
  }

  // Random writes in many log files, and a second base in their middle.
  void fill() {
    store_all();
    member_.write_base(store_);
    base::Rng rng(7);
    for (int i = 0; i < 400; ++i) {
      const Revision newest = member_.replica.machine().store().revision();
      member_.apply(
          member_.replica.next_entry(raft::EntryType::kNormal, testing::random_entry(rng, newest)));
      if (rng.one_in(10)) store_all();
      if (i == 200) member_.write_base(store_);
    }
    store_all();
    catalog_ = read_catalog(*store_.list(""));
  }

  PastState state(const Source& source) {
    return {.store = store_,
            .source = source,
            .files = disk_,
            .db_path = "/base.db",
            .progress = go_on_looking};
  }

  // The live keys of the db that a restore gives.
  std::map<std::string, std::string> restored_keys(const Source& source) {
    const Status removed = disk_.remove("/restored.db");
    EXPECT_TRUE(rebuild({.store = store_,
                         .files = disk_,
                         .chain = *source.history,
                         .base = *source.base,
                         .goal = source.goal},
                        "/restored.db", go_on_looking));
    const auto db = *bolt::Db::open_existing(disk_, "/restored.db", apply::testing::small_db());
    std::map<std::string, std::string> keys;
    for (const auto& [id, kv] : testing::records_of(db->begin_read(), bolt::schema::kKey)) {
      const std::string key(mvcc::decode_key_value(kv)->key);
      keys.erase(key);
      if (!mvcc::parse_revision_key(id)->tombstone) keys.emplace(key, kv);
    }
    return keys;
  }

  testing::TestClock clock_;
  base::CrashFs disk_;
  FolderStore store_{disk_, "/archive",
                     [this](const std::string&) { return clock_.wall_ns() / 1'000'000; }};
  testing::ArchivedReplica member_{store_, clock_, 1};
  std::vector<Chain> catalog_;
};

TEST_F(PastTest, FindsTheKeysThatARestoreGives) {
  fill();
  const std::int64_t newest = member_.replica.machine().store().revision().value;
  ASSERT_GT(newest, 100);
  for (std::int64_t revision = 5; revision <= newest; revision += 37) {
    const auto source = find_target(store_, catalog_, {.revision = Revision(revision)});
    ASSERT_TRUE(source) << source.error().detail;
    const auto expected = restored_keys(*source);
    std::map<std::string, std::string> keys;
    const auto apply = [&](const mvcc::Change& change) {
      const std::string key(mvcc::decode_key_value(change.kv)->key);
      keys.erase(key);
      if (!change.id.tombstone) keys.emplace(key, change.kv);
      return Status();
    };
    const Status visited = visit_past_state(state(*source), {apply, [](std::string_view) {}});
    ASSERT_TRUE(visited) << visited.error().detail;
    EXPECT_EQ(keys, expected) << revision;
    for (char letter = 'a'; letter < 'a' + 20; ++letter) {
      const std::string key(1, letter);
      const auto one = past_key(state(*source), key);
      ASSERT_TRUE(one) << one.error().detail;
      EXPECT_EQ(one->value_or(""), expected.contains(key) ? expected.at(key) : "") << revision;
    }
  }
  EXPECT_FALSE(disk_.exists("/base.db"));
}

TEST_F(PastTest, RefusesADamagedCopy) {
  fill();
  const Base& base = catalog_[0].bases[1];
  std::string part = *store_.get(base.parts.at(0));
  part[part.size() / 2] ^= 1;
  ASSERT_TRUE(store_.put(base.parts.at(0), part));
  const Source source = find_target(store_, catalog_, {.revision = base.revision}).value();
  const auto found = past_key(state(source), "no such key");
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().code, Errc::kCorrupt);
  EXPECT_FALSE(disk_.exists("/base.db"));
}

TEST_F(PastTest, VisitsEachChangeOnceWithItsTime) {
  fill();
  const auto to = find_target(store_, catalog_, {});
  ASSERT_TRUE(to);
  std::map<std::string, std::string> visited;
  std::int64_t last_ms = 0;
  const auto visit = [&](const mvcc::Change& change, const Moment& moment) -> Status {
    const std::string id(mvcc::RevisionKey(change.id).view());
    EXPECT_TRUE(visited.empty() || id > visited.rbegin()->first);
    visited.emplace(id, change.kv);
    EXPECT_GE(moment.time_ms, last_ms);
    last_ms = moment.time_ms;
    return {};
  };
  ASSERT_TRUE(past_changes(store_, *to->history, {}, {visit}));
  EXPECT_GT(last_ms, testing::TestClock::kStartNs / 1'000'000);
  // The member has compacted some of them.
  for (const auto& [id, kv] :
       testing::records_of(member_.replica.db().begin_read(), bolt::schema::kKey))
    EXPECT_EQ(visited[id], kv);
}

// Somebody has removed a file between two bases.
TEST_F(PastTest, ReportsAGap) {
  fill();
  const std::vector<const LogFile*> logs = logs_from(catalog_[0], catalog_[0].bases[0].index);
  const auto missing =
      std::ranges::find_if(logs, [](const LogFile* file) { return file->revision > Revision(50); });
  const LogFile before = **(missing - 1);
  const LogFile after = **(missing + 1);
  ASSERT_LT(after.revision, catalog_[0].bases[1].revision);
  ASSERT_TRUE(store_.remove((*missing)->name));
  catalog_ = read_catalog(*store_.list(""));

  const auto find = [&](const Target& target) { return find_target(store_, catalog_, target); };
  EXPECT_TRUE(find({.revision = before.revision}));
  EXPECT_EQ(find({.revision = after.revision}).error().code, Errc::kNotExist);
  EXPECT_TRUE(find({.time_ms = before.time_ms}));
  const auto at_gap = find({.time_ms = after.time_ms});
  ASSERT_FALSE(at_gap);
  EXPECT_NE(
      at_gap.error().detail.find("gap between revision " + std::to_string(before.revision.value)),
      std::string::npos)
      << at_gap.error().detail;
  EXPECT_TRUE(find({.revision = catalog_[0].bases[1].revision}));

  const auto newest = find({});
  bool sees_later = false;
  const auto visit = [&](const mvcc::Change& change, const Moment&) -> Status {
    sees_later |= change.id.revision.main == after.revision;
    return {};
  };
  ASSERT_TRUE(past_changes(store_, *newest->history, {}, {visit}));
  EXPECT_TRUE(sees_later);
}

}  // namespace
}  // namespace etcd::archive
