#include "server/stop_signal.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <thread>

namespace etcd::server {
namespace {

// What becomes of a child that does `work`, as waitpid() says.
template <typename Work>
int status_of_child(Work work) {
  const pid_t child = ::fork();
  if (child == 0) {
    work();
    ::_exit(0);
  }
  int status = -1;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  return status;
}

TEST(StopSignal, IsNoneOfThoseThatAreForAProgramsOwnUse) {
  const int status = status_of_child([] {
    end_on_stop_signals();
    (void)::raise(SIGUSR1);
    (void)::raise(SIGUSR2);
  });
  EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
}

TEST(StopSignal, IsNotAPipeThatNobodyReads) {
  const int status = status_of_child([] {
    end_on_stop_signals();
    int ends[2];
    if (::pipe(ends) != 0 || ::close(ends[0]) != 0) ::_exit(1);
    ::_exit(::write(ends[1], "x", 1) == -1 ? 0 : 2);
  });
  EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 0) << status;
}

TEST(StopSignal, IsWhatTheParentSeesAlsoAfterAnEndInOrder) {
  const int status = status_of_child([] {
    StopSignal stop;
    (void)::raise(SIGTERM);
    end_as_stopped(stop.wait());
  });
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM) << status;
}

#ifdef __SANITIZE_ADDRESS__
TEST(StopSignal, ReportsLeaksBeforeTheSignalEndsTheProcess) {
  const auto leak_and_stop = [] {
    // The pointers die with the thread's stack.
    std::thread([] {
      for (int i = 0; i < 10; ++i) [[maybe_unused]] const char* volatile lost = new char[100];
    }).join();
    end_as_stopped(SIGTERM);
  };
  EXPECT_DEATH(leak_and_stop(), "LeakSanitizer: detected memory leaks");
}
#endif

// TSan blocks signals during a handler, and its thread prevents a new user namespace.
#ifndef __SANITIZE_THREAD__
void be_stopped_early() {
  end_on_stop_signals();
  (void)::raise(SIGTERM);
}

TEST(StopSignal, EndsAProcessThatDoesNotWaitForItYet) {
  const int status = status_of_child(be_stopped_early);
  EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM) << status;
}

TEST(StopSignal, EndsTheFirstProcessOfAContainer) {
  constexpr int kNoContainers = 99;
  const int status = status_of_child([] {
    if (::unshare(CLONE_NEWUSER | CLONE_NEWPID) != 0) ::_exit(kNoContainers);
    const int first = status_of_child(be_stopped_early);
    ::_exit(WIFEXITED(first) ? WEXITSTATUS(first) : 98);
  });
  ASSERT_TRUE(WIFEXITED(status)) << status;
  if (WEXITSTATUS(status) == kNoContainers) GTEST_SKIP() << "this machine lets nobody make one";
  EXPECT_EQ(WEXITSTATUS(status), 128 + SIGTERM);
}
#endif

TEST(StopSignal, IsSomethingToWaitFor) {
  const int status = status_of_child([] {
    end_on_stop_signals();
    StopSignal stop_signal;
    (void)::kill(::getpid(), SIGINT);
    ::_exit(stop_signal.wait() == SIGINT ? 7 : 8);
  });
  EXPECT_TRUE(WIFEXITED(status) && WEXITSTATUS(status) == 7) << status;
}

}  // namespace
}  // namespace etcd::server
