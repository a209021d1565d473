#include "member/request_log.h"

#include <gtest/gtest.h>

#include <future>

#include "base/url.h"

namespace etcd::member {
namespace {

class RequestLogTest : public ::testing::Test {
 protected:
  void add(int count) {
    for (int i = 0; i < count; ++i) {
      log_.add(std::make_shared<api::RequestRecord>(
          api::RequestRecord{.method = "Put", .subject = std::string(4000, 's')}));
    }
  }

  // Stops the log. Its lines and gaps must add up to `added`, and the metric must have the gaps.
  void expect_lines_and_gaps(int added) {
    log_.stop(std::chrono::minutes(1));
    constexpr std::string_view kGap = R"({"dropped":)";
    int lines = 0;
    int dropped = 0;
    for (const std::string_view line : base::split(file_, '\n')) {
      if (line.starts_with(kGap)) dropped += std::stoi(std::string(line.substr(kGap.size())));
      if (line.starts_with(R"({"time":)")) ++lines;
    }
    EXPECT_GT(dropped, 0);
    EXPECT_EQ(lines + dropped, added);
    EXPECT_NE(metrics_.text().find("\ndropped " + std::to_string(dropped) + "\n"),
              std::string::npos);
  }

  std::function<bool()> is_writable_;
  std::string file_;
  base::Metrics metrics_;
  RequestLog log_{[this](std::string_view lines) {
                    const bool is_written = is_writable_();
                    if (is_written) file_ += lines;
                    return is_written;
                  },
                  metrics_.counter("dropped", "")};
};

TEST_F(RequestLogTest, DropsAndCountsRecordsWhileItsDiskHangs) {
  std::promise<void> release;
  is_writable_ = [released = release.get_future().share()] {
    released.wait();
    return true;
  };
  log_.start();
  add(10'000);  // They take more than two queues hold.
  log_.stop(std::chrono::milliseconds(1));
  release.set_value();
  expect_lines_and_gaps(10'000);
}

TEST_F(RequestLogTest, CountsTheRecordsOfAFailedWrite) {
  is_writable_ = [writes = 0]() mutable { return ++writes > 1; };
  add(200);
  log_.start();
  expect_lines_and_gaps(200);
}

}  // namespace
}  // namespace etcd::member
