// main() of the unit tests. It ends the program if a case hangs, and names that case.
// ETCD_CASE_TIMEOUT in the environment sets the limit in seconds; 0 is none, for a debugger.
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

constexpr unsigned kDefaultTimeoutSeconds = ETCD_CASE_TIMEOUT;

char timeout_message[512];
std::size_t timeout_message_size = 0;

// Uses a signal, because a second thread would disturb tests that fork or count threads.
class Watchdog : public testing::EmptyTestEventListener {
 public:
  explicit Watchdog(unsigned seconds) : seconds_(seconds) {
    std::signal(SIGALRM, [](int) {
      [[maybe_unused]] const auto written =
          ::write(STDERR_FILENO, timeout_message, timeout_message_size);
      std::abort();
    });
  }

  void OnTestStart(const testing::TestInfo& test) override {
    const std::string message = std::string("[ TIMEOUT  ] ") + test.test_suite_name() + "." +
                                test.name() + " after " + std::to_string(seconds_) + " s\n";
    timeout_message_size = message.copy(timeout_message, sizeof timeout_message);
    ::alarm(seconds_);
  }

 private:
  const unsigned seconds_;
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const char* const limit = std::getenv("ETCD_CASE_TIMEOUT");
  const unsigned seconds =
      limit == nullptr ? kDefaultTimeoutSeconds : static_cast<unsigned>(std::stoul(limit));
  testing::UnitTest::GetInstance()->listeners().Append(new Watchdog(seconds));
  return RUN_ALL_TESTS();
}
