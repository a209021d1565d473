#include "api/fairness/read_turns.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "rpc/testing/manual_clock.h"

namespace etcd::api {
namespace {

TEST(ReadTurns, GivesTheThreadsOneJobOfEachClientAtATime) {
  rpc::testing::ManualClock clock;
  std::deque<base::UniqueFunction<void()>> jobs;
  const RunElsewhere threads = [&](auto job) { jobs.push_back(std::move(job)); };
  ReadTurns turns(threads, 2, clock);
  const auto greedy = std::make_shared<rpc::Account>(rpc::Client::of("greedy", "host"), 0);
  const auto modest = std::make_shared<rpc::Account>(rpc::Client::of("modest", "host"), 0);
  std::string ran;
  for (const char job : std::string("abcM")) {
    turns.run(job == 'M' ? modest : greedy, [&, job] {
      ran += job;
      clock.now_ns += 10;
    });
  }
  EXPECT_EQ(jobs.size(), 2U);
  for (; !jobs.empty(); jobs.pop_front()) jobs.front()();
  EXPECT_EQ(ran, "aMbc");
  EXPECT_EQ(greedy->usage().busy_ns, 30);
  EXPECT_EQ(modest->usage().waited_ns, 10);
}

TEST(ReadTurns, GivesALoneClientAllThreadsButOneAndSharesThemWithTheNext) {
  rpc::testing::ManualClock clock;
  std::deque<base::UniqueFunction<void()>> jobs;
  const RunElsewhere threads = [&](auto job) { jobs.push_back(std::move(job)); };
  ReadTurns turns(threads, 5, clock);
  std::string ran;
  const auto flood = [&](const char* name) {
    const auto account = std::make_shared<rpc::Account>(rpc::Client::of(name, "host"), 0);
    for (int i = 0; i < 8; ++i) turns.run(account, [&ran, name] { ran += name; });
  };
  flood("a");
  EXPECT_EQ(jobs.size(), 4U);
  flood("b");
  EXPECT_EQ(jobs.size(), 5U);
  for (; !jobs.empty(); jobs.pop_front()) jobs.front()();
  EXPECT_EQ(ran, "aaaabbaabbaabbbb");
}

}  // namespace
}  // namespace etcd::api
