#include "proxy/shared_calls.h"

#include <gtest/gtest.h>

#include <deque>

namespace etcd::proxy {
namespace {

// The test decides when each call is answered.
class SharedCallsTest : public ::testing::Test {
 protected:
  SharedCalls::Id add(const std::string& request, const Caller& caller = {},
                      std::optional<Time> deadline = {}) {
    calls_.add({request, caller},
               [this](SharedCalls::Id call, std::optional<Time> latest, Upstream::OnAnswer answer) {
                 last_call_ = call;
                 last_deadline_ = latest;
                 in_flight_.push_back(std::move(answer));
               },
               {++last_id_, deadline,
                [this](const Upstream::Answer& answer) { answers_.emplace_back(answer->view()); }});
    return last_id_;
  }
  void answer(const std::string& text) {
    Upstream::OnAnswer first = std::move(in_flight_.front());
    in_flight_.pop_front();
    first(base::SharedBytes(text));
  }

  SharedCalls calls_{[this](SharedCalls::Id call) {
    EXPECT_EQ(call, last_call_);
    in_flight_.pop_back();
  }};
  SharedCalls::Id last_id_ = 0;
  SharedCalls::Id last_call_ = 0;
  std::optional<Time> last_deadline_;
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

TEST_F(SharedCallsTest, CancelsACallWhenItsLastWaiterIsRemoved) {
  const auto first = add("a");
  const auto second = add("a");
  const auto third = add("a");
  calls_.remove(add("a"));
  calls_.remove(first);
  calls_.remove(second);
  ASSERT_EQ(in_flight_.size(), 1U);
  answer("new");
  EXPECT_EQ(answers_, Texts{"new"});
  calls_.remove(third);
  calls_.remove(add("a"));
  EXPECT_TRUE(in_flight_.empty());
}

TEST_F(SharedCallsTest, GivesACallTheLatestDeadlineOfItsWaiters) {
  add("a");
  add("a", {}, Time(90));
  add("a", {}, Time(10));
  answer("old");
  EXPECT_EQ(last_deadline_, Time(90));
}

}  // namespace
}  // namespace etcd::proxy
