#include "server/queued_log.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "base/testing/no_threads.h"
#include "server/logging.h"

namespace etcd::server {
namespace {

// An output whose first write blocks until the test releases it.
struct BlockedOutput : base::KeptLines {
  void write(std::string_view line) override {
    if (text.empty()) {
      entered.set_value();
      released.get_future().wait();
    }
    KeptLines::write(line);
  }

  std::promise<void> entered;
  std::promise<void> released;
};

std::chrono::steady_clock::time_point in_a_minute() {
  return std::chrono::steady_clock::now() + std::chrono::minutes(1);
}

TEST(QueuedLog, KeepsAllLinesInOrderWhileThereIsSpace) {
  const auto output = std::make_shared<base::KeptLines>();
  QueuedLog log(output, 1 << 20, base::system_clock());
  std::string expected;
  for (int i = 0; i < 10'000; ++i) {
    const std::string line = std::to_string(i) + "\n";
    log.write(line);
    expected += line;
  }
  ASSERT_TRUE(log.flush(in_a_minute()));
  EXPECT_EQ(output->text, expected);
}

TEST(QueuedLog, DropsAndCountsTheOldestLinesWhileItsOutputIsBlocked) {
  const auto output = std::make_shared<BlockedOutput>();
  QueuedLog log(output, 8, base::system_clock());
  log.write("first\n");
  output->entered.get_future().wait();
  for (int i = 100; i < 200; ++i) log.write(std::to_string(i) + "\n");
  EXPECT_FALSE(log.flush(std::chrono::steady_clock::now() + std::chrono::milliseconds(10)));
  output->released.set_value();
  ASSERT_TRUE(log.flush(in_a_minute()));
  EXPECT_TRUE(output->text.starts_with("first\n{\"level\":\"warn\"")) << output->text;
  EXPECT_TRUE(output->text.ends_with("\"dropped\":98}\n198\n199\n")) << output->text;
}

TEST(QueuedLog, WritesDirectlyIfTheSystemRefusesAThread) {
  const base::NoThreads no_threads;
  const auto output = std::make_shared<base::KeptLines>();
  QueuedLog log(output, 8, base::system_clock());
  log.write("line\n");
  EXPECT_EQ(output->text, "line\n");
}

TEST(QueuedLog, WritesToOneOutputWhileAnotherIsBlocked) {
  const auto blocked = std::make_shared<BlockedOutput>();
  const auto other = std::make_shared<BlockedOutput>();
  base::CrashFs files;
  LogQueues queues(base::system_clock());
  config::LoggingConfig config;
  config.outputs = {"stderr", "stdout"};
  const auto logger = make_logger(config, {other, blocked, files, base::system_clock(), &queues});
  ASSERT_TRUE(logger);
  (*logger)->info("hello");
  EXPECT_EQ(other->entered.get_future().wait_until(in_a_minute()), std::future_status::ready);
  blocked->released.set_value();
  other->released.set_value();
}

TEST(QueuedLogDeathTest, WritesAFatalLineBeforeTheProcessExits) {
  const auto die = [] {
    base::CrashFs files;
    LogQueues queues(base::system_clock());
    const auto errors = base::fd_log_sink(STDERR_FILENO);
    const auto logger = make_default_logger({errors, errors, files, base::system_clock(), &queues});
    for (int i = 0; i < 1000; ++i) logger->info("an earlier line");
    logger->fatal("the last line");
  };
  EXPECT_EXIT(die(), ::testing::ExitedWithCode(1), "the last line");
}

// An output that takes a millisecond for each line.
struct SlowOutput : base::LogSink {
  void write(std::string_view line) override {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    errors->write(line);
  }

  std::shared_ptr<base::LogSink> errors = base::fd_log_sink(STDERR_FILENO);
};

TEST(QueuedLogDeathTest, WritesItsLinesBeforeASignalEndsTheProcess) {
  const auto die = [](int signal) {
    LogQueues queues(base::system_clock());
    const auto log = queues.queue_for(std::make_shared<SlowOutput>(), base::LogFormat::kJson);
    queues.flush_on_signals();
    for (int i = 0; i < 50; ++i) log->write("an earlier line\n");
    log->write("the last line\n");
    (void)std::raise(signal);
  };
  for (const int signal : {SIGABRT, SIGTERM}) {
    EXPECT_EXIT(die(signal), ::testing::KilledBySignal(signal), "the last line");
  }
}

}  // namespace
}  // namespace etcd::server
