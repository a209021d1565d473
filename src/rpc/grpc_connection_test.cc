#include "rpc/grpc_connection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "rpc/listener.h"
#include "rpc/server.h"

namespace etcd::rpc {
namespace {

// Server and client on one loop.
class GrpcConnectionTest : public ::testing::Test {
 protected:
  void SetUp() override {
    services_.add("echo.Echo", "Unary", UnaryHandler([](UnaryCall call) {
                    base::Rope answer;
                    answer.append(call.request());
                    std::move(call).respond(std::move(answer));
                  }));
    services_.add("echo.Echo", "Refused", UnaryHandler([](UnaryCall call) {
                    std::move(call).fail({GrpcCode::kNotFound, "nothing here: 100%"});
                  }));
    services_.add("echo.Echo", "Never",
                  UnaryHandler([this](UnaryCall call) { held_.push_back(std::move(call)); }));
    services_.add("echo.Echo", "Count",
                  ServerStreamHandler([](StreamCall call, const base::SharedBytes& request) {
                    for (int i = 0; i < std::stoi(std::string(request.view())); ++i) {
                      (void)call.send(base::Rope(std::to_string(i)));
                    }
                    call.finish({});
                  }));
    services_.add("echo.Echo", "Both", BidiHandler([](StreamCall call) {
                    call.set_events({.on_message =
                                         [call](const base::SharedBytes& message) mutable {
                                           base::Rope answer;
                                           answer.append(message);
                                           (void)call.send(std::move(answer));
                                           call.read(1);
                                         },
                                     .on_half_close = [call]() mutable { call.finish({}); }});
                    call.read(1);
                  }));
    const HttpHandler http = [](const HttpRequest&, HttpResponder responder) {
      std::move(responder).respond(not_found());
    };
    server_ = std::make_unique<Server>(options_, services_, http, std::vector{&loop_},
                                       base::null_logger());
    const auto bound = server_->listen("127.0.0.1:0");
    ASSERT_TRUE(bound);
    address_ = *numeric_address(*bound);
    connect(address_);
  }

  void connect(const SocketAddress& address) {
    is_ready_ = false;
    closed_.reset();
    connection_ = std::make_unique<GrpcConnection>(
        loop_, Dial::Target{{address}}, "test:1", limits_,
        GrpcConnection::Events{[this] {
                                 is_ready_ = true;
                                 if (on_ready_) on_ready_();
                               },
                               [this](Error why) { closed_ = std::move(why); }});
    ASSERT_TRUE(run_until([this] { return is_ready_ || closed_; }));
  }

  // Connects to a server that sends these bytes and nothing else.
  void connect_to_server_that_sends(std::string_view bytes) {
    listener_.emplace(*Listener::bind("127.0.0.1:0"));
    ASSERT_TRUE(listener_->listen());
    loop_.watch(listener_->fd(), EPOLLIN, [this, bytes](std::uint32_t) {
      bool out_of_descriptors = false;
      accepted_ = listener_->accept(out_of_descriptors).socket;
      (void)::send(accepted_.get(), bytes.data(), bytes.size(), 0);
    });
    connect(*numeric_address(listener_->address()));
    loop_.unwatch(listener_->fd());
  }

  template <typename Condition>
  bool run_until(Condition is_met) {
    const std::int64_t limit_ns = loop_.clock().monotonic_ns() + 10 * kSecond;
    while (!is_met() && loop_.clock().monotonic_ns() < limit_ns) loop_.run_once(100);
    return is_met();
  }

  struct Outcome {
    std::vector<std::string> messages;
    std::optional<GrpcEnd> end;
  };
  GrpcCallEvents into(Outcome& outcome) {
    return {[&outcome](const base::SharedBytes& message) {
              outcome.messages.emplace_back(message.view());
            },
            [&outcome](GrpcEnd end) { outcome.end = std::move(end); }};
  }
  Outcome call(const std::string& method, std::string message) {
    Outcome outcome;
    const auto call = connection_->start(
        {.path = "/echo.Echo/" + method, .message = std::move(message)}, into(outcome));
    EXPECT_TRUE(run_until([&] { return outcome.end.has_value(); }));
    return outcome;
  }

