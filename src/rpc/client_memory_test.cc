// Several clients on real sockets, with a small memory budget.
#include "rpc/client_memory.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <vector>

#include "base/check.h"
#include "rpc/connection.h"
#include "rpc/testing/h2_client.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::rpc {
namespace {

constexpr std::int64_t kKindLimit = std::int64_t{4} << 20;
constexpr std::size_t kLargeMessage = 500'000;

class ClientMemoryTest : public ::testing::Test {
 protected:
  struct Remote {
    explicit Remote(const testing::H2Client::Settings& settings) : h2(settings) {}

    Descriptor socket;
    testing::H2Client h2;
    bool speaks_h2 = true;
    bool reads = true;
    bool is_closed = false;
    std::string unsent;
    std::string received;  // over HTTP/1.1
  };

  ClientMemoryTest() {
    for (const char* name : {"Put", "Compact"}) {
      services_.add("test.T", name,
                    UnaryHandler([this](UnaryCall call) { calls_.push_back(std::move(call)); }));
    }
    services_.add("test.T", "List", UnaryHandler([](UnaryCall call) {
                    std::move(call).respond(base::Rope(std::string(3'000'000, 'l')));
                  }));
    services_.add("test.T", "Renew", BidiHandler([](StreamCall call) {
                    call.set_events({.on_message = [call](const base::SharedBytes&) mutable {
                      call.send(base::Rope(std::string("renewed")));
                    }});
                    call.read(10000);
                  }));
    HttpHandler http = [this](const HttpRequest&, HttpResponder responder) {
      responders_.push_back(std::move(responder));
    };
    for (const MemoryKind kind : kKinds) budget_->set_ceiling(kind, kKindLimit);
    Options options;
    options.use_budget(budget_);
    shard_ = std::make_shared<Shard>(std::make_shared<const ServerParts>(ServerParts{
                                         options, services_, std::move(http), base::null_logger()}),
                                     loop_);
    connections_ = std::make_unique<Connections>(shard_, [] {});
  }
  ~ClientMemoryTest() override {
    connections_.reset();
    shard_->close();
    calls_.clear();
    for (const MemoryKind kind : kKinds) {
      EXPECT_EQ(budget_->used(kind), 0) << name_of(kind);
      EXPECT_FALSE(budget_->has_waiters(kind)) << name_of(kind);
    }
  }

  Remote& connect(const std::string& host,
                  const testing::H2Client::Settings& settings = {.window_bytes = 1 << 30}) {
    std::array<int, 2> ends{};
    CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) == 0);
    Remote& remote = remotes_.emplace_back(settings);
    remote.socket = Descriptor(ends[0]);
    loop_.post([&] {
      connections_->adopt(socket_channel(Descriptor(ends[1])),
                          std::make_shared<Peer>(Peer{host + ":1", "", ""}), Serves::kBoth);
    });
    loop_.run_once(0);
    return remote;
  }
  Remote& connect_h2(const std::string& host) {
    Remote& remote = connect(host);
    run(std::chrono::milliseconds(3));  // The settings arrive.
    return remote;
  }
  Remote& post(const std::string& host, std::size_t announced, std::size_t sent) {
    Remote& remote = connect(host);
    remote.speaks_h2 = false;
    remote.unsent = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: " + std::to_string(announced) +
                    "\r\n\r\n" + std::string(sent, 'x');
    return remote;
  }

  void exchange_bytes(Remote& remote) {
    if (remote.speaks_h2) remote.unsent += remote.h2.take_output();
    const ssize_t sent =
        ::send(remote.socket.get(), remote.unsent.data(), remote.unsent.size(), MSG_NOSIGNAL);
    if (sent > 0) remote.unsent.erase(0, static_cast<std::size_t>(sent));
    remote.is_closed |= sent < 0 && errno == EPIPE;
    if (!remote.reads) return;
    const ssize_t got = ::recv(remote.socket.get(), buffer_.data(), buffer_.size(), 0);
    const std::string_view bytes(buffer_.data(), got > 0 ? static_cast<std::size_t>(got) : 0);
    remote.speaks_h2 ? remote.h2.receive(bytes) : void(remote.received += bytes);
  }
  // Makes one pass in each millisecond.
  void run(std::chrono::milliseconds time = std::chrono::milliseconds(100)) {
    for (std::int64_t i = 0; i < time.count(); ++i) {
      for (Remote& remote : remotes_) exchange_bytes(remote);
      clock_.now_ns += 1'000'000;
      loop_.run_once(0);
    }
  }
  // Returns how many handlers have answered.
  std::size_t answer_all() {
    const std::size_t count = calls_.size() + responders_.size();
    for (UnaryCall& call : std::exchange(calls_, {})) std::move(call).respond({});
    for (HttpResponder& responder : std::exchange(responders_, {}))
      std::move(responder).respond({});
    return count;
  }
  static std::size_t refusals(Remote& remote, const std::vector<std::int32_t>& streams) {
    return static_cast<std::size_t>(std::ranges::count_if(
        streams, [&](std::int32_t id) { return remote.h2.answer(id).grpc_status() == "8"; }));
  }
  std::vector<std::int32_t> flood(Remote& remote, int calls, std::size_t bytes) {
    std::vector<std::int32_t> streams;
    for (int i = 0; i < calls; ++i)
      streams.push_back(remote.h2.call("/test.T/Put", std::string(bytes, 'x')));
    run();
    return streams;
  }

  static constexpr std::array kKinds = {MemoryKind::kRequests, MemoryKind::kLargeRequests,
                                        MemoryKind::kAnswers};
  const std::shared_ptr<base::MemoryBudget> budget_ =
      std::make_shared<base::MemoryBudget>(base::MemoryBudget::kMinBytes);
  testing::ManualClock clock_;
  Loop loop_{clock_};
  ServiceTable services_;
  std::shared_ptr<Shard> shard_;
  std::unique_ptr<Connections> connections_;
  std::deque<Remote> remotes_;
  std::vector<UnaryCall> calls_;
  std::vector<HttpResponder> responders_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{1} << 20);
};

