#include "proxy/shared_calls.h"

#include <gtest/gtest.h>

#include <deque>

namespace etcd::proxy {
namespace {

// The test decides when each call is answered.
class SharedCallsTest : public ::testing::Test {
 protected:
  void add(const std::string& request, const Caller& caller = {}) {
    calls_.add(
        {request, caller},
        [this](Upstream::OnAnswer answer) { in_flight_.push_back(std::move(answer)); },
        [this](const Upstream::Answer& answer) { answers_.emplace_back(answer->view()); });
  }
  void answer(const std::string& text) {
    Upstream::OnAnswer first = std::move(in_flight_.front());
    in_flight_.pop_front();
    first(base::SharedBytes(text));
  }

  SharedCalls calls_;
  std::deque<Upstream::OnAnswer> in_flight_;
  std::vector<std::string> answers_;
};

using Texts = std::vector<std::string>;

TEST_F(SharedCallsTest, SharesTheNextCallAmongLateRequests) {
  add("a");
  add("a");
  add("a");
  ASSERT_EQ(in_flight_.size(), 1u);
  answer("old");
  EXPECT_EQ(answers_, (Texts{"old"}));
  ASSERT_EQ(in_flight_.size(), 1u);
  answer("new");
  EXPECT_EQ(answers_, (Texts{"old", "new", "new"}));
  EXPECT_TRUE(in_flight_.empty());
}

TEST_F(SharedCallsTest, SeparatesDifferentRequestsAndCallers) {
  add("a");
  add("b");
  add("a", {.token = "token"});
  add("a", {.requires_leader = true});
  EXPECT_EQ(in_flight_.size(), 4u);
}

}  // namespace
}  // namespace etcd::proxy
