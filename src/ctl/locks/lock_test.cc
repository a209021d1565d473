// `lock` and `elect`, in particular after they have lost their key or lease.
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/refused_calls.h"
#include "base/testing/emulator.h"
#include "client/testing/fake_lock_service.h"
#include "client/testing/when.h"
#include "ctl/commands.h"
#include "ctl/testing/commands_fixture.h"

namespace etcd::ctl {
namespace {

using client::testing::When;

class LockTest : public testing::CommandsTest {
 protected:
  LockTest() {
    std::filesystem::create_directory(folder_);
    start();
  }
  ~LockTest() override { std::filesystem::remove_all(folder_); }

  // Runs the shell script under the lock, in the test's folder.
  int lock(const std::string& script, const std::string& ttl = "3600") {
    return run(lock_command(session_),
               {"--ttl", ttl, "job", "--", "sh", "-c", "cd '" + folder_.string() + "'; " + script});
  }
  // The process id that the script has written to the file `pid`; 0 until then.
  pid_t written_pid() const {
    pid_t pid = 0;
    std::ifstream(folder_ / "pid") >> pid;
    return pid;
  }
  bool is_running() const { return ::kill(written_pid(), 0) == 0; }
  // Blocks, so the loop does not run meanwhile.
  bool exits_soon() const {
    for (int i = 0; i < 2000 && is_running(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return !is_running();
  }
  When once_started(std::function<void()> action) {
    return {session_.loop(), [this] { return written_pid() != 0; }, std::move(action)};
  }
  When once_printed(std::function<void()> action) {
    // The standard output is a file while a command runs.
    return {session_.loop(), [] { return ::lseek(STDOUT_FILENO, 0, SEEK_CUR) > 0; },
            std::move(action)};
  }
  void revoke() { service_.revoke(service_.last_lease()); }
  void delete_key() { service_.erase("job/1"); }

  static constexpr const char* kSleeper = "echo $$ >pid; exec sleep 30";
  const std::string key_deleted_ =
      "session expired (the key was deleted, or its lease was revoked or has expired)";
  const std::string not_renewed_ = "session expired (the lease was not renewed within its TTL)";
  const std::filesystem::path folder_ =
      std::filesystem::temp_directory_path() / ("lock_test_" + std::to_string(::getpid()));
  client::testing::FakeLockService service_{etcd_};
};

TEST_F(LockTest, ReturnsTheExitStatusOfItsCommandAndUnlocks) {
  EXPECT_EQ(lock("test $ETCD_LOCK_KEY = job/1"), 0);
  EXPECT_EQ(lock("exit 7"), 7);
  EXPECT_EQ(output_, "exit status 7");
  EXPECT_TRUE(service_.keys().empty());
}

TEST_F(LockTest, ReportsACommandThatCannotStartAndUnlocks) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator hides the errors of posix_spawn";
  EXPECT_EQ(run(lock_command(session_), {"job", "/no/such/program"}), cli::kExitError);
  EXPECT_EQ(output_, "fork/exec /no/such/program: no such file or directory");
  EXPECT_TRUE(service_.keys().empty());
}

// Only the foreground process group may read from the terminal, and gets Ctrl-C.
TEST_F(LockTest, LeavesItsCommandInItsProcessGroup) {
  pid_t group = 0;
  const When started = once_started([&] {
    group = ::getpgid(written_pid());
    ::kill(written_pid(), SIGTERM);
  });
  lock(kSleeper);
  EXPECT_EQ(output_, "signal: terminated");
  EXPECT_EQ(group, ::getpgrp());
}

TEST_F(LockTest, LeavesADaemonAloneIfItsCommandEndsInTime) {
  EXPECT_EQ(lock("sleep 30 >&- 2>&- & echo $! >pid"), 0);
  ASSERT_NE(written_pid(), 0);
  EXPECT_EQ(::kill(written_pid(), SIGKILL), 0);
}

TEST_F(LockTest, TerminatesItsCommandWhenTheLeaseIsRevoked) {
  const When started = once_started([&] { revoke(); });
  // The child writes its own pid. Just after the fork, its parent's trap would swallow SIGTERM.
  EXPECT_EQ(lock("trap 'touch cleaned; exit 0' TERM; sh -c 'echo $$ >pid; exec sleep 30' & wait"),
            cli::kExitError);
  EXPECT_EQ(output_, "lost the lock, so the command was terminated: " + key_deleted_);
  EXPECT_TRUE(std::filesystem::exists(folder_ / "cleaned"));
  // Under an emulator the supervisor cannot adopt the shell's child, so init reaps it later.
  EXPECT_TRUE(base::is_emulated() ? exits_soon() : !is_running());
}

TEST_F(LockTest, TerminatesAStoppedCommandWhenTheKeyIsDeleted) {
  const When started = once_started([&] {
    ::kill(written_pid(), SIGSTOP);
    delete_key();
  });
  EXPECT_EQ(lock(kSleeper), cli::kExitError);
  EXPECT_EQ(output_, "lost the lock, so the command was terminated: " + key_deleted_);
  EXPECT_FALSE(is_running());
}

TEST_F(LockTest, KillsAnOrphanInAnotherSessionThatIgnoresSigterm) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator lets no process adopt orphans";
  const When started = once_started([&] { revoke(); });
  EXPECT_EQ(lock(R"((setsid sh -c 'trap "" TERM; echo $$ >pid; exec sleep 30' &); sleep 30)"),
            cli::kExitError);
  EXPECT_EQ(output_, "lost the lock, so the command was killed: " + key_deleted_);
  EXPECT_FALSE(is_running());
}

TEST_F(LockTest, TerminatesItsCommandWhenTheClusterIsUnreachable) {
  const When started = once_started([&] { etcd_.stop(); });
  EXPECT_EQ(lock(kSleeper, "2"), cli::kExitError);
  EXPECT_EQ(output_, "lost the lock, so the command was terminated: " + not_renewed_);
  EXPECT_FALSE(is_running());
}

TEST_F(LockTest, TerminatesItsCommandWhileEtcdctlIsPaused) {
  const When started = once_started([&] { EXPECT_TRUE(exits_soon()); });
  EXPECT_EQ(lock(kSleeper, "2"), cli::kExitError);
  EXPECT_EQ(output_, "lost the lock, so the command was terminated: " + not_renewed_);
}

TEST_F(LockTest, TerminatesItsCommandWhenEtcdctlIsKilled) {
  const auto die_while_locked = [&] {
    const When started = once_started([] { ::raise(SIGKILL); });
    lock("trap 'touch terminated; exit' TERM; echo $$ >pid; sleep 30 & wait");
  };
  EXPECT_EXIT(die_while_locked(), ::testing::KilledBySignal(SIGKILL), "");
  EXPECT_TRUE(exits_soon());
  EXPECT_TRUE(std::filesystem::exists(folder_ / "terminated"));
}

TEST_F(LockTest, FailsIfItsCommandEndsBeforeTheLossIsReported) {
  service_.delivers_events = false;
  const When started = once_started([&] {
    delete_key();
    std::ofstream(folder_ / "done").put('\n');
  });
  EXPECT_EQ(lock("echo $$ >pid; until test -e done; do sleep 0.01; done"), cli::kExitError);
  EXPECT_EQ(output_, "lost the lock while the command ran: " + key_deleted_);
}

TEST_F(LockTest, RenewsBeyondTheTtlOnKernelsWithoutPidfd) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator lets no process have a filter";
  const auto lock_for_long = [&] {
    base::answer_call(SYS_pidfd_open, ENOSYS);
    const When renewed(
        session_.loop(), [&] { return service_.renewals() == 5; },
        [&] { std::ofstream(folder_ / "done").put('\n'); });
    std::_Exit(lock("for i in $(seq 200); do test -e done && exit; sleep 0.05; done; exit 9", "2"));
  };
  EXPECT_EXIT(lock_for_long(), ::testing::ExitedWithCode(0), "");
}

TEST_F(LockTest, FailsWithoutACommandWhenTheKeyIsDeleted) {
  const When holding = once_printed([&] { delete_key(); });
  EXPECT_EQ(run(lock_command(session_), {"job"}), cli::kExitError);
  EXPECT_EQ(output_, "job/1\n\n" + key_deleted_);
}

TEST_F(LockTest, EndsALeadershipWhenTheKeyIsDeleted) {
  const When leading = once_printed([&] { delete_key(); });
  EXPECT_EQ(run(elect_command(session_), {"job", "me"}), cli::kExitError);
  EXPECT_EQ(output_, "job/1\n\nelect: " + key_deleted_);
}

}  // namespace
}  // namespace etcd::ctl
