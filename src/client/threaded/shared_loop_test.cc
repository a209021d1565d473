#include "client/threaded/shared_loop.h"

#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/wait.h>

#include <future>
#include <list>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "client/call_state.h"

namespace etcd::client::detail {
namespace {

using namespace std::chrono_literals;

// The I/O thread starts only when a test asks for it. Until then, the turn is certainly free.
class SharedLoopTest : public ::testing::Test {
 protected:
  using Runner = std::future<std::thread::id>;
  static constexpr auto kTimeout = 30s;

  ~SharedLoopTest() override { shared_.close(); }

  void start_io_thread() {
    io_thread_ = std::jthread([this] { shared_.serve(recorder(cleaner_)); });
    // Until the thread sleeps, it would find work even if the wakeup were lost.
    std::this_thread::sleep_for(20ms);
  }

  // Returns when the caller has the turn.
  void start_caller() {
    caller_ = std::jthread([this] {
      shared_.try_run_until(is_done_);
      caller_exit_.set_value(std::this_thread::get_id());
    });
    ASSERT_EQ(thread_of_posted_task(), caller_.get_id());
  }
  bool caller_returns() { return thread_of(caller_exit_.get_future()) == caller_.get_id(); }

  // Returns a task that stores its thread in `runner`.
  static rpc::Loop::Task recorder(std::promise<std::thread::id>& runner) {
    return [&runner] { runner.set_value(std::this_thread::get_id()); };
  }
  static std::thread::id thread_of(Runner runner) {
    if (runner.wait_for(kTimeout) != std::future_status::ready) return {};
    return runner.get();
  }
  std::thread::id thread_of_posted_task() {
    auto& runner = runners_.emplace_back();
    shared_.post(recorder(runner));
    return thread_of(runner.get_future());
  }

  // Runs `task` in a turn of this thread, also if the I/O thread is busy at first.
  void run_here(const std::function<void()>& task) {
    for (bool has_run = false; !has_run;) {
      auto& runner = runners_.emplace_back();
      shared_.dispatch([&, caller = std::this_thread::get_id()] {
        has_run = std::this_thread::get_id() == caller;
        if (has_run) task();
        recorder(runner)();
      });
      ASSERT_NE(thread_of(runner.get_future()), std::thread::id());
      std::this_thread::sleep_for(1ms);
    }
  }

  // Call these two on the loop.
  void run_after(std::chrono::nanoseconds delay, rpc::Loop::Task task) {
    loop_.timers().start(timers_.emplace_back(std::move(task)), loop_.now_ns() + delay.count());
  }
  void run_after_passes(std::uint64_t passes, rpc::Loop::Task task) {
    if (passes == 0) return task();
    loop_.post([this, passes, owned = std::move(task)]() mutable {
      run_after_passes(passes - 1, std::move(owned));
    });
  }

