#include "api/fairness/write_queues.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <string>

#include "base/rng.h"
#include "rpc/testing/manual_clock.h"
#include "rpc/turns.h"

namespace etcd::api {
namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kSmallWritesInWindow = WriteWindow::kSize / WriteWindow::kMinWeight;
constexpr std::int64_t kSmallWritesInSharedWindow =
    WriteWindow::kSize / WriteWindow::kMinSharedWeight;
constexpr std::int64_t kMebibyteCost = 1 << 20;

// Two lanes in front of a log that applies entries only when the test says so.
class WriteQueuesTest : public ::testing::Test, private node::Proposer {
 protected:
  WriteQueuesTest() {
    for (std::size_t lane = 0; lane < windows_.lanes(); ++lane) {
      lanes_.emplace_back(WriteQueues::Dependencies{
          .windows = windows_,
          .lane = lane,
          .proposer = *this,
          .clock = clock_,
          .timeout = std::chrono::seconds(7),
          .status = [this]() -> const node::NodeStatus& { return status_; },
          .wake = [this, lane] { is_awake_[lane] = true; }});
    }
  }

  rpc::Origin connect(const std::string& name) {
    auto account = std::make_shared<rpc::Account>(rpc::Client::of(name, "host"), 0);
    return {account, std::make_shared<rpc::TurnQueue>(turns_, account)};
  }
  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(clock_.now_ns); }

  struct Write {
    std::int64_t cost = 1;
    std::size_t lane = 0;
    std::int64_t deadline_ns = 0;
    base::SharedBytes request = {};  // By default, it is the write's number.
  };
  // Returns the write's number.
  int write(const rpc::Origin& origin, const Write& write) {
    const int number = writes_++;
    auto done = [this, number](const Result<base::Rope>& response) {
      const auto code = response ? std::nullopt : std::optional(response.error().code);
      EXPECT_TRUE(answers_.emplace(number, code).second) << number << " is answered twice";
    };
    lanes_[write.lane].write(
        origin, write.cost,
        {.kind = node::RequestKind::kPut,
         .request =
             write.request.empty() ? base::SharedBytes(std::to_string(number)) : write.request,
         .deadline_ns = write.deadline_ns,
         .done = std::move(done)},
        now());
    is_awake_[write.lane] = true;
    return number;
  }
  void flood(const rpc::Origin& origin, int count, const Write& each) {
    for (int i = 0; i < count; ++i) write(origin, each);
    serve();
  }
  // As a loop does, it serves a lane only if that was woken or its time has come.
  void serve() {
    for (std::size_t lane = 0; lane < lanes_.size(); ++lane) {
      const bool is_due = std::exchange(is_awake_[lane], false) || now() >= due_[lane];
      if (is_due && lanes_[lane].has_waiting()) due_[lane] = lanes_[lane].serve();
    }
  }
  void pass(std::chrono::nanoseconds time) {
    clock_.now_ns += time.count();
    serve();
  }
  void apply(std::size_t count) {
    for (; count > 0; --count) {
      log_.front().done(base::Rope());
      log_.pop_front();
    }
    serve();
  }
  std::vector<int> numbers_in_log() const {
    std::vector<int> numbers;
    for (const auto& entry : log_) numbers.push_back(std::stoi(std::string(entry.request.view())));
    return numbers;
  }

  rpc::testing::ManualClock clock_;
  rpc::Turns turns_{clock_, {}};
  node::NodeStatus status_;
  WriteWindows windows_{2};
  std::deque<WriteQueues> lanes_;
  std::deque<node::Proposal> log_;
  std::map<int, std::optional<Errc>> answers_;
  int writes_ = 0;

 private:
  void propose(node::Proposal proposal) override { log_.push_back(std::move(proposal)); }
  void submit() override {}

  std::array<bool, 2> is_awake_ = {};
  std::array<std::chrono::nanoseconds, 2> due_ = {};
};

// What one client's light writes on one lane must do, with plain lists.
struct ModelFlow {
  void add(std::size_t connection, int number) {
    if (waiting[connection].empty()) order.push_back(connection);
    waiting[connection].push_back(number);
  }
  void fill_window() {
    while (!order.empty() && std::ssize(in_flight) < kSmallWritesInSharedWindow) {
      const std::size_t connection = order.front();
      order.pop_front();
      in_flight.push_back(waiting[connection].front());
      waiting[connection].pop_front();
      if (!waiting[connection].empty()) order.push_back(connection);
    }
  }

  std::array<std::deque<int>, 3> waiting;
  std::deque<std::size_t> order;
  std::deque<int> in_flight;
};

