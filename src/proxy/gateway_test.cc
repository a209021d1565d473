// The gateway, its clients and its servers run on one loop, which the test steps.
#include "proxy/gateway.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <array>
#include <chrono>
#include <optional>

#include "rpc/options.h"

namespace etcd::proxy {
namespace {

using rpc::Channel;

struct RecordedLog : base::LogSink {
  void write(std::string_view line) override { text += line; }
  std::string text;
};

// Echoes bytes, and closes a connection after the client has. While the server is frozen, only the
// kernel accepts its connections.
class EchoServer {
 public:
  explicit EchoServer(rpc::Loop& loop, const std::string& address = "127.0.0.1:0")
      : loop_(loop), listener_(*rpc::Listener::bind(address)) {
    EXPECT_TRUE(listener_.listen());
    poll();
  }
  const std::string& address() const { return listener_.address(); }

  bool is_frozen = false;
  std::size_t bytes_echoed = 0;

 private:
  void poll() {
    start_timer(loop_, timer_, std::chrono::milliseconds(1));
    if (is_frozen) return;
    bool out_of_descriptors = false;
    for (auto accepted = listener_.accept(out_of_descriptors); accepted.socket.is_open();
         accepted = listener_.accept(out_of_descriptors)) {
      connections_.push_back(rpc::socket_channel(std::move(accepted.socket)));
    }
    std::erase_if(connections_, [this](const std::unique_ptr<Channel>& connection) {
      std::array<char, 64> buffer{};
      const Channel::Transfer got = connection->read(buffer);
      const iovec piece{buffer.data(), got.bytes};
      if (got.bytes > 0) bytes_echoed += connection->write({&piece, 1}).bytes;
      return got.outcome == Channel::Outcome::kEnded;
    });
  }

  rpc::Loop& loop_;
  rpc::Listener listener_;
  std::vector<std::unique_ptr<Channel>> connections_;
  rpc::Timer timer_{[this] { poll(); }};
};

constexpr ProbeTiming kQuickProbes{.interval = std::chrono::milliseconds(10),
                                   .avoid_after = std::chrono::milliseconds(100),
                                   .disconnect_after = std::chrono::milliseconds(300)};

class GatewayTest : public ::testing::Test {
 protected:
  static rpc::Listener listener() {
    auto listener = rpc::Listener::bind("127.0.0.1:0");
    EXPECT_TRUE(listener && listener->listen());
    return std::move(*listener);
  }

