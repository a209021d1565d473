#include "api/kv/large_range.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "mvcc/testing/store_rig.h"
#include "rpc/testing/manual_clock.h"
#include "rpc/turns.h"

namespace etcd::api {
namespace {

constexpr int kManyKeys = 300;

class LargeRangeTest : public ::testing::Test {
 protected:
  LargeRangeTest() {
    for (int i = 0; i < kManyKeys; ++i)
      store_.put("key" + std::to_string(i), std::string(static_cast<std::size_t>(i) * 7, 'v'));
  }

  mvcc::RangeResult all() { return mvcc::range(*store_.view(), {.key = "key", .range_end = "kez"}).value(); }
  std::unique_ptr<LargeRange> large(int times = 1) {
    std::deque<LargeRange::Section> sections;
    for (int i = 0; i < times; ++i)
      sections.push_back({apply::range_response_start(header_), all(), LargeRange::bytes_of(all())});
    return std::make_unique<LargeRange>(std::move(sections), store_.view(), loop_,
                                        rpc::Origin{account_, connection_});
  }
  std::string expected() {
    const mvcc::ReadViewRef view = store_.view();
    return apply::encode_range_response(header_, all()).flatten();
  }
  // What is left, taken in pieces of any length.
  std::string drain(LargeRange& range) {
    std::string out;
    while (range.size() > 0) range.append_next(std::min<std::size_t>(range.size(), 1 + rng_.below(5000)), out);
    return out;
  }

  void pass(std::chrono::nanoseconds time) {
    clock_.now_ns += time.count() + 2'000'000;
    loop_.run_once(0);
  }
  std::int64_t charged() const { return account_->held(rpc::MemoryKind::kAnswers); }

  const std::shared_ptr<rpc::Account> account_ = std::make_shared<rpc::Account>(rpc::Client(), 0);
  base::Rng rng_{4};
  rpc::testing::ManualClock clock_;
  rpc::Loop loop_{clock_};
  rpc::Turns turns_{clock_, {}};
  const std::shared_ptr<rpc::TurnQueue> connection_ =
      std::make_shared<rpc::TurnQueue>(turns_, account_);
  mvcc::testing::StoreRig store_;
  apply::ResponseHeader header_{.cluster = ClusterId(1), .member = MemberId(2), .revision = Revision(3), .term = Term(4)};
};

TEST_F(LargeRangeTest, IsTheSameResponseHoweverItIsCut) {
  const std::string whole = expected();
  for (int round = 0; round < 20; ++round) {
    const auto range = large();
    EXPECT_EQ(range->size(), whole.size());
    EXPECT_EQ(drain(*range), whole);
  }
}

TEST_F(LargeRangeTest, SectionsFollowEachOtherAndShareTheirCopies) {
  const std::string one = expected();
  const auto range = large(3);
  std::string out;
  range->append_next(one.size() / 2, out);
  pass(LargeRange::kViewTime);
  EXPECT_LT(charged(), static_cast<std::int64_t>(one.size() * 3 / 2));
  store_.put("key1", "newer");
  store_.flush();
  EXPECT_EQ(out + drain(*range), one + one + one);
}

TEST_F(LargeRangeTest, ManySmallKeyValuesAreLargeToo) {
  EXPECT_GE(LargeRange::bytes_of(all()), LargeRange::kLargeBytes);
  EXPECT_LT(LargeRange::bytes_of(mvcc::range(*store_.view(), {.key = "key1", .range_end = "key2"}).value()), LargeRange::kLargeBytes);
}

TEST_F(LargeRangeTest, ASlowClientHoldsTheViewForAWhileOnly) {
  const std::string whole = expected();
  const auto range = large();
  std::string out;
  range->append_next(whole.size() / 3, out);
  store_.put("key", "newer");
  (void)store_.view();
  EXPECT_EQ(store_.views().live_views(), 2U);

  pass(LargeRange::kViewTime);
  store_.put("key", "newer still");
  store_.flush();
  (void)store_.view();
  EXPECT_EQ(store_.views().live_views(), 1U);
  EXPECT_EQ(range->size(), whole.size() - out.size());
  EXPECT_EQ(out + drain(*range), whole);
}

TEST_F(LargeRangeTest, WhatASlowClientHasNotTakenIsCopiedInParts) {
  for (int i = 0; i < 50; ++i) store_.put("key" + std::to_string(i), std::string(LargeRange::kCopiedAtOnce / 10, static_cast<char>('a' + i % 26)));
  store_.flush();
  const std::string whole = expected();
  const auto range = large();
  std::string out;
  clock_.now_ns += LargeRange::kPatienceNs;
  int passes = 0;
  do {
    ASSERT_LT(++passes, 100);
    clock_.now_ns += 2'000'000;
    loop_.run_once(0);
    if (passes % 2 == 0) range->append_next(100'000, out);  // it does take some
    store_.put("key1", std::to_string(passes));
    store_.flush();
  } while (passes < 10);
  EXPECT_GT(charged(), 4'000'000);
  EXPECT_EQ(out + drain(*range), whole);
}

TEST_F(LargeRangeTest, CopiesOnlyTheTailWithoutFreeMemoryAndThenIsOverdue) {
  account_->budget().set_ceiling(rpc::MemoryKind::kAnswers, 100'000);
  store_.flush();
  store_.put("key7", std::string(20'000, 't'));
  const std::string whole = expected();
  auto range = large();
  EXPECT_GT(charged(), 20'000);
  pass(std::chrono::nanoseconds(LargeRange::kPatienceNs));
  for (int i = 0; i < kManyKeys; ++i) store_.put("key" + std::to_string(i), "newer");
  store_.flush();
  EXPECT_GT(charged(), 20'000);
  EXPECT_LT(charged(), 40'000);
  EXPECT_FALSE(connection_->has_overdue_answers());
  pass(LargeRange::kOverdueTime);
  EXPECT_TRUE(connection_->has_overdue_answers());
  EXPECT_EQ(drain(*range), whole);
  range.reset();
  EXPECT_EQ(charged(), 0);
  EXPECT_FALSE(connection_->has_overdue_answers());
}

}  // namespace
}  // namespace etcd::api