TEST_F(ClientMemoryTest, RefusesTheCallsOfAGreedyClientAndOfNoOther) {
  Remote& greedy = connect_h2("10.0.0.1");
  const auto streams = flood(greedy, 3000, 100);
  EXPECT_GT(refusals(greedy, streams), 2000U);
  EXPECT_GT(calls_.size(), 700U);
  EXPECT_LT(budget_->used(MemoryKind::kRequests), kKindLimit * 6 / 10);

  Remote& neighbour = connect_h2("10.0.0.1");
  EXPECT_EQ(refusals(neighbour, flood(neighbour, 2, 20'000)), 0U) << "its connection holds little";
  Remote& modest = connect_h2("10.0.0.2");
  EXPECT_EQ(refusals(modest, flood(modest, 50, 100)), 0U);
  answer_all();
  run();
  EXPECT_EQ(refusals(greedy, flood(greedy, 100, 100)), 0U);
}

TEST_F(ClientMemoryTest, ServesRenewalsAndOtherMethodsWhenNoMemoryIsLeft) {
  Remote& greedy = connect_h2("10.0.0.1");
  flood(greedy, 3000, 100);
  base::MemoryCharge others(budget_, MemoryKind::kRequests);
  others.set(kKindLimit);
  const std::size_t before = calls_.size();
  greedy.h2.call("/test.T/Compact", "c");
  const std::int32_t renewals = greedy.h2.open_call("/test.T/Renew");
  for (int i = 0; i < 2000; ++i) greedy.h2.send(renewals, testing::framed("lease"), false);
  run();
  EXPECT_EQ(calls_.size(), before + 1);
  EXPECT_EQ(greedy.h2.answer(renewals).messages().size(), 2000U);
}

TEST_F(ClientMemoryTest, CountsCanceledCallsWhileTheirHandlersHaveThem) {
  Remote& greedy = connect_h2("10.0.0.1");
  flood(greedy, 100, 10'000);
  greedy.socket = Descriptor();
  run();
  EXPECT_GT(budget_->used(MemoryKind::kRequests), 1'000'000);
  answer_all();
  run();
  EXPECT_EQ(budget_->used(MemoryKind::kRequests), 0);
}

TEST_F(ClientMemoryTest, MakesLargeRequestsWaitWithoutRefusingAny) {
  Remote& greedy = connect_h2("10.0.0.1");
  const auto streams = flood(greedy, 30, kLargeMessage);
  for (int i = 0; i < 10; ++i) post("10.0.0.1", kLargeMessage, kLargeMessage);
  run();
  EXPECT_EQ(calls_.size(), 5U);
  EXPECT_EQ(responders_.size(), 0U);
  flood(connect_h2("10.0.0.2"), 1, kLargeMessage);
  EXPECT_EQ(calls_.size(), 6U) << "another client does not wait";
  std::size_t answered = 0;
  for (int round = 0; round < 20; ++round) {
    answered += answer_all();
    run();
    EXPECT_LE(budget_->used(MemoryKind::kLargeRequests), kKindLimit);
  }
  EXPECT_EQ(answered, 41U);
  EXPECT_EQ(refusals(greedy, streams), 0U);
}

TEST_F(ClientMemoryTest, TakesARequestThatIsLargerThanItsPartOfTheBudget) {
  budget_->set_ceiling(MemoryKind::kLargeRequests, 1000);
  flood(connect_h2("10.0.0.1"), 1, kLargeMessage);
  EXPECT_EQ(calls_.size(), 1U);
}

TEST_F(ClientMemoryTest, TakesTheReservationFromARequestThatDoesNotArrive) {
  Remote& dead = connect_h2("10.0.0.1");
  const std::string message = testing::framed(std::string(1'500'000, 'x'));
  dead.h2.send(dead.h2.open_call("/test.T/Put"), message.substr(0, 100), false);
  post("10.0.0.1", 1'000'000, 100);
  run();
  flood(connect_h2("10.0.0.1"), 1, kLargeMessage);
  EXPECT_EQ(calls_.size(), 0U);
  run(std::chrono::milliseconds(3500));
  EXPECT_EQ(calls_.size(), 1U);
  EXPECT_LT(budget_->used(MemoryKind::kLargeRequests), 600'000);
}

TEST_F(ClientMemoryTest, ForgetsRequestsThatLeaveWhileTheyWait) {
  Remote& greedy = connect_h2("10.0.0.1");
  for (const std::int32_t stream : flood(greedy, 20, kLargeMessage)) greedy.h2.reset(stream, 8);
  run();
  EXPECT_FALSE(budget_->has_waiters(MemoryKind::kLargeRequests));
}

TEST_F(ClientMemoryTest, ClosesAStalledReaderOnlyIfOthersWaitForItsMemory) {
  Remote& stalled = connect_h2("10.0.0.1");
  Remote& idle = connect_h2("10.0.0.1");
  stalled.reads = false;
  stalled.h2.call("/test.T/List", "");
  run(std::chrono::seconds(6));
  EXPECT_GE(budget_->used(MemoryKind::kAnswers), 2'900'000);
  EXPECT_FALSE(stalled.is_closed);

  MemoryQueue queue(loop_, MemoryKind::kAnswers);
  const auto greedy = std::make_shared<Account>(Client::of("", "10.0.0.3"), 0, budget_);
  ClientCharge held(MemoryKind::kAnswers);
  held.set(greedy, 1'000'000);
  bool has_run = false;
  queue.wait(greedy, [&] { has_run = true; });
  run(std::chrono::milliseconds(200));
  EXPECT_TRUE(has_run);
  EXPECT_TRUE(stalled.is_closed);
  EXPECT_FALSE(idle.is_closed);
}

TEST_F(ClientMemoryTest, ClosesOnlyTheStalledReaderThatHasAnOverdueAnswer) {
  Remote& overdue = connect_h2("10.0.0.1");
  Remote& other = connect_h2("10.0.0.1");
  flood(overdue, 1, 1);
  for (Remote* stalled : {&overdue, &other}) {
    stalled->reads = false;
    stalled->h2.call("/test.T/List", "");
  }
  calls_.front().info().origin.turns->add_overdue_answers(1);
  run(std::chrono::seconds(6));
  EXPECT_TRUE(overdue.is_closed);
  EXPECT_FALSE(other.is_closed);
}

TEST_F(ClientMemoryTest, ClosesStalledReadersSoonerIfTheProcessReallyLacksMemory) {
  for (int i = 0; i < 4; ++i) {
    Remote& stalled = connect_h2("10.0.0.1");
    stalled.reads = false;
    stalled.h2.call("/test.T/List", "");
  }
  run();
  budget_->observe(budget_->total());
  run(std::chrono::seconds(3));
  EXPECT_EQ(std::ranges::count(remotes_, true, &Remote::is_closed), 0);
  budget_->observe(budget_->total() + 1);
  run(std::chrono::milliseconds(200));
  EXPECT_EQ(std::ranges::count(remotes_, true, &Remote::is_closed), 2);
}

TEST_F(ClientMemoryTest, ClosesNoConnectionThatReads) {
  std::vector<std::int32_t> lists;
  for (int i = 0; i < 4; ++i) lists.push_back(connect_h2("10.0.0.1").h2.call("/test.T/List", ""));
  buffer_.resize(400);  // Each answer takes more than seven seconds.
  run();
  budget_->observe(budget_->total());
  run(std::chrono::seconds(9));
  for (std::size_t i = 0; i < lists.size(); ++i)
    EXPECT_EQ(remotes_[i].h2.answer(lists[i]).grpc_status(), "0");
}

TEST_F(ClientMemoryTest, MakesNoAnswerWaitWhileTheProcessHasMuchMemory) {
  const auto greedy = std::make_shared<Account>(Client::of("", "10.0.0.3"), 0, budget_);
  ClientCharge shared_events(MemoryKind::kAnswers);
  shared_events.set(greedy, 100 * kKindLimit);
  budget_->observe(budget_->total() / 4);
  EXPECT_TRUE(has_free_memory(*greedy, MemoryKind::kAnswers));
  for (const bool is_promise : {false, true}) {
    ClientCharge more(MemoryKind::kAnswers);
    const auto bytes = static_cast<std::size_t>(budget_->total() / 4);
    is_promise ? more.promise(greedy, bytes) : more.set(greedy, bytes);
    EXPECT_FALSE(has_free_memory(*greedy, MemoryKind::kAnswers));
    budget_->observe(budget_->total() / 4);
    EXPECT_EQ(has_free_memory(*greedy, MemoryKind::kAnswers), !is_promise);
  }
  EXPECT_TRUE(has_free_memory(*greedy, MemoryKind::kAnswers));
  budget_->observe(budget_->total() / 2);
  EXPECT_FALSE(has_free_memory(*greedy, MemoryKind::kAnswers));
}

TEST_F(ClientMemoryTest, ResetsAStalledStreamOfAWorkingConnectionOnlyIfMemoryIsShort) {
  Remote& remote = connect("10.0.0.1", {.window_bytes = 65'535, .refill_windows = false});
  run();
  remote.h2.open_window(0, 1 << 30);
  const std::int32_t unread = remote.h2.call("/test.T/List", "");
  const std::int32_t renewals = remote.h2.open_call("/test.T/Renew");
  run();  // A stream has no window until its headers are sent.
  remote.h2.open_window(renewals, 1 << 30);
  const auto renew_for_a_while = [&] {
    for (int i = 0; i < 7000; ++i) {
      remote.h2.send(renewals, testing::framed("lease"), false);
      run(std::chrono::milliseconds(1));
    }
  };
  budget_->add_waiters(MemoryKind::kAnswers, 1);
  budget_->observe(budget_->total() / 4);
  renew_for_a_while();
  EXPECT_GT(budget_->used(MemoryKind::kAnswers), 2'000'000);
  budget_->observe(budget_->total() / 2);
  renew_for_a_while();
  budget_->add_waiters(MemoryKind::kAnswers, -1);
  EXPECT_EQ(budget_->used(MemoryKind::kAnswers), 0);
  EXPECT_EQ(remote.h2.answer(unread).reset, 2U);
  EXPECT_FALSE(remote.is_closed);
}

TEST_F(ClientMemoryTest, MakesOneAnswerAtATimeForAConnectionUnderPressure) {
  Remote& slow = connect_h2("10.0.0.1");
  slow.reads = false;
  std::int32_t last = 0;
  for (int i = 0; i < 5; ++i) last = slow.h2.call("/test.T/List", "");
  run();
  EXPECT_LT(budget_->used(MemoryKind::kAnswers), 3'500'000);
  slow.reads = true;
  run(std::chrono::seconds(2));
  EXPECT_EQ(slow.h2.answer(last).grpc_status(), "0");
}

TEST_F(ClientMemoryTest, ClosesFurtherConnectionsOfAGreedyClientNearTheBudget) {
  const auto is_served = [&](const std::string& host) {
    flood(connect_h2(host), 1, 1);
    return answer_all() == 1;
  };
  for (int i = 0; i < 150; ++i) connect("10.0.0.1");
  run();
  EXPECT_TRUE(is_served("10.0.0.1"));
  budget_->observe(budget_->total());
  EXPECT_FALSE(is_served("10.0.0.1"));
  EXPECT_TRUE(is_served("10.0.0.2"));
}

TEST_F(ClientMemoryTest, LetsWaitingClientsTakeTurns) {
  MemoryQueue queue(loop_, MemoryKind::kAnswers);
  base::MemoryCharge others(budget_, MemoryKind::kAnswers);
  budget_->observe(budget_->total());
  std::string order;
  for (const char* host : {"a", "a", "a", "b", "b", "b"}) {
    queue.wait(std::make_shared<Account>(Client::of("", host), 0, budget_), [&, host] {
      order += host;
      others.set(2 * kKindLimit);
    });
  }
  for (int i = 0; i < 6; ++i) {
    others.set(0);
    run();
  }
  EXPECT_TRUE(order == "ababab" || order == "bababa") << order;
}

}  // namespace
}  // namespace etcd::rpc
