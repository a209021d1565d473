// Connections of several clients on one loop, with handlers that take time on a manual clock.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <list>
#include <string>

#include "base/check.h"
#include "rpc/connection.h"
#include "rpc/testing/h2_client.h"
#include "rpc/testing/manual_clock.h"

namespace etcd::rpc {
namespace {

// Each write takes 300 us.
class SlowChannel final : public Channel {
 public:
  SlowChannel(std::unique_ptr<Channel> socket, testing::ManualClock& clock, int& writes)
      : socket_(std::move(socket)), clock_(clock), writes_(writes) {}

  int fd() const override { return socket_->fd(); }
  Transfer read(std::span<char> out) override { return socket_->read(out); }
  Transfer write(std::span<const iovec> pieces) override {
    clock_.now_ns += 300'000;
    ++writes_;
    return socket_->write(pieces);
  }
  void end_output() override { socket_->end_output(); }

 private:
  std::unique_ptr<Channel> socket_;
  testing::ManualClock& clock_;
  int& writes_;
};

class ConnectionTurnsTest : public ::testing::Test {
 protected:
  struct Remote {
    Descriptor socket;
    testing::H2Client h2;
    bool speaks_h2 = true;
    std::string unsent;
    std::string received;  // over HTTP/1.1
    int writes = 0;        // by the server
  };

  ConnectionTurnsTest() {
    services_.add("test.T", "Unary", UnaryHandler([this](UnaryCall call) {
                    if (const auto name = call.info().metadata.find("name")) {
                      call.set_client_name(*name);
                    }
                    work(call.request().view());
                    std::move(call).respond(base::Rope(std::string("done")));
                  }));
    services_.add("test.T", "Both", BidiHandler([this](StreamCall call) {
                    call.set_events({.on_message = [this, call](const base::SharedBytes& message) {
                      work(message.view());
                    }});
                    call.read(1'000'000);
                  }));
    HttpHandler http = [this](const HttpRequest& request, HttpResponder responder) {
      work(request.path.substr(1));
      std::move(responder).respond({});
    };
    const Options options{.turn = std::chrono::milliseconds(1)};
    shard_ = std::make_shared<Shard>(std::make_shared<const ServerParts>(ServerParts{
                                         options, services_, std::move(http), base::null_logger()}),
                                     loop_);
    connections_ = std::make_unique<Connections>(shard_, [] {});
  }
  ~ConnectionTurnsTest() override {
    connections_.reset();
    shard_->close();
  }

  // A request of "g" is the greedy client's, and one of "m" the modest one's.
  void work(std::string_view request) {
    served_ += request;
    clock_.now_ns += 300'000;
  }

  Remote& connect(const std::string& host) {
    std::array<int, 2> ends{};
    CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) == 0);
    Remote& remote = remotes_.emplace_back();
    remote.socket = Descriptor(ends[0]);
    loop_.post([&] {
      connections_->adopt(
          std::make_unique<SlowChannel>(socket_channel(Descriptor(ends[1])), clock_, remote.writes),
          std::make_shared<Peer>(Peer{host + ":1", "", ""}), Serves::kBoth);
    });
    loop_.run_once(0);
    return remote;
  }

  void pass() {
    for (Remote& remote : remotes_) {
      if (remote.speaks_h2) remote.unsent += remote.h2.take_output();
      const ssize_t sent =
          ::send(remote.socket.get(), remote.unsent.data(), remote.unsent.size(), MSG_NOSIGNAL);
      if (sent > 0) remote.unsent.erase(0, static_cast<std::size_t>(sent));
    }
    loop_.run_once(0);
    static std::array<char, 65536> buffer;
    for (Remote& remote : remotes_) {
      const ssize_t got = ::recv(remote.socket.get(), buffer.data(), buffer.size(), 0);
      const std::string_view bytes(buffer.data(), got > 0 ? static_cast<std::size_t>(got) : 0);
      remote.speaks_h2 ? remote.h2.receive(bytes) : void(remote.received += bytes);
    }
  }
  void passes(int count) {
    for (int i = 0; i < count; ++i) pass();
  }

