#include "node/replica/leader_transfers.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>

namespace etcd::node {
namespace {

TEST(LeaderTransfers, AnswersEachCallerOnceWithItsOwnOutcome) {
  using std::chrono::nanoseconds;
  using Answers = std::vector<std::pair<std::uint64_t, std::optional<Errc>>>;
  Answers answers;
  LeaderTransfers transfers(MemberId(1), base::null_logger());
  const auto begin = [&](std::uint64_t to, std::int64_t deadline_ns) {
    auto done = [&answers, to](const Status& outcome) {
      answers.emplace_back(to, outcome ? std::nullopt : std::optional(outcome.error().code));
    };
    transfers.begin({MemberId(to), deadline_ns, done}, MemberId(1), nanoseconds(0));
  };
  begin(2, 100);
  begin(3, 100);
  begin(4, 200);
  transfers.settle(MemberId(1), nanoseconds(99));
  EXPECT_EQ(answers, Answers());
  transfers.settle(MemberId(2), nanoseconds(100));
  transfers.settle(MemberId(3), nanoseconds(101));
  EXPECT_FALSE(transfers.empty());
  transfers.fail_all({Errc::kStopped});
  EXPECT_TRUE(transfers.empty());
  EXPECT_EQ(answers,
            (Answers{{2, std::nullopt}, {3, Errc::kLeaderTransferTimeout}, {4, Errc::kStopped}}));
}

}  // namespace
}  // namespace etcd::node
