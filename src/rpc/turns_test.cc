#include "rpc/turns.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <vector>

#include "base/rng.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::rpc {
namespace {

using std::chrono::microseconds;

class TurnsTest : public ::testing::Test {
 protected:
  static constexpr microseconds kTurn{1000};

  static std::shared_ptr<Account> account(const std::string& name) {
    return std::make_shared<Account>(Client::of(name, "host"), 0);
  }
  std::shared_ptr<TurnQueue> connect(std::shared_ptr<Account> client) {
    return std::make_shared<TurnQueue>(turns_, std::move(client));
  }
  void spend(microseconds time) { clock_.now_ns += std::chrono::nanoseconds(time).count(); }
  void next_pass() {
    turns_.begin_pass();
    turns_.run_tasks();
  }
  // Returns how many steps of 100 us the connection may take.
  int steps_in_turn(TurnQueue& connection, Work work) {
    const TurnMeter meter(connection, work);
    int steps = 0;
    for (; !connection.is_turn_over(work); ++steps) spend(microseconds(100));
    return steps;
  }

  testing::ManualClock clock_;
  Turns turns_{clock_, kTurn};
};

// What one client's tasks must do, with plain lists.
struct ModelClient {
  struct Task {
    int number;
    microseconds cost;
  };

  void submit(std::size_t connection, Task task, microseconds turn) {
    if (order.empty() && used < turn) return run(task);
    if (tasks[connection].empty()) order.push_back(connection);
    tasks[connection].push_back(task);
  }
  void next_pass(microseconds turn) {
    used = {};
    while (!order.empty() && used < turn) {
      const std::size_t connection = order.front();
      order.pop_front();
      run(tasks[connection].front());
      tasks[connection].pop_front();
      if (!tasks[connection].empty()) order.push_back(connection);
    }
  }
  void close(std::size_t connection) {
    tasks[connection].clear();
    std::erase(order, connection);
  }
  void run(Task task) {
    ran.push_back(task.number);
    used += task.cost;
    busy += task.cost;
  }

  std::array<std::deque<Task>, 3> tasks;
  std::deque<std::size_t> order;
  microseconds used{0};
  microseconds busy{0};
  std::vector<int> ran;
};

TEST_F(TurnsTest, RunsTasksAsANaiveModelDoes) {
  struct RealClient {
    std::shared_ptr<Account> account;
    std::array<std::shared_ptr<TurnQueue>, 3> connections;
    std::vector<int> ran;
  };
  std::array<RealClient, 3> real;
  std::array<ModelClient, 3> model;
  for (RealClient& client : real) {
    client.account = account("name");
    for (auto& connection : client.connections) connection = connect(client.account);
  }
  base::Rng rng(1);
  for (int number = 0; number < 20'000; ++number) {
    const std::size_t who = std::min(rng.below(3), rng.below(3)), which = rng.below(3);
    std::shared_ptr<TurnQueue>& connection = real[who].connections[which];
    if (rng.one_in(7)) {
      next_pass();
      for (ModelClient& client : model) client.next_pass(kTurn);
    } else if (rng.one_in(100)) {
      connection->close();
      connection = connect(real[who].account);
      model[who].close(which);
    } else {
      const microseconds cost(rng.one_in(50) ? 3000 : rng.below(500));
      connection->run([this, &ran = real[who].ran, number, cost] {
        ran.push_back(number);
        spend(cost);
      });
      model[who].submit(which, {number, cost}, kTurn);
    }
    for (std::size_t i = 0; i < real.size(); ++i) {
      ASSERT_EQ(std::exchange(real[i].ran, {}), std::exchange(model[i].ran, {})) << number;
      ASSERT_EQ(real[i].account->usage().busy_ns, 1000 * model[i].busy.count());
    }
  }
  EXPECT_GT(real[0].account->usage().waited_ns, 0);
}

TEST_F(TurnsTest, GivesEachKindOfWorkItsOwnTurn) {
  const auto client = account("a");
  const auto first = connect(client), second = connect(client);
  EXPECT_EQ(steps_in_turn(*first, Work::kRequests), 10);
  EXPECT_EQ(steps_in_turn(*second, Work::kRequests), 0);
  EXPECT_EQ(steps_in_turn(*second, Work::kOutput), 10);
  EXPECT_FALSE(first->is_turn_over(Work::kEvents));
  second->charge(Work::kEvents, (Turns::kLoneFactor + 1) * kTurn);
  EXPECT_TRUE(first->is_turn_over(Work::kEvents));
  next_pass();
  EXPECT_EQ(steps_in_turn(*second, Work::kRequests), 10);
}

TEST_F(TurnsTest, AllowsABurstOfEventsButNoFlood) {
  const auto connection = connect(account("a"));
  const auto is_over_after = [&](microseconds events) {
    next_pass();
    spend(events);
    connection->charge(Work::kEvents, events);
    return connection->is_turn_over(Work::kEvents);
  };
  EXPECT_FALSE(is_over_after(15 * kTurn));
  EXPECT_TRUE(is_over_after(15 * kTurn));
  EXPECT_TRUE(is_over_after(2 * kTurn));
  spend(150 * kTurn);
  EXPECT_FALSE(is_over_after(15 * kTurn));
}

TEST_F(TurnsTest, GivesALoneClientLongerTurns) {
  turns_.set_company(Turns::Company::kOneClient);
  EXPECT_EQ(steps_in_turn(*connect(account("a")), Work::kRequests), 10 * Turns::kLoneFactor);
}

TEST_F(TurnsTest, SharesATurnBetweenConnectionsThatWait) {
  const auto client = account("a");
  const auto greedy = connect(client), modest = connect(client);
  int greedy_steps = 0;
  bool was_served = false;
  greedy->defer([&] { greedy_steps = steps_in_turn(*greedy, Work::kRequests); });
  modest->defer([&] { was_served = true; });
  next_pass();
  EXPECT_EQ(greedy_steps, 2);
  EXPECT_TRUE(was_served);
}

TEST_F(TurnsTest, MovesWaitingTasksToTheConnectionsNewClient) {
  const auto before = account("a"), after = account("b");
  const auto moved = connect(before), stays = connect(before);
  moved->defer([&] { spend(microseconds(5)); });
  EXPECT_TRUE(stays->must_wait());
  moved->move_to(after);
  EXPECT_FALSE(stays->must_wait());
  next_pass();
  EXPECT_EQ(after->usage().busy_ns, 5000);
  EXPECT_FALSE(turns_.has_tasks());
}

}  // namespace
}  // namespace etcd::rpc