  Loop loop_{base::system_clock()};
  Options options_;
  ServiceTable services_;
  std::vector<UnaryCall> held_;
  std::unique_ptr<Server> server_;
  SocketAddress address_;
  std::optional<Listener> listener_;
  Descriptor accepted_;
  GrpcConnection::Limits limits_{.connect_ns = 5 * kSecond};
  std::function<void()> on_ready_;
  std::unique_ptr<GrpcConnection> connection_;
  bool is_ready_ = false;
  std::optional<Error> closed_;
};

TEST_F(GrpcConnectionTest, CarriesMessagesOfAnySize) {
  for (const std::string& message :
       {std::string("one"), std::string(), std::string(3'000'000, 'x')}) {
    const Outcome outcome = call("Unary", message);
    ASSERT_TRUE(outcome.end && outcome.end->status.ok()) << outcome.end->status.message;
    EXPECT_EQ(outcome.messages, std::vector{message});
  }
}

class FewStreamsTest : public GrpcConnectionTest {
 protected:
  FewStreamsTest() { options_.max_concurrent_streams = 100; }
};

// Since 1.71, nghttp2 limits its queue to 5,000 frames by default.
TEST_F(FewStreamsTest, QueuesABurstOfCalls) {
  std::vector<Outcome> outcomes(10'000);
  std::vector<std::unique_ptr<GrpcCall>> calls;
  calls.reserve(outcomes.size());
  for (Outcome& one : outcomes)
    calls.push_back(connection_->start({.path = "/echo.Echo/Unary", .message = "x"}, into(one)));
  const auto has_ended = [](const Outcome& one) { return one.end.has_value(); };
  ASSERT_TRUE(run_until([&] { return std::ranges::all_of(outcomes, has_ended); }));
  for (const Outcome& one : outcomes) ASSERT_TRUE(one.end->status.ok()) << one.end->status.message;
}

TEST_F(GrpcConnectionTest, ReportsRefusalsInTheServersWords) {
  const Outcome outcome = call("Refused", "x");
  EXPECT_EQ(outcome.end->status, (GrpcStatus{GrpcCode::kNotFound, "nothing here: 100%"}));
  EXPECT_EQ(call("Missing", "x").end->status.code, GrpcCode::kUnimplemented);
}

TEST_F(GrpcConnectionTest, DeliversTheMessagesOfAServerStream) {
  const Outcome outcome = call("Count", "1000");
  ASSERT_EQ(outcome.messages.size(), 1000u);
  EXPECT_EQ(outcome.messages.back(), "999");
  EXPECT_TRUE(outcome.end->status.ok());
}

TEST_F(GrpcConnectionTest, SendsMoreMessagesOnAStream) {
  Outcome outcome;
  const auto call = connection_->start(
      {.path = "/echo.Echo/Both", .message = "a", .is_stream = true}, into(outcome));
  ASSERT_TRUE(run_until([&] { return outcome.messages.size() == 1; }));
  call->send("b");
  call->send("");
  ASSERT_TRUE(run_until([&] { return outcome.messages.size() == 3; }));
  EXPECT_EQ(outcome.messages, (std::vector<std::string>{"a", "b", ""}));
  call->end_input();
  ASSERT_TRUE(run_until([&] { return outcome.end.has_value(); }));
  EXPECT_TRUE(outcome.end->status.ok());
}

TEST_F(GrpcConnectionTest, CancelsACallThatIsDropped) {
  Outcome outcome;
  auto call = connection_->start({.path = "/echo.Echo/Never"}, into(outcome));
  ASSERT_TRUE(run_until([&] { return held_.size() == 1; }));
  call.reset();
  EXPECT_TRUE(run_until([&] { return held_[0].is_cancelled(); }));
  EXPECT_FALSE(outcome.end);
}

TEST_F(GrpcConnectionTest, EndsCallsOfABrokenConnectionAsUnavailable) {
  Outcome outcome;
  const auto call = connection_->start({.path = "/echo.Echo/Never"}, into(outcome));
  ASSERT_TRUE(run_until([&] { return held_.size() == 1; }));
  held_.clear();
  server_.reset();
  ASSERT_TRUE(run_until([&] { return closed_.has_value(); }));
  ASSERT_TRUE(outcome.end);
  EXPECT_FALSE(outcome.end->status.ok());
  EXPECT_FALSE(connection_->takes_calls());
}

TEST_F(GrpcConnectionTest, RefusesCallsAfterGoaway) {
  ASSERT_TRUE(connection_->takes_calls());
  server_->drain(kSecond, [] {});
  EXPECT_TRUE(run_until([&] { return !connection_->takes_calls(); }));
  EXPECT_TRUE(run_until([&] { return closed_.has_value(); }));
}

TEST_F(GrpcConnectionTest, MayBeDestroyedByItsOwnEvents) {
  Outcome outcome;
  GrpcCallEvents events = into(outcome);
  events.on_message = [this](const base::SharedBytes&) { connection_.reset(); };
  const auto call =
      connection_->start({.path = "/echo.Echo/Count", .message = "100"}, std::move(events));
  EXPECT_TRUE(run_until([&] { return connection_ == nullptr; }));
  for (int i = 0; i < 5; ++i) loop_.run_once(1);
  EXPECT_FALSE(outcome.end);
}

TEST_F(GrpcConnectionTest, ReportsTheReasonOfAFailedConnection) {
  const SocketAddress nobody = *numeric_address("127.0.0.1:1");
  connect(nobody);
  ASSERT_TRUE(closed_);
  EXPECT_EQ(closed_->code, Errc::kRefused);
  EXPECT_EQ(closed_->detail, "connect: connection refused");
}

TEST_F(GrpcConnectionTest, RefusesAServerThatSpeaksSomethingElse) {
  connect_to_server_that_sends("HTTP/1.1 400 Bad Request\r\n\r\nsay what?");
  ASSERT_TRUE(closed_);
  EXPECT_EQ(closed_->code, Errc::kInvalid);
}

TEST_F(GrpcConnectionTest, PingsAServerThatFallsSilentAfterItsSettings) {
  limits_.connect_ns = 60 * kSecond;
  limits_.ping_after_ns = limits_.ping_timeout_ns = kSecond / 50;
  Outcome outcome;
  std::unique_ptr<GrpcCall> call;
  on_ready_ = [&] { call = connection_->start({.path = "/echo.Echo/Unary"}, into(outcome)); };
  connect_to_server_that_sends({"\0\0\0\4\0\0\0\0\0", 9});  // empty SETTINGS
  ASSERT_TRUE(run_until([&] { return outcome.end && closed_; }));
  EXPECT_EQ(outcome.end->status.code, GrpcCode::kUnavailable);
  EXPECT_EQ(closed_->code, Errc::kTimeout);
}

// A program may run its loop only while it waits for something.
TEST_F(GrpcConnectionTest, PingsAServerBeforeGivingItUpAfterAStandstill) {
  limits_.ping_after_ns = kSecond / 50;
  limits_.ping_timeout_ns = kSecond / 2;
  connect(address_);
  Outcome outcome;
  const auto call = connection_->start({.path = "/echo.Echo/Never"}, into(outcome));
  ASSERT_TRUE(run_until([&] { return held_.size() == 1; }));
  std::this_thread::sleep_for(std::chrono::milliseconds(600));
  EXPECT_EQ(this->call("Unary", "x").messages.size(), 1u);
  EXPECT_FALSE(outcome.end);
}

TEST_F(GrpcConnectionTest, ReportsAStatusCodeThatGrpcDoesNotHaveAsUnknown) {
  connect_to_server_that_sends({"\0\0\0\4\0\0\0\0\0", 9});
  Outcome outcome;
  const auto call = connection_->start({.path = "/echo.Echo/Unary"}, into(outcome));
  loop_.run_once(0);  // sends the request
  // The header and end of the first stream, with ":status: 200" and "grpc-status: 77".
  const std::string_view answer(
      "\0\0\x11\1\5\0\0\0\1\x88\0\x0bgrpc-status\x02"
      "77",
      26);
  ASSERT_EQ(::send(accepted_.get(), answer.data(), answer.size(), 0), 26);
  ASSERT_TRUE(run_until([&] { return outcome.end.has_value(); }));
  EXPECT_EQ(outcome.end->status.code, GrpcCode::kUnknown);
}

TEST_F(GrpcConnectionTest, SendsTimeLimitsOfAnyLength) {
  for (const std::int64_t limit_ns : {5 * kSecond, 30 * kHour, kNoDeadline}) {
    Outcome outcome;
    const auto call = connection_->start(
        {.path = "/echo.Echo/Unary", .limit_ns = limit_ns, .message = "x"}, into(outcome));
    ASSERT_TRUE(run_until([&] { return outcome.end.has_value(); }));
    EXPECT_EQ(outcome.end->status, GrpcStatus()) << limit_ns;
  }
}

}  // namespace
}  // namespace etcd::rpc
