#include "client/call_state.h"

#include <gtest/gtest.h>

#include "client/threaded/job_thread.h"

namespace etcd::client::detail {
namespace {

// A timeout overtakes the first cancellation, as it can on another thread.
class OvertakenCall final : public CallState {
 public:
  OvertakenCall() : CallState(std::make_shared<JobThread>()) {}

  bool fail(Error) override {
    if (!std::exchange(is_overtaken_, true)) time_out();
    if (!claim()) return false;
    publish();
    return true;
  }

 private:
  bool is_overtaken_ = false;
};

TEST(CallStateTest, StopsTheOperationOnceIfTwoCancellationsRace) {
  const auto call = std::make_shared<OvertakenCall>();
  int stops = 0;
  call->on_cancel([&stops] { ++stops; });
  EXPECT_FALSE(call->cancel());
  EXPECT_TRUE(call->is_finished());
  EXPECT_EQ(stops, 1);
}

}  // namespace
}  // namespace etcd::client::detail
