#include "base/memory_budget.h"

#include <gtest/gtest.h>

namespace etcd::base {
namespace {

constexpr std::int64_t kBudgetMiB = std::int64_t{1} << 20;
using enum MemoryKind;

TEST(MemoryBudget, SharesHalfOfTheBudget) {
  const MemoryBudget budget(256 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kRequests), 32 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kLargeRequests), 24 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kAnswers), 48 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kTail), 24 * kBudgetMiB);
}

TEST(MemoryBudget, KeepsToTheCeilingsOnALargeMachine) {
  const MemoryBudget budget(INT64_MAX);
  EXPECT_EQ(budget.limit(kTail), 512 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kRaftLog), 4096 * kBudgetMiB);
}

TEST(MemoryBudget, LendsTheRaftLogWhatTheOthersLeave) {
  const auto budget = std::make_shared<MemoryBudget>(256 * kBudgetMiB);
  MemoryCharge log(budget, kRaftLog);
  log.set(50 * kBudgetMiB);
  EXPECT_EQ(budget->limit(kRaftLog), 96 * kBudgetMiB);
  {
    MemoryCharge answers(budget, kAnswers);
    answers.set(40 * kBudgetMiB);
    EXPECT_EQ(budget->limit(kRaftLog), 56 * kBudgetMiB);
    answers.set(400 * kBudgetMiB);
    EXPECT_EQ(budget->limit(kRaftLog), budget->nominal_limit(kRaftLog));
  }
  EXPECT_EQ(budget->limit(kRaftLog), 96 * kBudgetMiB);
}

TEST(MemoryBudget, ShrinksThePoolForMemoryThatItDoesNotCount) {
  MemoryBudget budget(256 * kBudgetMiB);
  budget.add(kAnswers, 30 * kBudgetMiB);
  budget.observe(90 * kBudgetMiB);
  EXPECT_EQ(budget.other(), 60 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kRequests), 32 * kBudgetMiB);
  budget.observe(158 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kRequests), 16 * kBudgetMiB);
  EXPECT_FALSE(budget.is_nearly_spent());
  budget.observe(9000 * kBudgetMiB);
  EXPECT_EQ(budget.limit(kRequests), 8 * kBudgetMiB) << "a large index stops no client";
  EXPECT_TRUE(budget.is_nearly_spent());
}

TEST(MemoryBudget, FollowsANewTotalDownToTheMinimum) {
  MemoryBudget budget(1024 * kBudgetMiB);
  budget.set_total(1);
  EXPECT_EQ(budget.total(), MemoryBudget::kMinBytes);
  EXPECT_EQ(budget.limit(kRequests), 8 * kBudgetMiB);
}

}  // namespace
}  // namespace etcd::base
