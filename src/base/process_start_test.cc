#include "base/process_start.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <thread>

#include "base/testing/emulator.h"

namespace etcd::base {
namespace {

// Each test runs in a process of its own, whose exit status is 0 if all is well.

[[noreturn]] void open_a_file_without_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(stream);
  prepare_process();
  const bool is_written =
      ::write(STDOUT_FILENO, "x", 1) == 1 && ::write(STDERR_FILENO, "x", 1) == 1;
  const int next = ::open("/", O_RDONLY);
  ::_exit(is_written && next > STDERR_FILENO ? 0 : 1);
}

[[noreturn]] void begin_with_streams_that_do_not_block() {
  int ends[2];
  if (::pipe2(ends, O_NONBLOCK) != 0) ::_exit(1);
  ::dup2(ends[0], STDIN_FILENO);
  ::dup2(ends[1], STDOUT_FILENO);
  prepare_process();
  const int flags = ::fcntl(STDIN_FILENO, F_GETFL) | ::fcntl(STDOUT_FILENO, F_GETFL);
  ::_exit((flags & O_NONBLOCK) == 0 ? 0 : 1);
}

[[noreturn]] void write_beyond_the_limit() {
  prepare_process();
  const rlimit none{0, 0};
  (void)::setrlimit(RLIMIT_FSIZE, &none);
  const int file = ::open(::testing::TempDir().c_str(), O_TMPFILE | O_WRONLY, 0600);
  ::_exit(::write(file, "x", 1) < 0 && errno == EFBIG ? 0 : 1);
}

// As if the disk had an error there.
[[noreturn]] void read_a_page_that_is_gone() {
  prepare_process();
  const int file = ::open(::testing::TempDir().c_str(), O_TMPFILE | O_RDWR, 0600);
  void* const page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file, 0);
  ::_exit(page == MAP_FAILED ? 1 : *static_cast<const volatile char*>(page));
}

std::size_t stack_of_this_thread() {
  pthread_attr_t attributes;
  std::size_t size = 0;
  (void)::pthread_getattr_np(::pthread_self(), &attributes);
  (void)::pthread_attr_getstacksize(&attributes, &size);
  (void)::pthread_attr_destroy(&attributes);
  return size;
}

[[noreturn]] void measure_the_stack_of_a_thread() {
  prepare_process();
  std::size_t size = 0;
  std::thread([&] { size = stack_of_this_thread(); }).join();
  ::_exit(size == 2 << 20 ? 0 : 1);
}

TEST(ProcessStart, GivesThreadsStacksOfOneSize) {
  if (is_emulated()) GTEST_SKIP() << "an emulated program cannot start itself again";
  // In a new process: a forked one would use the stacks of earlier tests' threads again.
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(measure_the_stack_of_a_thread(), testing::ExitedWithCode(0), "");
}

TEST(ProcessStart, KeepsTheNumbersOfClosedStandardStreams) {
  EXPECT_EXIT(open_a_file_without_standard_streams(), testing::ExitedWithCode(0), "");
}

TEST(ProcessStart, WaitsForSlowStandardStreams) {
  EXPECT_EXIT(begin_with_streams_that_do_not_block(), testing::ExitedWithCode(0), "");
}

TEST(ProcessStart, ReportsFilesThatAreTooLarge) {
  EXPECT_EXIT(write_beyond_the_limit(), testing::ExitedWithCode(0), "");
}

TEST(ProcessStart, ReportsAPageThatCannotBeRead) {
  EXPECT_EXIT(read_a_page_that_is_gone(), testing::KilledBySignal(SIGBUS), "could not be read");
}

}  // namespace
}  // namespace etcd::base