  rpc::Loop loop_{base::system_clock()};
  SharedLoop shared_{loop_};
  std::list<rpc::Timer> timers_;
  std::list<std::promise<std::thread::id>> runners_;
  std::promise<std::thread::id> runner_, cleaner_, caller_exit_;
  std::atomic<bool> is_done_ = false;
  std::jthread io_thread_, caller_;
};

TEST_F(SharedLoopTest, DispatchesOnTheCallerIfTheLoopIsIdle) {
  std::string order;
  shared_.dispatch([&] {
    EXPECT_TRUE(shared_.runs_here());
    order += "dispatched ";
    loop_.post([&] { order += "flushed"; });
  });
  EXPECT_EQ(order, "dispatched flushed");
  EXPECT_FALSE(shared_.runs_here());
}

TEST_F(SharedLoopTest, DispatchesToTheIoThreadIfOtherWorkIsPending) {
  shared_.post([] {});
  shared_.dispatch(recorder(runner_));
  start_io_thread();
  EXPECT_EQ(thread_of(runner_.get_future()), io_thread_.get_id());
}

TEST_F(SharedLoopTest, LeavesRemainingTasksToTheIoThread) {
  start_io_thread();
  run_here([&] { run_after_passes(10, recorder(runner_)); });
  EXPECT_EQ(thread_of(runner_.get_future()), io_thread_.get_id());
}

TEST_F(SharedLoopTest, WakesTheIoThreadForTheEarliestTimerOfACaller) {
  start_io_thread();
  run_here([&] { run_after(24h, [] {}); });
  // The second timer needs a new alarm after the first has fired.
  run_here([&] { run_after(20ms, [&] { run_after(20ms, recorder(runner_)); }); });
  EXPECT_EQ(thread_of(runner_.get_future()), io_thread_.get_id());
}

TEST_F(SharedLoopTest, WakesTheIoThreadForADescriptorOfACaller) {
  start_io_thread();
  const rpc::Descriptor event(::eventfd(0, EFD_CLOEXEC));
  run_here([&] {
    loop_.watch(event.get(), EPOLLIN, [&](std::uint32_t) {
      loop_.unwatch(event.get());
      recorder(runner_)();
    });
  });
  ASSERT_EQ(::eventfd_write(event.get(), 1), 0);
  EXPECT_EQ(thread_of(runner_.get_future()), io_thread_.get_id());
}

TEST_F(SharedLoopTest, LetsAWaitingCallerDoAllWorkUntilItIsDone) {
  start_caller();
  start_io_thread();
  shared_.try_run_until(is_done_);  // It does not get the turn.
  shared_.dispatch([&] { run_after(5ms, recorder(runner_)); });
  EXPECT_EQ(thread_of(runner_.get_future()), caller_.get_id());
  is_done_ = true;
  shared_.wake();
  ASSERT_TRUE(caller_returns());
  EXPECT_EQ(thread_of_posted_task(), io_thread_.get_id());
}

TEST_F(SharedLoopTest, WakesACallerWhoseCallIsFinishedByAnotherThread) {
  const std::shared_ptr<SharedLoop> unowned(&shared_, [](SharedLoop*) {});
  const auto call = std::make_shared<Outcome<int>>(nullptr);
  call->set_loop(unowned);
  caller_ = std::jthread([this, call] {
    EXPECT_EQ(call->take().value(), 7);
    recorder(caller_exit_)();
  });
  EXPECT_EQ(thread_of_posted_task(), caller_.get_id());
  std::this_thread::sleep_for(20ms);
  call->finish(7);
  EXPECT_TRUE(caller_returns());
}

TEST_F(SharedLoopTest, CleansUpOnTheIoThreadIfACallerHasTheTurnAtTheClose) {
  start_caller();
  start_io_thread();
  shared_.post(recorder(runner_));
  shared_.close();
  EXPECT_TRUE(caller_returns());
  EXPECT_EQ(thread_of(runner_.get_future()), caller_.get_id());
  EXPECT_EQ(thread_of(cleaner_.get_future()), io_thread_.get_id());

  io_thread_.join();
  const auto owned = std::make_shared<int>();
  loop_.post([] { ADD_FAILURE() << "a pass has run after the cleanup"; });
  shared_.dispatch([owned] {});
  shared_.try_run_until(is_done_);
  EXPECT_EQ(owned.use_count(), 1);
}

TEST_F(SharedLoopTest, PostponesTheCancellationOfAThreadThatHasTheTurn) {
  const auto cancel_state = [] {
    int state = 0;
    ::pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
    ::pthread_setcancelstate(state, nullptr);
    return state;
  };
  int during_turn = PTHREAD_CANCEL_ENABLE;
  shared_.dispatch([&] { during_turn = cancel_state(); });
  EXPECT_EQ(during_turn, PTHREAD_CANCEL_DISABLE);
  EXPECT_EQ(cancel_state(), PTHREAD_CANCEL_ENABLE);
}

TEST_F(SharedLoopTest, GivesNoTurnToAChildProcess) {
  const pid_t child = ::fork();
  if (child == 0) {
    shared_.dispatch([] { ::_exit(1); });
    ::_exit(0);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

// Each thread waits for its job before it starts the next, so a lost wakeup ends in a timeout.
TEST_F(SharedLoopTest, RunsEachJobOnceWhileThreadsCompeteForTheTurn) {
  struct Job {
    std::atomic<bool> is_done = false;
    std::promise<std::thread::id> runner;
  };
  constexpr int kJobs = 300;
  int finished = 0;  // Only the turn protects it.
  const auto run_job = [&](base::Rng& rng) {
    const auto job = std::make_shared<Job>();
    const auto finish = [&finished, job] {
      ++finished;
      job->is_done = true;
      recorder(job->runner)();
    };
    const auto begin = [this, finish, passes = rng.below(6)] {
      passes == 5 ? run_after(1ms, finish) : run_after_passes(passes, finish);
    };
    rng.below(2) == 0 ? shared_.post(begin) : shared_.dispatch(begin);
    if (rng.below(2) == 0) shared_.try_run_until(job->is_done);
    return thread_of(job->runner.get_future()) != std::thread::id();
  };
  start_io_thread();
  for (const int count : {1, 2, 16}) {
    std::vector<std::jthread> threads;
    for (int seed = count; seed < 2 * count; ++seed) {
      threads.emplace_back([&, seed] {
        base::Rng rng(static_cast<std::uint64_t>(seed));
        for (int i = 0; i < kJobs; ++i) ASSERT_TRUE(run_job(rng)) << "seed " << seed;
      });
    }
    threads.clear();
    EXPECT_EQ(std::exchange(finished, 0), count * kJobs);
  }
}

}  // namespace
}  // namespace etcd::client::detail
