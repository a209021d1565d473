#include "archive/checker.h"

#include <gtest/gtest.h>

#include "archive/base_writer.h"
#include "archive/folder_store.h"
#include "archive/keeper.h"
#include "archive/target.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/troubled_store.h"
#include "archive/zstd.h"
#include "base/testing/kept_lines.h"

namespace etcd::archive {
namespace {

using testing::ArchivedReplica;
using testing::TestClock;

// A member with an archive that is looked after.
class Kept : public ::testing::Test {
 protected:
  Kept() { make_keeper({.age_ms = 600'000, .bases = 2, .needs_check = true}); }

  void make_keeper(const Keep& keep) {
    Keeper::Options options;
    options.cluster = apply::testing::test_options().cluster;
    options.base_interval_ns = 60'000'000'000;
    options.tidy_interval_ns = tidy_interval_ns_;
    options.keep = keep;
    options.check_path = "/check";
    keeper_ = std::make_unique<Keeper>(
        store_, disk_, member_.writer(), std::move(options),
        Keeper::Dependencies{
            .read_db = [this](auto done) { done(member_.read_db()); },
            .hash =
                [this](Revision revision, auto done) {
                  asked_ = {revision, std::move(done)};
                  if (answers_hashes_) answer_hash();
                },
            .is_checker = [this] { return is_checker_; },
            .has_free_space = [this](std::uint64_t size) { return has_space_(size); },
            .longest_retention = [this](const Keep& own) { return longest_(own); }},
        member_.metrics, clock_, log_.logger);
  }

  void answer_hash() { asked_.second(has_hashes_ ? member_.hash(asked_.first) : std::nullopt); }

  void run_for_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      member_.apply_random(rng_);
      member_.flush();
      member_.writer().step();
      keeper_->step();
      clock_.advance_ms(1000);
    }
  }

  void lose_storage() {
    disk_.set_fault_rule([](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (!call.path.starts_with("/archive")) return std::nullopt;
      return base::Fault{};
    });
  }

  // Three processes write a chain each, and nothing is joined or removed meanwhile.
  void write_three_chains() {
    tidy_interval_ns_ = 3'600'000'000'000;
    for (int process = 0; process < 3; ++process) {
      keeper_.reset();
      member_.restart(store_);
      make_keeper({});
      run_for_seconds(65);
    }
    ASSERT_EQ(catalog().size(), 3u);
  }
  // The last files of a process arrive after its successor has continued the chain without them.
  void write_a_side_branch(int after_seconds) {
    tidy_interval_ns_ = 3'600'000'000'000;
    make_keeper({});
    run_for_seconds(after_seconds);
    const std::vector<LogFile> logs = catalog().front().logs;
    std::map<std::string, std::string> late;
    for (auto file = logs.end() - 4; file != logs.end(); ++file) {
      late[file->name] = store_.get(file->name).value();
      ASSERT_TRUE(store_.remove(file->name));
    }
    keeper_.reset();
    member_.restart(store_);
    make_keeper({});
    run_for_seconds(130);
    for (const auto& [name, content] : late) ASSERT_TRUE(store_.put(name, content));
    ASSERT_EQ(find_histories(store_, catalog()).value().front()->side_branches.size(), 1u);
  }
  void keep_only_the_newest_base() {
    tidy_interval_ns_ = 10'000'000'000;
    is_checker_ = false;
    make_keeper({.age_ms = 0, .bases = 1, .needs_check = false});
    run_for_seconds(11);
  }

  std::vector<Chain> catalog() { return read_catalog(store_.list("").value()); }
  void expect_newest_restores() {
    const auto newest = find_target(store_, catalog(), {});
    ASSERT_TRUE(newest) << describe(newest.error());
    const auto restored = check_log_after(check_of(*newest->history, *newest->base));
    ASSERT_TRUE(restored) << describe(restored.error());
    EXPECT_EQ(restored->revision, member_.writer().writing()->stored.revision);
  }
  void expect_one_stretch() {
    const std::vector<HistoryPtr> histories = find_histories(store_, catalog()).value();
    EXPECT_EQ(histories.size(), 1u);
    EXPECT_EQ(stretches_of(*histories.front()).size(), 1u);
  }
  Check check_of(const Chain& chain, const Base& base) {
    return {store_, disk_, chain, base, "/check", [](auto, auto) { return Status(); }};
  }

  TestClock clock_;
  base::CrashFs disk_;
  FolderStore folder_{
      disk_, "/archive", [this](const std::string& path) {
        return changed_.try_emplace(path, clock_.wall_ms() - storage_lag_ms_).first->second;
      }};
  testing::TroubledStore store_{folder_};
  std::map<std::string, std::int64_t> changed_;
  std::int64_t storage_lag_ms_ = 0;
  ArchivedReplica member_{store_, clock_, 1};
  base::Rng rng_{1};
  base::KeptLog log_;
  std::int64_t tidy_interval_ns_ = 10'000'000'000;
  bool is_checker_ = true;
  bool answers_hashes_ = true;
  bool has_hashes_ = true;
  std::function<bool(std::uint64_t)> has_space_ = [](std::uint64_t) { return true; };
  std::pair<Revision, Question<std::optional<BaseHash>>::Done> asked_;
  std::function<std::optional<Keep>(const Keep&)> longest_ = [](const Keep& own) { return own; };
  std::unique_ptr<Keeper> keeper_;
};

TEST_F(Kept, MakesChecksJoinsAndRemoves) {
  run_for_seconds(2400);
  const std::vector<Chain> chains = catalog();
  ASSERT_EQ(chains.size(), 1u);
  const Chain& chain = chains[0];
  EXPECT_GE(chain.bases.size(), 10u);
  EXPECT_LE(chain.bases.size(), 13u) << "older ones are removed";
  EXPECT_LT(chain.logs.size(), 150u) << "small files are joined";
  const auto checked = std::ranges::count_if(chain.bases, &Base::is_checked);
  EXPECT_GE(checked, 9);
  EXPECT_TRUE(log_.has("archive checked by restoring"));
  EXPECT_FALSE(log_.has("failed")) << log_.text();
  EXPECT_FALSE(disk_.exists("/check"));
}

TEST_F(Kept, ExpiresFilesByTheLongestRetentionAndLogsIt) {
  write_three_chains();
  const auto chains_left_with = [&](std::optional<Keep> longest) {
    longest_ = [longest](const Keep&) { return longest; };
    keep_only_the_newest_base();
    return catalog().size();
  };
  EXPECT_EQ(chains_left_with(std::nullopt), 3u);
  EXPECT_EQ(chains_left_with(Keep{.age_ms = INT64_MAX, .bases = 1, .needs_check = false}), 3u);
  EXPECT_FALSE(log_.has("removing expired files"));
  EXPECT_EQ(chains_left_with(Keep{.age_ms = 1000, .bases = 1, .needs_check = false}), 1u);
  EXPECT_TRUE(log_.has(R"("archive-keep":"1s")")) << log_.text();
}

TEST_F(Kept, JoinsNoFilesThatItRemoves) {
  write_three_chains();
  keep_only_the_newest_base();
  EXPECT_EQ(catalog().size(), 1u);
  expect_newest_restores();
}

// Another member joins files or checks a base meanwhile, or a slow storage finishes an old call.
TEST_F(Kept, TakesNoLateObjectOfARemovedChainForAnotherHistory) {
  write_three_chains();
  const Chain first = catalog().front();
  std::map<std::string, std::string> late = {
      {first.bases.at(0).folder + std::string(kBaseChecked), "{}"}};
  for (const std::string& name :
       {first.logs.front().name, first.logs.back().name, first.bases.at(0).parts.at(0)})
    late[name] = store_.get(name).value();
  keep_only_the_newest_base();
  run_for_seconds(20);
  for (const auto& [name, content] : late) {
    SCOPED_TRACE(name);
    ASSERT_TRUE(store_.put(name, content));
    ASSERT_EQ(catalog().size(), 2u);
    expect_newest_restores();
    run_for_seconds(20);
    EXPECT_EQ(catalog().size(), 1u);
  }
  EXPECT_FALSE(log_.has("another history")) << log_.text();
}

// The files that would expire are a reader's only proof that the branch is not another history.
TEST_F(Kept, ExpiresNothingAfterASideBranchUntilItsNoteIsStored) {
  write_a_side_branch(30);
  store_.set_rule([](const std::string& name) {
    using Trouble = testing::TroubledStore::Trouble;
    return name.find("/includes/") != name.npos ? Trouble::kFails : Trouble::kNone;
  });
  keep_only_the_newest_base();
  run_for_seconds(20);
  expect_one_stretch();
  EXPECT_TRUE(log_.has("failed to note side branches")) << log_.text();

  store_.set_rule({});
  for (int second = 0; second < 30; ++second) {
    run_for_seconds(1);
    expect_one_stretch();
  }
  EXPECT_EQ(catalog().size(), 1u);
  expect_newest_restores();
}

TEST_F(Kept, NotesASideBranchSoonAfterItsWriterHasLagged) {
  using Trouble = testing::TroubledStore::Trouble;
  write_a_side_branch(30);
  run_for_seconds(20);
  const std::size_t chains = catalog().size();
  ASSERT_TRUE(catalog().back().inclusions.empty());
  store_.set_rule([](const std::string&) { return Trouble::kFails; });
  run_for_seconds(6);
  store_.set_rule({});
  run_for_seconds(8);
  ASSERT_EQ(catalog().size(), chains);
  EXPECT_EQ(catalog().back().inclusions.size(), 1u);
}

TEST_F(Kept, RemovesOldFilesFromAStorageThatIsTooFullForANote) {
  write_a_side_branch(210);
  ASSERT_EQ(catalog().front().bases.size(), 4u);
  store_.set_rule([](const std::string&) { return testing::TroubledStore::Trouble::kFullDisk; });
  keep_only_the_newest_base();
  EXPECT_EQ(catalog().front().bases.size(), 1u);
  expect_one_stretch();
}

// A clone may have stopped long ago, and still have a state that can be restored.
TEST_F(Kept, OffersAnOldBranchWithABaseAsAChoice) {
  write_three_chains();
  const Base base = catalog().front().bases.back();
  std::map<std::string, std::string> objects;
  const std::vector<StoredObject> listed = store_.list(base.folder).value();
  for (const StoredObject& object : listed) objects[object.name] = store_.get(object.name).value();
  keep_only_the_newest_base();
  for (const auto& [name, content] : objects) ASSERT_TRUE(store_.put(name, content));
  EXPECT_EQ(find_histories(store_, catalog()).value().size(), 2u);
}

TEST_F(Kept, RemovesOldFilesThatACrashLeftUnfinished) {
  const std::string cluster = "/archive/" + cluster_folder(apply::testing::test_options().cluster);
  for (const char* name : {"old", "recent"}) {
    ASSERT_TRUE(disk_.make_directories(cluster + name));
    ASSERT_TRUE(disk_.open(cluster + name + "/part.tmp", base::OpenMode::kCreateNew));
  }
  changed_[cluster + "old/part.tmp"] = clock_.wall_ns() / 1'000'000 - 3'600'000;
  EXPECT_TRUE(store_.list("").value().empty());
  run_for_seconds(30);
  EXPECT_FALSE(disk_.exists(cluster + "old"));
  EXPECT_TRUE(disk_.exists(cluster + "recent/part.tmp"));
}

// As those of a busy cluster with a small db. What is not checked is not removed either.
TEST_F(Kept, ChecksBasesThatComeMoreOftenThanItLooks) {
  tidy_interval_ns_ = 300'000'000'000;
  make_keeper({.age_ms = 120'000, .bases = 2, .needs_check = true});
  run_for_seconds(1250);  // makes 21
  const std::vector<Chain> chains = catalog();
  const std::vector<Base>& bases = chains.at(0).bases;
  EXPECT_GE(std::ranges::count_if(bases, &Base::is_checked), 4);
  EXPECT_LT(bases.size(), 15u) << "older ones are removed";
}

TEST_F(Kept, ExpiresByTheClockOfTheStorageAfterACheck) {
  storage_lag_ms_ = 86'400'000;
  make_keeper({.age_ms = 3'600'000, .bases = 1, .needs_check = true});
  run_for_seconds(200);  // This makes four bases.
  EXPECT_GE(catalog().at(0).bases.size(), 3U);
}

TEST_F(Kept, DropsTheCopyForAChainThatItHasLeft) {
  run_for_seconds(2);
  answers_hashes_ = false;
  run_for_seconds(62);  // It has the db, and waits for its hash.
  member_.writer().set_turn(false);
  member_.writer().step();
  answer_hash();
  keeper_->step();
  EXPECT_EQ(catalog().at(0).bases.size(), 1u);
}

// After a crash, a base without the log before it would look like missing files.
TEST_F(Kept, StoresNoBaseAheadOfTheLog) {
  run_for_seconds(58);
  store_.set_rule([](const std::string& name) {
    using Trouble = testing::TroubledStore::Trouble;
    return name.find("/log/") == std::string::npos ? Trouble::kNone : Trouble::kFails;
  });
  run_for_seconds(6);
  EXPECT_EQ(catalog().at(0).bases.size(), 1u);
  store_.set_rule({});
  run_for_seconds(3);
  EXPECT_EQ(catalog().at(0).bases.size(), 2u);
}

TEST_F(Kept, BeginsAnewAfterTheArchiveWasRemoved) {
  run_for_seconds(30);
  const std::vector<StoredObject> objects = store_.list("").value();
  for (const StoredObject& object : objects) ASSERT_TRUE(store_.remove(object.name));
  run_for_seconds(15);
  expect_newest_restores();
  EXPECT_EQ(member_.metric("damage_found_total"), 1);
  EXPECT_NEAR(member_.metric("damage_found_time_seconds"),
              static_cast<double>(clock_.wall_ms()) / 1e3, 15);
}

TEST_F(Kept, ReportsTheHistoryOfATwinAndLeavesItAlone) {
  ArchivedReplica twin(store_, clock_, 2);
  twin.apply_random(rng_, 50);
  twin.writer().step();
  twin.write_base(store_);
  const std::vector<StoredObject> theirs = store_.list("").value();
  make_keeper({.age_ms = 60'000, .bases = 1, .needs_check = true});
  run_for_seconds(1);
  EXPECT_EQ(log_.count("the archive has another history"), 1u) << log_.text();
  run_for_seconds(400);
  EXPECT_EQ(log_.count("the archive has another history"), 1u) << log_.text();
  EXPECT_EQ(member_.metric("foreign_histories"), 1);
  EXPECT_LE(catalog().at(1).bases.size(), 3u);
  for (const StoredObject& object : theirs) {
    EXPECT_TRUE(store_.get(object.name)) << object.name;
    ASSERT_TRUE(store_.remove(object.name));
  }
  run_for_seconds(15);
  EXPECT_EQ(member_.metric("foreign_histories"), 0);
}

TEST_F(Kept, ReadsEachCopyBeforeItMarksItAndReplacesADamagedOne) {
  tidy_interval_ns_ = 35'000'000'000;
  make_keeper({.age_ms = 600'000, .bases = 2, .needs_check = true});
  run_for_seconds(64);
  const Base second = catalog().at(0).bases.at(1);
  ASSERT_FALSE(second.is_checked);
  ASSERT_TRUE(store_.put(second.parts.at(0), store_.get(second.parts.at(0))->substr(0, 100)));
  run_for_seconds(55);
  const std::vector<Base> bases = catalog().at(0).bases;
  ASSERT_EQ(bases.size(), 3u);
  EXPECT_TRUE(bases[1].is_damaged && !bases[1].is_checked);
  EXPECT_TRUE(bases[2].is_checked);
  EXPECT_EQ(log_.count("archive check failed"), 1u) << log_.text();
}

TEST_F(Kept, AddsNoLinesToAnOutageThatIsLogged) {
  run_for_seconds(30);
  lose_storage();
  run_for_seconds(600);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
  disk_.set_fault_rule({});
  run_for_seconds(60);
  EXPECT_EQ(member_.log.count("\"archiving\""), 2u);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
}

// The other member may reach the storage, so it has nothing to report.
TEST_F(Kept, LogsItsFailuresWhileAnotherMemberWrites) {
  run_for_seconds(30);
  lose_storage();
  run_for_seconds(20);
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u);
  member_.writer().set_turn(false);
  run_for_seconds(20);
  EXPECT_TRUE(log_.has("failed to list the archive")) << log_.text();
}

// As after a disk was unmounted for a while.
TEST_F(Kept, MakesABaseAfterAGapInTheLog) {
  run_for_seconds(25);
  const std::vector<Chain> before = catalog();
  const std::vector<LogFile>& logs = before.at(0).logs;
  ASSERT_GT(logs.size(), 6u);
  for (std::size_t i = logs.size() - 5; i < logs.size() - 2; ++i)
    ASSERT_TRUE(store_.remove(logs[i].name));
  run_for_seconds(15);
  expect_newest_restores();
  EXPECT_TRUE(log_.has("files are missing in the archive")) << log_.text();
}

TEST_F(Kept, MakesABaseAfterADamagedFile) {
  run_for_seconds(5);
  const std::string damaged = catalog().at(0).logs.at(1).name;
  ASSERT_TRUE(store_.put(damaged, "damaged"));
  run_for_seconds(20);
  const std::vector<Chain> chains = catalog();
  EXPECT_EQ(chains.at(0).bases.size(), 2u) << "the next one is due after a minute";
  EXPECT_TRUE(log_.has("failed to join files of the archive")) << log_.text();
  EXPECT_TRUE(log_.has(damaged)) << log_.text();
  run_for_seconds(20);
  EXPECT_EQ(catalog().at(0).bases.size(), 2u) << "one is enough";
}

// To free space, an operator keeps less.
TEST_F(Kept, RemovesOldFilesFromAFullStorage) {
  run_for_seconds(600);
  EXPECT_GE(catalog().at(0).bases.size(), 9u);
  store_.set_rule([](const std::string& name) {
    using Trouble = testing::TroubledStore::Trouble;
    return name.ends_with(kBaseChecked) ? Trouble::kNone : Trouble::kFullDisk;
  });
  run_for_seconds(60);
  make_keeper({.age_ms = 120'000, .bases = 2, .needs_check = true});
  run_for_seconds(140);
  EXPECT_LE(catalog().at(0).bases.size(), 4u);
  EXPECT_LE(log_.count("failed to store a copy of the db in the archive"), 2u) << "both keepers";
  EXPECT_EQ(member_.log.count("archive cannot be written"), 1u) << member_.log.text();
  const std::size_t begun = member_.log.count("\"archiving\"");
  store_.set_rule({});
  run_for_seconds(30);
  EXPECT_EQ(member_.log.count("\"archiving\""), begun + 1) << member_.log.text();
}

// The server has no hash if a compaction has overtaken the question.
TEST_F(Kept, ChecksBasesAfterOneWithoutAHash) {
  run_for_seconds(90);
  has_hashes_ = false;
  run_for_seconds(60);
  has_hashes_ = true;
  run_for_seconds(150);
  const std::vector<Chain> chains = catalog();
  const std::vector<Base>& bases = chains.at(0).bases;
  EXPECT_TRUE(std::ranges::any_of(bases, [](const Base& base) { return !base.is_checked; }));
  EXPECT_TRUE(bases.at(bases.size() - 2).is_checked);
  EXPECT_FALSE(log_.has("failed")) << log_.text();
}

TEST_F(Kept, StopsACheckThatWouldFillTheDisk) {
  int space_lasts = 3;
  has_space_ = [&](std::uint64_t) { return --space_lasts > 0; };
  run_for_seconds(100);
  EXPECT_EQ(log_.count("the archive could not be checked"), 1u) << log_.text();
  EXPECT_FALSE(disk_.exists("/check"));
  EXPECT_FALSE(catalog().at(0).bases.at(0).is_checked);
  has_space_ = [](std::uint64_t) { return true; };
  run_for_seconds(20);
  EXPECT_TRUE(catalog().at(0).bases.at(0).is_checked);
}

auto unreadable(const Base& copy) {
  return [path = "/archive/" + copy.parts.at(0)](const base::FileOperation& call) {
    const bool fails = call.path == path && call.call == base::FileCall::kRead;
    return fails ? std::optional(base::Fault{}) : std::nullopt;
  };
}

TEST_F(Kept, KeepsACheckedBaseUntilAnotherCheckedBaseCoversTheRetention) {
  make_keeper({.age_ms = 0, .bases = 2, .needs_check = true});
  run_for_seconds(50);
  const std::string first = catalog().at(0).bases.at(0).folder;
  is_checker_ = false;
  run_for_seconds(20);
  disk_.set_fault_rule(unreadable(catalog().at(0).bases.at(1)));
  is_checker_ = true;
  run_for_seconds(90);
  EXPECT_TRUE(catalog().at(0).bases.back().is_checked);
  EXPECT_EQ(catalog().at(0).bases.at(0).folder, first);
  run_for_seconds(60);
  EXPECT_NE(catalog().at(0).bases.at(0).folder, first);
}

TEST_F(Kept, ChecksTheLogAfterABaseThatBecomesReadableAgain) {
  run_for_seconds(5);
  disk_.set_fault_rule(unreadable(catalog().at(0).bases.at(0)));
  run_for_seconds(75);
  ASSERT_TRUE(catalog().at(0).bases.at(1).is_checked);
  ASSERT_TRUE(store_.put(catalog().at(0).logs.at(0).name, "damaged"));
  disk_.set_fault_rule({});
  run_for_seconds(35);
  EXPECT_TRUE(log_.has("archive check failed"));
}

TEST_F(Kept, RepeatsACheckDuringWhichAnotherMemberHasJoinedTheLog) {
  run_for_seconds(50);
  std::string name;
  std::string content;
  has_space_ = [&](std::uint64_t) {
    if (!name.empty()) return true;
    name = catalog().at(0).logs.at(0).name;
    content = store_.get(name).value();
    return store_.remove(name).has_value();
  };
  for (int i = 0; i < 60 && name.empty(); ++i) run_for_seconds(1);
  EXPECT_FALSE(catalog().at(0).bases.at(1).is_checked);
  ASSERT_TRUE(store_.put(name, content));
  run_for_seconds(15);
  EXPECT_TRUE(catalog().at(0).bases.at(1).is_checked);
  EXPECT_FALSE(log_.has("archive check failed"));
}

TEST_F(Kept, CountsNoDamageIfAnotherMemberExpiresTheBaseThatItChecks) {
  run_for_seconds(5);
  const std::string folder = catalog().at(0).bases.at(0).folder;
  bool has_expired = false;
  has_space_ = [&](std::uint64_t) {
    const std::vector<StoredObject> objects = store_.list(folder).value();
    for (const StoredObject& object : objects) has_expired = store_.remove(object.name).has_value();
    return true;
  };
  store_.set_rule([&](const std::string& name) {
    EXPECT_FALSE(name.ends_with(kBaseDamaged));
    return testing::TroubledStore::Trouble::kNone;
  });
  for (int i = 0; i < 60 && !has_expired; ++i) run_for_seconds(1);
  ASSERT_TRUE(has_expired);
  EXPECT_FALSE(log_.has("archive check failed"));
}

TEST_F(Kept, CountsNoDamageIfAnotherMemberExpiresTheFilesThatItJoins) {
  write_three_chains();
  tidy_interval_ns_ = 10'000'000'000;
  is_checker_ = false;
  make_keeper({});
  bool has_expired = false;
  longest_ = [&](const Keep&) {  // The keeper asks between its listing and the joining.
    const Chain first = catalog().at(0);
    for (const LogFile& file : first.logs) has_expired = store_.remove(file.name).has_value();
    return std::optional<Keep>();
  };
  run_for_seconds(11);
  ASSERT_TRUE(has_expired);
  EXPECT_EQ(member_.metric("damage_found_total"), 0);
  EXPECT_FALSE(log_.has("failed to join"));
}

TEST_F(Kept, ChecksNewerBasesIfAnOldBaseCannotBeChecked) {
  run_for_seconds(5);
  const std::string part = "/archive/" + catalog().at(0).bases.at(0).parts.at(0);
  int attempts = 0;
  disk_.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (call.path != part || call.call != base::FileCall::kRead) return std::nullopt;
    ++attempts;
    return base::Fault{};
  });
  run_for_seconds(75);
  EXPECT_TRUE(catalog().at(0).bases.at(1).is_checked);
  attempts = 0;
  run_for_seconds(200);
  EXPECT_LE(attempts, 4) << "the pauses grow";
  const Base first = catalog().at(0).bases.at(0);
  EXPECT_FALSE(first.is_checked || first.is_damaged);
  EXPECT_TRUE(log_.has("the archive could not be checked"));
  disk_.set_fault_rule({});
  run_for_seconds(200);
  EXPECT_TRUE(catalog().at(0).bases.at(0).is_checked);
}

TEST_F(Kept, RestoresTheNewestStateToCheckIt) {
  run_for_seconds(70);
  const std::vector<Chain> chains = catalog();
  const Base& base = *first_base(chains.at(0));
  const Check check = check_of(chains[0], base);
  const auto restored = check_log_after(check);
  ASSERT_TRUE(restored) << describe(restored.error());
  EXPECT_EQ(restored->revision, member_.writer().writing()->stored.revision);
  EXPECT_FALSE(disk_.exists("/check"));
  ASSERT_TRUE(store_.put(chains[0].logs.back().name, "damaged"));
  EXPECT_EQ(check_log_after(check).error().code, Errc::kCorrupt);
  EXPECT_FALSE(disk_.exists("/check"));
}

TEST_F(Kept, NoticesALogThatLeadsElsewhere) {
  run_for_seconds(80);
  const std::vector<Chain> chains = catalog();
  for (const LogFile& file : chains.at(0).logs) {
    const std::string log = decompress(store_.get(file.name).value(), kMaxLogBytes).value();
    std::vector<Delta> deltas = read_log(log).value();
    std::string other;
    for (Delta& delta : deltas) {
      delta.changes.clear();
      append_delta(other, delta);
    }
    ASSERT_TRUE(store_.put(file.name, compress(other)));
  }
  run_for_seconds(70);
  EXPECT_TRUE(log_.has("archive check failed"));
}

TEST_F(Kept, LogsABaseOfAnotherKeyWithoutCountingDamage) {
  run_for_seconds(5);
  const std::string folder = "/archive/" + catalog().at(0).bases.at(0).folder;
  disk_.set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
    if (!call.path.starts_with(folder) || call.call != base::FileCall::kRead) return std::nullopt;
    return base::Fault{Errc::kUnsupported};
  });
  run_for_seconds(10);
  EXPECT_EQ(log_.count("archive check failed"), 1u) << log_.text();
  EXPECT_EQ(member_.metric("damage_found_total"), 0);
  const Base base = catalog().at(0).bases.at(0);
  EXPECT_FALSE(base.is_checked || base.is_damaged);
}

// As after a snapshot from the leader, in a cluster that is idle afterwards.
TEST_F(Kept, BeginsAgainIfNoDeltaLeadsToTheDb) {
  run_for_seconds(58);
  member_.apply_random(rng_, 3);
  (void)member_.replica.machine().take_delta();
  for (int second = 0; second < 45; ++second) {
    member_.writer().step();
    keeper_->step();
    clock_.advance_ms(1000);
  }
  EXPECT_EQ(catalog().back().bases.back().index, member_.replica.machine().applied());
  expect_newest_restores();
}

}  // namespace
}  // namespace etcd::archive