TEST_F(WriteQueuesTest, ProposesAsANaiveModelDoes) {
  status_.foreign_entry_at = now();
  std::array<ModelFlow, 2> model;
  std::vector<rpc::Origin> connections;
  for (const char* name : {"a", "a", "a", "b", "b", "b"}) connections.push_back(connect(name));
  std::vector<std::size_t> client_of;
  base::Rng rng(1);
  for (int round = 0; round < 100; ++round) {
    const std::size_t place = rng.below(connections.size());
    for (std::uint64_t left = rng.below(700); left > 0; --left) {
      client_of.push_back(place / 3);
      model[place / 3].add(place % 3, write(connections[place], {}));
      model[place / 3].fill_window();
    }
    serve();
    const std::size_t applied = rng.below(std::min<std::size_t>(log_.size(), 500) + 1);
    const std::vector<int> before = numbers_in_log();
    for (std::size_t i = 0; i < applied; ++i) {
      model[client_of[static_cast<std::size_t>(before[i])]].in_flight.pop_front();
    }
    apply(applied);
    std::array<std::deque<int>, 2> real;
    for (const int number : numbers_in_log()) {
      real[client_of[static_cast<std::size_t>(number)]].push_back(number);
    }
    for (std::size_t client = 0; client < model.size(); ++client) {
      model[client].fill_window();
      ASSERT_EQ(real[client], model[client].in_flight) << round;
    }
  }
  EXPECT_TRUE(lanes_[0].has_waiting());
}

TEST_F(WriteQueuesTest, ReturnsTheWholeWindowWhateverHappensToWrites) {
  std::vector<rpc::Origin> connections;
  for (const char* name : {"a", "a", "a", "b"}) connections.push_back(connect(name));
  base::Rng rng(2);
  for (int round = 0; round < 3000; ++round) {
    const std::size_t place = rng.below(connections.size());
    const auto cost = static_cast<std::int64_t>(rng.below(rng.one_in(2) ? 2000 : 3'000'000));
    const std::int64_t deadline_ns = rng.one_in(5) ? (now() + milliseconds(20)).count() : 0;
    write(connections[place], {.cost = cost, .lane = place % 2, .deadline_ns = deadline_ns});
    if (rng.one_in(200)) {
      connections[place].turns->close();
      connections[place] = connect(connections[place].account->client.name);
    }
    pass(milliseconds(rng.below(3)));
    if (rng.one_in(8)) apply(rng.below(log_.size() + 1));
  }
  for (int round = 0; round < 10'000; ++round) {
    pass(milliseconds(1));
    apply(log_.size());
  }
  EXPECT_EQ(std::ssize(answers_), writes_);
  EXPECT_EQ(windows_.window_of(connections[0].account->client.id)->weight, 0);
}