  // Returns how many of the flood's requests are served between a call of `modest` and its answer.
  std::size_t served_during_a_call(Remote& modest) {
    passes(5);
    const std::size_t before = served_.size();
    const std::int32_t stream = modest.h2.call("/test.T/Unary", "m");
    for (int i = 0; i < 10'000 && !modest.h2.answer(stream).ended; ++i) pass();
    EXPECT_EQ(modest.h2.answer(stream).grpc_status(), "0");
    return served_.size() - before - 1;
  }
  void expect_flood_to_finish(std::ptrdiff_t requests) {
    const auto served = [&] { return std::ranges::count(served_, 'g'); };
    EXPECT_LT(served(), requests);
    for (int i = 0; i < 100 && served() < requests; ++i) passes(100);
    EXPECT_EQ(served(), requests);
  }
  ClientUsage usage_of(const Client& client) {
    ClientsUsage usage;
    shard_->add_to(usage);
    return usage.clients[client.id];
  }

  testing::ManualClock clock_;
  Loop loop_{clock_};
  ServiceTable services_;
  std::shared_ptr<Shard> shard_;
  std::unique_ptr<Connections> connections_;
  std::list<Remote> remotes_;
  std::string served_;
};

TEST_F(ConnectionTurnsTest, ServesAnotherClientBesideAFloodOfCalls) {
  Remote &modest = connect("10.0.0.2"), &greedy = connect("10.0.0.1");
  passes(3);
  for (int i = 0; i < 5000; ++i) greedy.h2.call("/test.T/Unary", "g");
  EXPECT_LE(served_during_a_call(modest), 10U);
  expect_flood_to_finish(5000);
}

TEST_F(ConnectionTurnsTest, ServesAnotherClientBesideAFloodOnManyConnections) {
  Remote& modest = connect("10.0.0.2");
  for (int i = 0; i < 100; ++i) {
    Remote& greedy = connect("10.0.0.1");
    for (int call = 0; call < 5; ++call) greedy.h2.call("/test.T/Unary", "g");
  }
  EXPECT_LE(served_during_a_call(modest), 10U);
  expect_flood_to_finish(500);
}

TEST_F(ConnectionTurnsTest, LeavesAFloodOnManyConnectionsInItsSockets) {
  connect("10.0.0.2");
  constexpr std::int64_t kConnections = 10;
  for (std::int64_t i = 0; i < kConnections; ++i) {
    Remote& greedy = connect("10.0.0.1");
    for (int call = 0; call < 1000; ++call) greedy.h2.call("/test.T/Unary", "g");
  }
  passes(30);
  EXPECT_GT(shard_->memory().used(MemoryKind::kRequests), 0);
  EXPECT_LT(shard_->memory().used(MemoryKind::kRequests), kConnections * 700'000);
}

TEST_F(ConnectionTurnsTest, ServesAnotherClientBesideAFloodOfStreamMessages) {
  Remote &modest = connect("10.0.0.2"), &greedy = connect("10.0.0.1");
  std::string messages;
  for (int i = 0; i < 1000; ++i) messages += testing::framed("g");
  for (int i = 0; i < 2; ++i) greedy.h2.send(greedy.h2.open_call("/test.T/Both"), messages, false);
  EXPECT_LE(served_during_a_call(modest), 10U);
  expect_flood_to_finish(2000);
}

TEST_F(ConnectionTurnsTest, ServesAnotherClientBesidePipelinedHttp1) {
  Remote &modest = connect("10.0.0.2"), &greedy = connect("10.0.0.1");
  greedy.speaks_h2 = false;
  for (int i = 0; i < 1000; ++i) greedy.unsent += "GET /g HTTP/1.1\r\nHost: h\r\n\r\n";
  pass();
  ::shutdown(greedy.socket.get(), SHUT_WR);
  EXPECT_LE(served_during_a_call(modest), 10U);
  expect_flood_to_finish(1000);
}

TEST_F(ConnectionTurnsTest, ServesAClientsOtherConnectionBesideItsOwnFlood) {
  Remote &modest = connect("10.0.0.1"), &greedy = connect("10.0.0.1");
  passes(3);
  for (int i = 0; i < 5000; ++i) greedy.h2.call("/test.T/Unary", "g");
  EXPECT_LE(served_during_a_call(modest), 100U);
}

TEST_F(ConnectionTurnsTest, LimitsAClientsOutputInOnePassAndSendsTheRestLater) {
  connect("10.0.0.2");
  passes(3);
  for (int i = 0; i < 40; ++i) connect("10.0.0.1");
  const auto written_to = [&] {
    return std::ranges::count_if(remotes_, [](const Remote& one) { return one.writes > 0; }) - 1;
  };
  pass();
  EXPECT_EQ(written_to(), 4);
  passes(20);
  EXPECT_EQ(written_to(), 40);
}

TEST_F(ConnectionTurnsTest, EndsAWaitingCallAtItsDeadlineWithoutServingIt) {
  Remote& greedy = connect("10.0.0.1");
  for (int i = 0; i < 500; ++i) greedy.h2.call("/test.T/Unary", "g");
  const std::int32_t late = greedy.h2.call("/test.T/Unary", "m", {{"grpc-timeout", "50m"}});
  passes(100);
  EXPECT_EQ(greedy.h2.answer(late).grpc_status(), "4");
  EXPECT_EQ(served_, std::string(500, 'g'));
}

TEST_F(ConnectionTurnsTest, SurvivesAConnectionThatBreaksWhileItsCallsWait) {
  Remote &modest = connect("10.0.0.2"), &greedy = connect("10.0.0.1");
  for (int i = 0; i < 1000; ++i) greedy.h2.call("/test.T/Unary", "g");
  passes(3);
  greedy.socket.reset();
  EXPECT_LE(served_during_a_call(modest), 10U);
  EXPECT_EQ(usage_of(Client::of("", "10.0.0.1")).connections, 0U);
}

TEST_F(ConnectionTurnsTest, CountsEachRequestForTheClientThatSentIt) {
  Remote &first = connect("10.0.0.1"), &second = connect("10.0.0.1"), &other = connect("10.0.0.2");
  for (int i = 0; i < 30; ++i) {
    first.h2.call("/test.T/Unary", "123");
    second.h2.call("/test.T/Unary", "12", {{"name", i % 3 == 0 ? "ann" : ""}});
  }
  other.h2.send(other.h2.open_call("/test.T/Both"), testing::framed("1") + testing::framed("1"),
                false);
  passes(100);
  const ClientUsage nameless = usage_of(Client::of("", "10.0.0.1"));
  EXPECT_EQ(nameless.requests_by_method, (std::vector<std::int64_t>{50, 0}));
  EXPECT_EQ(nameless.total.bytes_received, 30 * 3 + 20 * 2);
  EXPECT_EQ(nameless.total.bytes_sent, 50 * 4);
  EXPECT_EQ(nameless.connections, 2U);
  EXPECT_EQ(usage_of(Client::of("ann", "10.0.0.1")).total.requests, 10);
  EXPECT_EQ(usage_of(Client::of("", "10.0.0.2")).requests_by_method,
            (std::vector<std::int64_t>{0, 2}));
}

}  // namespace
}  // namespace etcd::rpc