  void start(const std::vector<std::string>& addresses,
             std::chrono::nanoseconds retry_delay = std::chrono::hours(1)) {
    std::vector<Endpoint> endpoints;
    for (const std::string& address : addresses) endpoints.push_back({.address = address});
    gateway_ = std::make_unique<Gateway>(
        loop_, gateway_listener_,
        Gateway::Options{.endpoints = endpoints,
                         .retry_delay = retry_delay,
                         .probes = probes_,
                         .run_blocking = [this](BlockingJob job) { look_up_(std::move(job)); },
                         .rng = base::Rng(1)},
        log_);
  }
  bool run_until(const std::function<bool()>& done) {
    for (int i = 0; i < 2000; ++i) {
      if (done()) return true;
      loop_.run_once(5);
    }
    return false;
  }
  std::unique_ptr<Channel> client() {
    std::unique_ptr<Channel> channel;
    rpc::Dial dial(
        loop_, {{*rpc::numeric_address(gateway_listener_.address())}}, rpc::kSecond,
        [&](Result<std::unique_ptr<Channel>> reached) { channel = std::move(reached).value(); });
    EXPECT_TRUE(run_until([&] { return channel != nullptr; }));
    return channel;
  }
  std::unique_ptr<Channel> accept(rpc::Listener& server) {
    rpc::Listener::Accepted accepted;
    bool out_of_descriptors = false;
    EXPECT_TRUE(
        run_until([&] { return (accepted = server.accept(out_of_descriptors)).socket.is_open(); }));
    return rpc::socket_channel(std::move(accepted.socket));
  }
  // Writes all of `bytes` at one end and returns what has come out at the other by then.
  std::string carry(Channel& from, Channel& to, std::string_view bytes) {
    std::string received;
    run_until([&] {
      const iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
      if (!bytes.empty()) bytes.remove_prefix(from.write({&piece, 1}).bytes);
      return !read(to, received) || (bytes.empty() && received.size() >= expected_);
    });
    return received;
  }
  // Returns false at the end of the input.
  static bool read(Channel& from, std::string& out) {
    char buffer[16 * 1024];
    const Channel::Transfer got = from.read(buffer);
    out.append(buffer, got.bytes);
    return got.outcome != Channel::Outcome::kEnded;
  }
  std::string send(Channel& from, Channel& to, const std::string& bytes) {
    expected_ = bytes.size();
    return carry(from, to, bytes);
  }
  bool ends(Channel& channel) {
    std::string ignored;
    return run_until([&] { return !read(channel, ignored); });
  }
  bool echoes(Channel& channel) { return send(channel, channel, "hello") == "hello"; }
  // Waits for a log line about the endpoint.
  bool logs(const std::string& message, const std::string& address) {
    const std::string line = R"("msg":")" + message + R"(","address":")" + address + '"';
    return run_until([&] { return logged_->text.find(line) != std::string::npos; });
  }
  // Connects a client to a server with a host name, and then replaces the resolver.
  void expect_connection_to_survive(RunBlocking faulty_look_up) {
    const EchoServer named(loop_);
    const EchoServer other(loop_);
    probes_ = kQuickProbes;
    start({"localhost" + named.address().substr(named.address().rfind(':')), other.address()});
    const auto connection = client();
    ASSERT_TRUE(echoes(*connection));
    ASSERT_GT(named.bytes_echoed, 0U);
    look_up_ = std::move(faulty_look_up);
    const Time end = now(loop_) + 2 * kQuickProbes.disconnect_after;
    ASSERT_TRUE(run_until([&] { return now(loop_) > end; }));
    EXPECT_TRUE(echoes(*connection));
  }