TEST_F(WriteQueuesTest, LetsAnotherClientPassTenThousandWaitingWrites) {
  flood(connect("greedy"), 10'000, {});
  const int modest = write(connect("modest"), {});
  EXPECT_EQ(std::ssize(log_), kSmallWritesInWindow + 1);
  EXPECT_EQ(numbers_in_log().back(), modest);
}

TEST_F(WriteQueuesTest, AdmitsFewerSmallWritesWhileAnotherClientIsActive) {
  flood(connect("greedy"), 10'000, {});
  write(connect("modest"), {.lane = 1});
  pass(milliseconds(1));
  apply(log_.size());
  EXPECT_EQ(std::ssize(log_), kSmallWritesInSharedWindow);
  pass(WriteWindows::kActiveFor);
  apply(log_.size());
  EXPECT_EQ(std::ssize(log_), kSmallWritesInWindow);
}

TEST_F(WriteQueuesTest, GivesEachLaneItsPartOfAClientsWindow) {
  flood(connect("a"), 3000, {.lane = 0});
  flood(connect("a"), 3000, {.lane = 1});
  EXPECT_EQ(std::ssize(log_), kSmallWritesInWindow * 3 / 2);
  apply(kSmallWritesInWindow);
  EXPECT_EQ(std::ssize(log_), kSmallWritesInWindow);
}

TEST_F(WriteQueuesTest, NeverPausesALoneClient) {
  flood(connect("lone"), 100, {.cost = kMebibyteCost});
  for (int round = 0; round < 5; ++round) {
    EXPECT_EQ(log_.size(), 8U);
    pass(milliseconds(40));
    apply(8);
  }
}

TEST_F(WriteQueuesTest, PausesHeavyWritesAsLongAsTheyTookWhileAnotherClientIsActive) {
  lanes_[1].note_active(rpc::Client::of("renews", "host"), now());
  flood(connect("greedy"), 100, {.cost = kMebibyteCost});
  EXPECT_EQ(log_.size(), 4U);
  pass(milliseconds(40));
  apply(4);
  const int light = write(connect("greedy"), {});
  pass(milliseconds(39));
  EXPECT_EQ(numbers_in_log(), std::vector{light});
  pass(milliseconds(1));
  EXPECT_EQ(log_.size(), 5U);
  pass(std::chrono::seconds(2));
  apply(5);
  pass(WriteWindow::kMaxPause);
  EXPECT_EQ(log_.size(), 8U) << "the other client has been idle for long";
}

TEST_F(WriteQueuesTest, PausesHeavyWritesWhileOtherMembersWrite) {
  status_.foreign_entry_at = now();
  flood(connect("greedy"), 10, {.cost = WriteWindow::kSize});
  pass(milliseconds(40));
  apply(1);
  EXPECT_TRUE(log_.empty());
}

TEST(WriteWindow, LetsSixteenLanesJoinBurstsTwoAtATime) {
  WriteWindow window;
  std::vector<int> turns(16);
  for (int burst = 0; burst < 8; ++burst) {
    window.begin_heavy(WriteWindow::kSize, WriteWindow::Others::kActive, {});
    for (std::size_t lane = 0; lane < 16; ++lane)
      turns[lane] += window.admits_heavy({.number = lane, .lanes = 16}, {}) ? 1 : 0;
    EXPECT_EQ(std::ranges::count(turns, 1), 2 * burst + 2);
    window.end_heavy(WriteWindow::kSize, base::system_clock());
  }
}

TEST_F(WriteQueuesTest, LetsEveryLaneTakePartInABurst) {
  status_.foreign_entry_at = now();
  flood(connect("greedy"), 10, {.cost = WriteWindow::kSize, .lane = 0});
  flood(connect("greedy"), 10, {.cost = WriteWindow::kSize, .lane = 1});
  EXPECT_EQ(numbers_in_log(), (std::vector{0, 10}));
}

TEST_F(WriteQueuesTest, HoldsHeavyWritesBackWhileTheFlushIsBehind) {
  status_.is_flush_behind = true;
  flood(connect("a"), 1, {.cost = kMebibyteCost});
  flood(connect("a"), 1, {});
  EXPECT_EQ(numbers_in_log(), std::vector{1});
  status_.is_flush_behind = false;
  pass(milliseconds(1));
  EXPECT_EQ(log_.size(), 2U);
}

TEST_F(WriteQueuesTest, ProposesNoWriteAfterItsDeadlineOrAfterItsConnectionHasClosed) {
  const rpc::Origin stays = connect("a"), leaves = connect("a");
  flood(stays, kSmallWritesInWindow, {});
  const int late = write(stays, {.deadline_ns = (now() + milliseconds(5)).count()});
  const int abandoned = write(leaves, {});
  const int without_connection = write({.account = leaves.account}, {});
  serve();
  leaves.turns->close();
  pass(milliseconds(5));
  apply(log_.size());
  EXPECT_EQ(numbers_in_log(), std::vector{without_connection});
  EXPECT_EQ(answers_.at(late), Errc::kTimeout);
  EXPECT_EQ(answers_.at(abandoned), Errc::kCanceled);
}

TEST_F(WriteQueuesTest, DoesNotWaitForWritesThatWereLostWithALeader) {
  const rpc::Origin client = connect("a");
  flood(client, kSmallWritesInWindow + 5, {});
  status_.term = status_.term.next();
  const int last = write(client, {});
  serve();
  const std::vector<int> numbers = numbers_in_log();
  EXPECT_EQ(std::ssize(numbers), last + 1);
  EXPECT_TRUE(std::ranges::is_sorted(numbers));
}

TEST_F(WriteQueuesTest, TimesWritesOutWhileTheLogStandsStill) {
  flood(connect("a"), kSmallWritesInWindow + 1, {});
  pass(std::chrono::seconds(7));
  EXPECT_EQ(answers_, (decltype(answers_){{kSmallWritesInWindow, Errc::kTimeout}}));
}

TEST_F(WriteQueuesTest, ForgetsIdleClients) {
  for (int i = 0; i < 10'000; ++i) {
    write(connect(std::to_string(i)), {});
    apply(1);
  }
  EXPECT_LT(lanes_[0].clients(), 100U);
}

}  // namespace
}  // namespace etcd::api
