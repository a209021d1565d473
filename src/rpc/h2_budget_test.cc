#include "rpc/h2_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::rpc {
namespace {

constexpr std::size_t kExchange = H2Budget::kExchangeBytes;

// A budget whose requests and streams belong to no connection.
class H2BudgetTest : public ::testing::Test {
 protected:
  H2BudgetTest() {
    for (std::size_t i = 0; i < kAnswerSizes; ++i)
      services_.add("test.T", std::to_string(i), UnaryHandler(), static_cast<AnswerSize>(i));
    Options options;
    options.max_queued_output_bytes = 10'000;
    options.max_queued_small_bytes = 20'000;
    ServerParts parts{options, services_, HttpHandler(), base::null_logger()};
    shard_ = std::make_shared<Shard>(std::make_shared<const ServerParts>(std::move(parts)), loop_);
    budget_.emplace(*shard_);
  }
  ~H2BudgetTest() override {
    requests_.clear();
    shard_->close();
  }

  // A new request to a method whose answers are of this size.
  Exchange& request(AnswerSize size = AnswerSize::kAny) {
    Exchange& made = *requests_.emplace_back(std::make_unique<UnaryExchange>(shard_));
    made.info.method = services_.methods()[static_cast<std::size_t>(size)].get();
    made.info.origin = shard_->own_origin();
    return made;
  }

  testing::ManualClock clock_;
  Loop loop_{clock_};
  ServiceTable services_;
  std::shared_ptr<Shard> shard_;
  std::optional<H2Budget> budget_;
  std::vector<std::unique_ptr<UnaryExchange>> requests_;
  H2Stream stream_;
};

TEST_F(H2BudgetTest, AdmitsRequestsUntilMoreThanTheMarkIsQueued) {
  budget_->charge(stream_, AnswerSize::kAny, 10'000);
  EXPECT_TRUE(budget_->admit(request()));
  budget_->charge(stream_, AnswerSize::kAny, 1);
  EXPECT_FALSE(budget_->admit(request()));
}

TEST_F(H2BudgetTest, LetsRequestsGoOnInOrderOnceHalfOfTheMarkIsFree) {
  budget_->charge(stream_, AnswerSize::kAny, 10'001);
  Exchange& first = request();
  Exchange& second = request();
  Exchange& third = request();
  EXPECT_FALSE(budget_->admit(first));
  EXPECT_FALSE(budget_->admit(second));
  EXPECT_EQ(budget_->discharge(stream_, 5'000), AnswerSize::kAny);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), nullptr);
  EXPECT_FALSE(budget_->admit(third)) << "it would overtake the others";
  budget_->discharge(stream_, 1);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &first);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &second);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &third);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), nullptr);
}

TEST_F(H2BudgetTest, AdmitsRequestsWithSmallAnswersBehindLargeOnes) {
  budget_->charge(stream_, AnswerSize::kAny, 1'000'000);
  EXPECT_FALSE(budget_->admit(request(AnswerSize::kAny)));
  EXPECT_TRUE(budget_->admit(request(AnswerSize::kSmall)));
  EXPECT_TRUE(budget_->admit(request(AnswerSize::kStream)));
}

TEST_F(H2BudgetTest, TreatsPlainHttpLikeAnswersOfAnySize) {
  budget_->charge(stream_, AnswerSize::kAny, 10'001);
  Exchange& http = request();
  http.info.method = nullptr;
  EXPECT_FALSE(budget_->admit(http));
  budget_->discharge_all(stream_);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &http);
}

TEST_F(H2BudgetTest, KeepsTheRoomOfAServerStreamUntilItIsOver) {
  budget_->charge(stream_, AnswerSize::kStream, 1'000);
  EXPECT_EQ(budget_->discharge(stream_, 600), AnswerSize::kStream);
  EXPECT_EQ(budget_->queued_bytes(), 1'000U);
  EXPECT_EQ(budget_->discharge_all(stream_), AnswerSize::kStream);
  EXPECT_EQ(budget_->queued_bytes(), 0U);
}

TEST_F(H2BudgetTest, ForgetsAWaitingRequestThatIsReleased) {
  budget_->charge(stream_, AnswerSize::kAny, 10'001);
  Exchange& gone = request();
  Exchange& left = request();
  EXPECT_FALSE(budget_->admit(gone));
  EXPECT_FALSE(budget_->admit(left));
  budget_->release(gone);
  budget_->discharge_all(stream_);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &left);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), nullptr);
}

