#include "base/refused_calls.h"

#include <gtest/gtest.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <thread>

#include "base/testing/emulator.h"

namespace etcd::base {
namespace {

// The exit code of a process that starts a thread: 1 if it may not.
[[noreturn]] void start_thread() {
  int code = 1;
  try {
    std::thread([&] { code = 0; }).join();
  } catch (const std::system_error&) {
  }
  std::_Exit(code);
}

// Each in a process of its own, since a filter stays.
TEST(RefusedCalls, AllowsThreadsUnderRuntimesThatRefuseUnknownCalls) {
  if (is_emulated()) GTEST_SKIP() << "an emulator lets no process have a filter";
  EXPECT_EXIT(answer_call(SYS_clone3, EPERM); start_thread(), ::testing::ExitedWithCode(1), "")
      << "else this shows nothing";
  EXPECT_EXIT(answer_call(SYS_clone3, EPERM); allow_threads();
              start_thread(), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(allow_threads(); start_thread(), ::testing::ExitedWithCode(0), "");
}

TEST(RefusedCalls, TriesACallThatMayEndTheProcess) {
  if (is_emulated()) GTEST_SKIP() << "an emulator lets no process have a filter";
  const auto call = [] { return ::syscall(SYS_getppid) >= 0; };
  EXPECT_TRUE(passes_filter(call));
  EXPECT_EXIT(answer_call(SYS_getpgid, EPERM);
              std::_Exit(passes_filter(call) ? 0 : 1), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(answer_call(SYS_getppid, EPERM);
              std::_Exit(passes_filter(call) ? 0 : 1), ::testing::ExitedWithCode(1), "");
  EXPECT_EXIT(filter_call(SYS_getppid, SECCOMP_RET_KILL_PROCESS);
              std::_Exit(passes_filter(call) ? 0 : 1), ::testing::ExitedWithCode(1), "");
}

// The exit code of a process that asks for random bytes as OpenSSL does.
[[noreturn]] void ask_for_bytes() {
  std::array<char, 16> bytes{};
  std::_Exit(get_entropy(bytes.data(), bytes.size()) == 0 && bytes != decltype(bytes){} ? 0 : 1);
}

TEST(RefusedCalls, GivesRandomBytesWithoutTheNewerCall) {
  EXPECT_EXIT(answer_call(SYS_getrandom, EPERM); ask_for_bytes(), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(answer_call(SYS_getrandom, ENOSYS);
              ask_for_bytes(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace etcd::base
