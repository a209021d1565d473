#include "rpc/task.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "rpc/testing/manual_clock.h"
#include "rpc/wait.h"

namespace etcd::rpc {
namespace {

class TaskTest : public ::testing::Test {
 protected:
  Wait<int> wait() {
    return {loop_, [&](Resume<int> resume) { resume_.emplace(std::move(resume)); }};
  }
  Task<Result<int>> doubled(Wait<int> wait) {
    CO_TRY_ASSIGN(const int number, co_await wait);
    co_return 2 * number;
  }
  Task<> note(Task<Result<int>> task, std::shared_ptr<int> = {}) {
    result_ = co_await task;
    ran_on_loop_ = loop_.runs_here();
  }
  Task<Result<int>> one() { co_return 1; }
  Task<Result<int>> sum_of_ones(int count) {
    int sum = 0;
    while (sum < count) sum += *co_await one();
    co_return sum;
  }
  Task<Result<int>> slept() {
    co_await sleep_for(loop_, std::chrono::seconds(1));
    co_return 1;
  }

  testing::ManualClock clock_;
  Loop loop_{clock_};
  std::optional<Resume<int>> resume_;
  std::optional<Result<int>> result_;
  bool ran_on_loop_ = false;
  Tasks tasks_{loop_};
};

TEST_F(TaskTest, ContinuesOnItsLoopAfterACallbackOnAnotherThread) {
  tasks_.start(note(doubled(wait())));
  std::thread([&] { (*resume_)(21); }).join();
  EXPECT_FALSE(result_);
  loop_.run_once(0);
  EXPECT_EQ(result_->value(), 42);
  EXPECT_TRUE(ran_on_loop_);
}

TEST_F(TaskTest, ContinuesWithinACallbackOnItsLoopAndIgnoresASecondCall) {
  tasks_.start(note(doubled(wait())));
  loop_.post([&] {
    (*resume_)(1);
    EXPECT_TRUE(result_);
    (*resume_)(2);
  });
  loop_.run_once(0);
  EXPECT_EQ(result_->value(), 2);
}

TEST_F(TaskTest, GetsCanceledIfTheCallbackIsDropped) {
  tasks_.start(note(doubled(wait())));
  resume_.reset();
  loop_.run_once(0);
  EXPECT_EQ(result_->error().code, Errc::kCanceled);
}

TEST_F(TaskTest, DropsTheResultOfAnInterruptedWait) {
  Wait<int> first = wait();
  const auto state = first.state();
  tasks_.start(note(doubled(std::move(first))));
  WaitState::end(state, Errc::kStopped);
  (*resume_)(1);
  EXPECT_FALSE(result_);
  loop_.run_once(0);
  EXPECT_EQ(result_->error().code, Errc::kStopped);
}

TEST_F(TaskTest, DestroysWaitingTasksWithTheirOwner) {
  const auto variable = std::make_shared<int>();
  tasks_.start(note(doubled(wait()), variable));
  tasks_.start(note(slept(), variable));
  (*resume_)(1);
  tasks_.clear();
  EXPECT_EQ(variable.use_count(), 1);
  loop_.run_once(0);
  EXPECT_FALSE(result_);
}

TEST_F(TaskTest, NeedsNoStackForTasksThatEndAtOnce) {
  tasks_.start(note(sum_of_ones(200'000)));
  EXPECT_EQ(result_->value(), 200'000);
}

TEST_F(TaskTest, SleepsAfterAStartFromAnotherThread) {
  std::thread([&] { tasks_.post(note(slept())); }).join();
  loop_.run_once(0);
  clock_.now_ns += 990'000'000;
  loop_.run_once(0);
  EXPECT_FALSE(result_);
  clock_.now_ns += 20'000'000;
  loop_.run_once(0);
  EXPECT_TRUE(result_);
}

}  // namespace
}  // namespace etcd::rpc
