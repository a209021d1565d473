#include "archive/key_rules.h"

#include <gtest/gtest.h>

#include "archive/succession.h"
#include "archive/target.h"
#include "archive/testing/modelled_cluster.h"

namespace etcd::archive {
namespace {

// Each start is a new process of one member, which keeps its data.
class KeyRules : public ::testing::Test {
 protected:
  static constexpr ClusterId kCluster{0xa1};

  void start(std::initializer_list<int> keys, const Keep& keep = {.age_ms = 3'600'000}) {
    keeper_.reset();
    auto store = testing::Route::open(storage_, testing::test_keys(keys),
                                      {.before_put = [this](const auto&) { ++changes_; },
                                       .before_removal = [this](const auto&) { ++changes_; }});
    member_.restart(*store);
    store_ = std::move(store);
    keeper_ = std::make_unique<Keeper>(
        *store_, member_.replica.disk(), member_.writer(),
        Keeper::Options{.cluster = kCluster,
                        .base_interval_ns = base_interval_ns_,
                        .tidy_interval_ns = 7'000'000'000,
                        .keep = keep,
                        .check_path = "/check"},
        Keeper::Dependencies{
            .read_db = [this](auto done) { done(member_.read_db()); },
            .hash = [this](Revision revision, auto done) { done(member_.hash(revision)); },
            .is_checker = [] { return true; },
            .has_free_space = [](std::uint64_t) { return true; }},
        member_.metrics, clock_, member_.log.logger);
    changes_ = 0;
    run_for_seconds(20);
  }

  void run_for_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      storage_.now_ms = clock_.wall_ms();
      member_.apply_random(rng_);
      member_.flush();
      member_.writer().step();
      keeper_->step();
      clock_.advance_ms(1000);
    }
  }

  // Stores a base of another process, of which only the name counts.
  void add_base(ClusterId cluster, std::uint32_t number, Lock lock) {
    const Chain chain{
        .cluster = cluster, .number = number, .version = 2, .id = ChainId{9} << 32, .history = 9};
    const Base base{.index = LogIndex(5000), .revision = Revision(5000), .writer = 9};
    const std::string name = base_folder(chain, base) + std::string(kBaseDescription);
    storage_.objects[lock == Lock::kNone ? name : name + std::string(kEncryptedSuffix)] = {};
  }

  std::size_t stored_bases() const { return member_.log.count("stored a copy of the db"); }
  bool restores_newest_with(std::initializer_list<int> keys) {
    const auto store = testing::Route::open(storage_, testing::test_keys(keys), {});
    const auto source = find_target(*store, read_catalog(store->list("").value()), {});
    if (!source) return false;
    base::CrashFs disk;
    const auto state =
        rebuild({.store = *store, .files = disk, .chain = *source->history, .base = *source->base},
                "/db", [](auto, auto) { return Status(); });
    return state && state->revision == member_.replica.machine().store().revision();
  }

  testing::TestClock clock_;
  testing::MemoryStore storage_;
  std::unique_ptr<Store> store_;
  testing::ArchivedReplica member_{storage_, clock_, 1, {.cluster = kCluster}};
  std::unique_ptr<Keeper> keeper_;
  base::Rng rng_{1};
  std::int64_t base_interval_ns_ = 3'600'000'000'000;
  int changes_ = 0;  // The present process has stored or removed so many objects.
};

TEST_F(KeyRules, ChangesNothingWithoutTheKeyAndContinuesWithIt) {
  base_interval_ns_ = 5'000'000'000;
  start({});
  start({0});
  start({}, {.age_ms = 0, .bases = 1, .needs_check = false});
  EXPECT_EQ(changes_, 0);
  EXPECT_EQ(member_.metric("active"), 0);
  EXPECT_GT(member_.writer().behind_seconds(), 15);
  EXPECT_EQ(member_.log.count("set --archive-key-file"), 1u) << member_.log.text();
  start({0});
  EXPECT_TRUE(restores_newest_with({0}));
}

TEST_F(KeyRules, ChangesNothingAfterTheLossOfTheListOfWriters) {
  start({0});
  member_.saved_writers = {};
  start({});
  EXPECT_EQ(changes_, 0);
}

TEST_F(KeyRules, WritesBesideTheEncryptedFilesOfOtherClusters) {
  add_base(ClusterId(0xb2), 1, Lock::kEncrypted);
  member_.saved_writers.successor_mark = mark_of_cluster(ClusterId(0xc3));
  start({});
  EXPECT_EQ(stored_bases(), 1u);
  add_base(kCluster, 7, Lock::kEncrypted);  // This is a twin.
  start({});
  EXPECT_EQ(member_.metric("active"), 1);
}

TEST_F(KeyRules, NeedsTheKeyAfterTheRestoreOfAnEncryptedCluster) {
  add_base(ClusterId(0xb2), 1, Lock::kEncrypted);
  member_.saved_writers.successor_mark = mark_of_cluster(ClusterId(0xb2));
  start({});
  EXPECT_EQ(changes_, 0);
  add_base(ClusterId(0xb2), 2, Lock::kNone);
  run_for_seconds(15);
  EXPECT_EQ(stored_bases(), 1u) << "that cluster had ended its encryption";
}

TEST_F(KeyRules, StoresOneBaseForANewKey) {
  start({0});
  start({0, 1});
  EXPECT_EQ(stored_bases(), 1u);
  start({1, 0});
  EXPECT_EQ(stored_bases(), 2u);
  EXPECT_TRUE(restores_newest_with({1}));
  for (int turn = 0; turn < 2; ++turn) {
    start({0, 1});
    start({1, 0});
  }
  EXPECT_EQ(stored_bases(), 2u) << "members with different keys take turns";
  EXPECT_TRUE(restores_newest_with({0, 1}));
}

}  // namespace
}  // namespace etcd::archive
