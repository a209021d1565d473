#include "archive/relisting_store.h"

#include <gtest/gtest.h>

#include "archive/checker.h"
#include "archive/merging.h"
#include "archive/testing/modelled_cluster.h"

namespace etcd::archive {
namespace {

// The archive is encrypted, because its store changes the names of objects.
class Relisting : public ::testing::Test {
 protected:
  Relisting() {
    member_.apply_random(rng_);
    member_.write_base(*server_);
    add_files(30);
  }

  void add_files(int count) {
    for (; count > 0; --count) {
      member_.apply_random(rng_, 3);
      member_.hand_out();
      clock_.advance_ms(1000);
      member_.writer().step();
    }
  }
  Chain listed() { return read_catalog(server_->list("").value()).at(0); }
  void join_and_remove() {
    std::vector<JoinedFile> joined;
    ASSERT_TRUE(merge_logs(*server_, listed(), {}, joined));
    ASSERT_EQ(joined.size(), 1u);
    for (const std::string& part : joined.front().parts) ASSERT_TRUE(server_->remove(part));
  }
  static Result<Rebuilt> restore(Store& store, const Chain& chain, const Progress& progress) {
    base::CrashFs disk;
    return rebuild({.store = store, .files = disk, .chain = chain, .base = chain.bases.front()},
                   "/db", progress);
  }
  static Status proceed(std::uint64_t /*done*/, std::uint64_t /*total*/) { return {}; }

  testing::TestClock clock_;
  testing::MemoryStore storage_;
  std::unique_ptr<Store> server_ = testing::Route::open(storage_, testing::test_keys({0}), {});
  RelistingStore reader_{testing::Route::open(storage_, testing::test_keys({0}), {})};
  testing::ArchivedReplica member_{*server_, clock_, 1};
  base::Rng rng_{1};
};

TEST_F(Relisting, ReadsTheListedStateFromAJoinedFile) {
  const Chain chain = listed();
  add_files(5);
  join_and_remove();
  ASSERT_FALSE(restore(*server_, chain, proceed));
  const std::size_t objects = storage_.objects.size();
  storage_.listed = 0;
  const auto state = restore(reader_, chain, proceed);
  ASSERT_TRUE(state) << describe(state.error());
  EXPECT_EQ(state->index, end_of(chain).index);
  EXPECT_EQ(state->revision, end_of(chain).revision);
  EXPECT_LT(storage_.listed, objects) << "one listing serves all parts";
}

TEST_F(Relisting, FollowsFilesThatAreJoinedAgainDuringTheReading) {
  const Chain chain = listed();
  int calls = 0;
  const auto state = restore(reader_, chain, [&](auto, auto) {
    ++calls;
    if (calls == 10 || calls == 30) {
      add_files(12);
      join_and_remove();
    }
    return Status();
  });
  ASSERT_TRUE(state) << describe(state.error());
  EXPECT_GT(calls, 30);
  EXPECT_EQ(state->index, end_of(chain).index);
}

TEST_F(Relisting, ReportsAFileThatNothingHasReplaced) {
  const Chain chain = listed();
  ASSERT_TRUE(server_->remove(chain.logs.at(5).name));
  const Error error = restore(reader_, chain, proceed).error();
  EXPECT_EQ(error.code, Errc::kNotExist);
  EXPECT_EQ(error.path, chain.logs.at(5).name);
}

TEST_F(Relisting, TellsExpiredObjectsFromLostOnes) {
  member_.write_base(*server_);
  add_files(2);
  const History history = merge_chains({listed()}, listed());
  const auto is_expired = [&](const std::string& name) {
    return has_expired(reader_, history, {Errc::kNotExist, "", name}).value();
  };
  const Base& first = history.bases.front();
  EXPECT_FALSE(is_expired(first.parts.front()));
  EXPECT_FALSE(is_expired(history.logs.at(5).name));
  ASSERT_TRUE(server_->remove(first.folder + std::string(kBaseDescription)));
  EXPECT_TRUE(is_expired(first.parts.front()));
  EXPECT_TRUE(is_expired(history.logs.at(5).name));
  EXPECT_FALSE(is_expired(history.logs.back().name));
}

}  // namespace
}  // namespace etcd::archive