TEST_F(H2BudgetTest, LetsRequestsPassOverSlowAnswersWithinALimit) {
  H2Stream large;
  H2Stream small;
  budget_->charge(large, AnswerSize::kAny, 100'000);
  budget_->charge(small, AnswerSize::kAny, 10'001);
  Exchange& waiting = request();
  EXPECT_FALSE(budget_->admit(waiting));
  budget_->pass_over(large);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), nullptr);
  budget_->pass_over(small);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), nullptr) << "too much is slow";
  EXPECT_EQ(budget_->discharge_all(large), AnswerSize::kAny);
  budget_->pass_over(small);
  EXPECT_EQ(budget_->next(AnswerSize::kAny), &waiting);
  EXPECT_EQ(budget_->queued_bytes(), 10'001U);
  EXPECT_EQ(budget_->discharge_all(small), AnswerSize::kAny);
  EXPECT_EQ(budget_->queued_bytes(), 0U);
}

TEST_F(H2BudgetTest, RefusesOnlyARequestThatGrows) {
  shard_->memory().set_ceiling(MemoryKind::kRequests, 100'000);
  Exchange& large = request();
  EXPECT_TRUE(budget_->hold(large, 90'000));
  EXPECT_FALSE(budget_->hold(large, 90'001));
  EXPECT_TRUE(budget_->hold(large, 89'999));
}

TEST_F(H2BudgetTest, GuaranteesAFewSmallCallsOfEachMethod) {
  shard_->memory().set_ceiling(MemoryKind::kRequests, 100'000);
  EXPECT_TRUE(budget_->hold(request(AnswerSize::kStream), 200'000));
  Exchange& first = request();
  EXPECT_TRUE(budget_->hold(first, 100));
  for (int i = 1; i < H2Budget::kGuaranteedCalls; ++i) EXPECT_TRUE(budget_->hold(request(), 100));
  EXPECT_FALSE(budget_->hold(request(), 100));
  EXPECT_TRUE(budget_->hold(request(AnswerSize::kSmall), 100));
  EXPECT_FALSE(budget_->hold(request(AnswerSize::kSmall), kMaxSmallRequestBytes));
  budget_->release(first);
  EXPECT_TRUE(budget_->hold(request(), 100));
}

TEST_F(H2BudgetTest, StopsReadingWhenManySmallAnswersAndResetsWait) {
  budget_->charge(stream_, AnswerSize::kSmall, 20'000 - 2 * kExchange);
  EXPECT_TRUE(budget_->has_room_for_requests(2));
  EXPECT_FALSE(budget_->has_room_for_requests(3));
}

// Against a model that adds everything up again after each change.
TEST_F(H2BudgetTest, KeepsItsSumsAndItsOrderThroughRandomChanges) {
  base::Rng random(7);
  const auto below = [&](std::size_t limit) { return random.below(limit); };
  std::array<H2Stream, 8> streams;
  std::array<std::deque<Exchange*>, kAnswerSizes> waiting;
  std::size_t went_on = 0;
  for (int i = 0; i < 20'000; ++i) {
    H2Stream& stream = streams[below(streams.size())];
    const auto size = static_cast<AnswerSize>(below(kAnswerSizes));
    std::deque<Exchange*>& line = waiting[static_cast<std::size_t>(size)];
    switch (below(7)) {
      case 0: budget_->charge(stream, size, 1 + below(12'000)); break;
      case 1: budget_->discharge(stream, below(5'000)); break;
      case 2: budget_->discharge_all(stream); break;
      case 3: {
        Exchange& made = request(size);
        budget_->hold(made, below(10));
        if (!budget_->admit(made)) line.push_back(&made);
        break;
      }
      case 4:
        if (line.empty()) break;
        budget_->release(*line[below(line.size())]);
        std::erase_if(line, [](Exchange* one) { return !one->place_in_line; });
        break;
      case 5:
        if (Exchange* const next = budget_->next(size)) {
          ASSERT_EQ(next, line.front());
          line.pop_front();
          ++went_on;
        }
        break;
      case 6: budget_->pass_over(stream); break;
      default: break;
    }
    std::size_t charged = 0;
    for (const H2Stream& one : streams) charged += one.charged_bytes;
    ASSERT_EQ(budget_->queued_bytes(), charged);
  }
  EXPECT_GT(went_on, 100U);
  std::size_t held = 0;
  for (const auto& one : requests_) held += one->held_bytes;
  EXPECT_NEAR(static_cast<double>(shard_->memory().used(MemoryKind::kRequests)),
              static_cast<double>(held), 16 * 1024);
}

}  // namespace
}  // namespace etcd::rpc