  RunBlocking look_up_ = [](BlockingJob job) { job(); };
  std::shared_ptr<RecordedLog> logged_ = std::make_shared<RecordedLog>();
  base::Logger log_{logged_, base::LogLevel::kInfo, base::LogFormat::kJson, base::system_clock()};
  rpc::Loop loop_{base::system_clock()};
  rpc::Listener gateway_listener_ = listener();
  std::size_t expected_ = 0;
  ProbeTiming probes_{.interval = std::chrono::hours(1)};
  std::unique_ptr<Gateway> gateway_;
};

TEST_F(GatewayTest, CopiesBytesInBothDirections) {
  rpc::Listener server = listener();
  start({server.address()});
  const auto near = client();
  const auto far = accept(server);
  EXPECT_EQ(send(*near, *far, "hello"), "hello");
  EXPECT_EQ(send(*far, *near, "welcome"), "welcome");
  const std::string much(20'000'000, 'x');  // This exceeds all buffers on the way.
  EXPECT_EQ(send(*near, *far, much), much);
}

TEST_F(GatewayTest, ForwardsAHalfClose) {
  rpc::Listener server = listener();
  start({server.address()});
  const auto near = client();
  auto far = accept(server);
  near->end_output();
  EXPECT_TRUE(ends(*far));
  EXPECT_EQ(send(*far, *near, "last words"), "last words");
  far.reset();
  EXPECT_TRUE(ends(*near));
  EXPECT_TRUE(run_until([&] { return gateway_->connections() == 0; }));
}

TEST_F(GatewayTest, DistributesConnectionsRoundRobin) {
  rpc::Listener one = listener();
  rpc::Listener two = listener();
  start({one.address(), two.address()});
  const std::unique_ptr<Channel> clients[] = {client(), client(), client(), client()};
  for (rpc::Listener* server : {&one, &two, &one, &two}) EXPECT_TRUE(accept(*server));
}

TEST_F(GatewayTest, SkipsAServerThatIsDownAndRetriesItLater) {
  std::string address;
  { address = listener().address(); }  // The port is closed again.
  const EchoServer server(loop_);
  probes_ = kQuickProbes;
  start({address, server.address()}, std::chrono::milliseconds(50));
  EXPECT_TRUE(echoes(*client()));
  EXPECT_NE(logged_->text.find("\"msg\":\"deactivated endpoint\",\"address\":\"" + address +
                               "\",\"interval\":\"50ms\",\"error\":\"dial tcp " + address +
                               ": connect: connection refused\""),
            std::string::npos);
  EXPECT_TRUE(run_until([&] {
    return logged_->text.find("failed to activate endpoint (stay") != std::string::npos;
  }));
  const EchoServer returned(loop_, address);
  EXPECT_TRUE(logs("activated", address));
}

TEST_F(GatewayTest, ServesAsSoonAsItsOnlyServerIsBack) {
  const std::string address = listener().address();
  start({address});
  EXPECT_TRUE(ends(*client()));
  const EchoServer returned(loop_, address);
  EXPECT_TRUE(echoes(*client()));
}

TEST_F(GatewayTest, PrefersAServerThatIsBackToOneThatIsFrozen) {
  const std::string address = listener().address();
  EchoServer frozen(loop_);
  probes_ = kQuickProbes;
  start({frozen.address(), address});
  ASSERT_TRUE(logs("deactivated endpoint", address));
  const EchoServer returned(loop_, address);
  frozen.is_frozen = true;
  ASSERT_TRUE(logs("activated", address));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(echoes(*client()));
}

TEST_F(GatewayTest, LeavesAFrozenServerUntilItAnswersAgain) {
  EchoServer frozen(loop_);
  const EchoServer running(loop_);
  probes_ = kQuickProbes;
  start({frozen.address(), running.address()});
  const auto stuck = client();
  ASSERT_TRUE(echoes(*stuck));
  ASSERT_GT(frozen.bytes_echoed, 0U);
  frozen.is_frozen = true;
  EXPECT_TRUE(ends(*stuck));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(echoes(*client()));
  frozen.is_frozen = false;
  EXPECT_TRUE(logs("activated", frozen.address()));
}

TEST_F(GatewayTest, KeepsConnectionsIfAllServersAreFrozen) {
  EchoServer one(loop_);
  EchoServer two(loop_);
  one.is_frozen = two.is_frozen = true;
  probes_ = kQuickProbes;
  start({one.address(), two.address()});
  const auto waiting = client();
  const Time end = now(loop_) + 2 * kQuickProbes.disconnect_after;
  ASSERT_TRUE(run_until([&] { return now(loop_) > end; }));
  one.is_frozen = two.is_frozen = false;
  EXPECT_TRUE(echoes(*waiting));
}

TEST_F(GatewayTest, KeepsConnectionsIfItsProbeHasNoDescriptor) {
  expect_connection_to_survive([](BlockingJob job) {
    rlimit limit{};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
    const rlimit none{0, limit.rlim_max};
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
    job();
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  });
  EXPECT_NE(logged_->text.find("lookup localhost"), std::string::npos);
}

TEST_F(GatewayTest, KeepsConnectionsIfALookupHangs) {
  expect_connection_to_survive([](BlockingJob) {});
}

TEST_F(GatewayTest, DisconnectsAClientIfAllServersAreDown) {
  std::string address;
  { address = listener().address(); }
  start({address});
  EXPECT_TRUE(ends(*client()));
}

TEST_F(GatewayTest, ResolvesHostNames) {
  rpc::Listener server = listener();
  start({"localhost" + server.address().substr(server.address().rfind(':'))});
  const auto near = client();
  EXPECT_EQ(send(*near, *accept(server), "hello"), "hello");
}

}  // namespace
}  // namespace etcd::proxy
