// The memory that an HTTP/2 connection may use for a client that does not read its answers, or does
// not finish its requests.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/testing/allocated_bytes.h"
#include "rpc/testing/h2_world.h"

namespace etcd::rpc {
namespace {

using base::allocated_bytes;
using testing::framed;
using testing::H2Client;
using testing::H2World;
using testing::raw_frame;
using testing::rope;

std::string big_endian(std::uint32_t value) {
  return {static_cast<char>(value >> 24), static_cast<char>(value >> 16), static_cast<char>(value >> 8), static_cast<char>(value)};
}

// A SETTINGS frame that allows so many bytes on each stream.
std::string stream_windows(std::uint32_t bytes) {
  return raw_frame(4, 0, 0, std::string("\0\x4", 2) + big_endian(bytes));
}
// A WINDOW_UPDATE frame of a stream, or of the connection (0).
std::string more_window(std::int32_t stream, std::uint32_t bytes) {
  return raw_frame(8, 0, stream, big_endian(bytes));
}

const std::string kOpenWindows = stream_windows(0x7fffffff) + more_window(0, 0x7f000000);

// The first bytes of a client that allows no answers yet, followed by the requests of `writer`.
std::string behind_shut_windows(H2Client& writer) {
  return testing::raw_preface() + stream_windows(0) + writer.take_output().substr(testing::raw_preface().size() + 6);  // without its own preface and SETTINGS
}

TEST(H2CallsBacklog, HoldsRequestsBackWhileMuchOutputWaits) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(rope(std::string(60'000, 'x'))); };
  H2Client writer;
  for (int i = 0; i < 10; ++i) writer.call("/test.T/Unary", "q");
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 2U);
  EXPECT_GE(world.calls->queued_bytes(), 120'000U);
  EXPECT_LT(world.calls->queued_bytes(), 125'000U);

  // The windows open: the rest is served as output leaves.
  world.receive(kOpenWindows);
  EXPECT_EQ(world.requests.size(), 10U);
  EXPECT_EQ(world.calls->queued_bytes(), 0U);
}

// Each stream is charged for all that it may send, not for the little that it has sent.
TEST(H2CallsBacklog, HoldsServerStreamsBackUntilEarlierOnesEnd) {
  H2World world({.stream_high_water_bytes = 60'000, .max_queued_small_bytes = 100'000});
  world.on_down = [](StreamCall call) {
    call.send(rope(std::string(1'000, 'x')));
    call.finish({});
  };
  H2Client writer;
  for (int i = 0; i < 10; ++i) writer.call("/test.T/Down", "q");
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 2U);
  world.receive(kOpenWindows);
  EXPECT_EQ(world.requests.size(), 10U);
  EXPECT_EQ(world.calls->queued_bytes(), 0U);
}

TEST(H2CallsBacklog, HoldsPlainHttpRequestsBackToo) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_http = [&](HttpResponder responder) { std::move(responder).respond({.status = 200, .headers = {}, .body = rope(std::string(60'000, 'x'))}); };
  H2Client writer;
  for (int i = 0; i < 10; ++i) writer.request({{":method", "GET"}, {":scheme", "http"}, {":path", "/metrics"}, {":authority", "x"}}, true);
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.http_requests.size(), 2U);
  world.receive(kOpenWindows);
  EXPECT_EQ(world.http_requests.size(), 10U);
  EXPECT_EQ(world.calls->queued_bytes(), 0U);
}

TEST(H2CallsBacklog, ServesWaitingRequestsBeforeNewOnes) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(rope(std::string(60'000, 'x'))); };
  H2Client writer;
  const std::int32_t first = writer.call("/test.T/Unary", "1");
  for (const char* name : {"2", "3"}) writer.call("/test.T/Unary", name);
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests, (std::vector<std::string>{"1", "2"}));
  // One answer leaves. More than half of the limit is still in use, so request 3 goes on waiting,
  // and 4 waits behind it.
  world.receive(more_window(first, 65'000));
  writer.call("/test.T/Unary", "4");
  world.receive(writer.take_output());
  EXPECT_EQ(world.requests, (std::vector<std::string>{"1", "2"}));
  world.receive(kOpenWindows);
  EXPECT_EQ(world.requests, (std::vector<std::string>{"1", "2", "3", "4"}));
}

TEST(H2CallsBacklog, ServesWaitingRequestsOnceHalfOfTheirLimitIsFree) {
  H2World world({.max_queued_output_bytes = 1'000, .max_queued_small_bytes = 300'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(rope(std::string(60'000, 'x'))); };
  H2Client writer;
  std::vector<std::int32_t> calls;
  for (int i = 0; i < 6; ++i) calls.push_back(writer.call("/test.T/Small", "x"));
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 5U);
  std::string windows = more_window(0, 200'000);
  for (std::size_t i = 0; i < 3; ++i) windows += more_window(calls[i], 65'000);
  world.receive(windows);
  EXPECT_EQ(world.requests.size(), 6U);
}

void pass_seconds(H2World& world, int seconds) {
  for (; seconds > 0; --seconds) {
    world.clock.now_ns += kSecond;
    ASSERT_LE(world.calls->next_check_ns(SocketState::kFree), world.clock.now_ns);
    world.loop.post([&] { EXPECT_TRUE(world.calls->check_time()); });
    world.loop.run_once(0);
  }
}

// Behind a proxy, a client that is slow shares the connection with others.
TEST(H2CallsBacklog, ServesWaitingRequestsIfTheAnswersBeforeThemAreSlow) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) {
    const std::size_t size = world.requests.back() == "large" ? 60'000 : 10;
    std::move(call).respond(rope(std::string(size, 'x')));
  };
  H2Client writer;
  for (int i = 0; i < 2; ++i) writer.call("/test.T/Unary", "large");
  for (int i = 0; i < 3; ++i) writer.call("/test.T/Unary", "small");
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 2U);
  pass_seconds(world, 1);
  EXPECT_EQ(world.requests.size(), 2U) << "the answers may be quick";
  pass_seconds(world, 1);
  EXPECT_EQ(world.requests.size(), 5U);
  EXPECT_GT(world.calls->next_check_ns(SocketState::kFree), world.clock.now_ns + kSecond)
      << "nobody waits any more";
}

TEST(H2CallsBacklog, LimitsTheSlowAnswersThatItPassesOver) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) {
    std::move(call).respond(rope(std::string(60'000, 'x')));
  };
  H2Client writer;
  for (int i = 0; i < 40; ++i) writer.call("/test.T/Unary", "q");
  world.receive(behind_shut_windows(writer));
  pass_seconds(world, 40);
  EXPECT_GT(world.calls->queued_bytes(), 400'000U);
  EXPECT_LT(world.calls->queued_bytes(), 600'000U);
  world.receive(kOpenWindows);
  EXPECT_EQ(world.requests.size(), 40U);
  EXPECT_EQ(world.calls->queued_bytes(), 0U);
}

TEST(H2CallsBacklog, ForgetsWaitingRequestsThatAreCancelled) {
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(rope(std::string(200'000, 'x'))); };
  H2Client writer;
  writer.call("/test.T/Unary", "large");
  std::vector<std::int32_t> waiting;
  for (int i = 0; i < 10; ++i) waiting.push_back(writer.call("/test.T/Unary", "x"));
  for (int i = 0; i < 10; ++i) writer.call("/test.T/Unary", "x", {{"grpc-timeout", "10m"}});
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 1U);
  constexpr int kOwners = 2;  // the test and the connection; each running call is one more
  EXPECT_EQ(world.peer.use_count(), kOwners + 20);
  std::string resets;
  for (const std::int32_t call : waiting) resets += raw_frame(3, 0, call, big_endian(8));
  world.receive(resets);
  EXPECT_EQ(world.peer.use_count(), kOwners + 10);
  world.clock.now_ns += kSecond;
  world.loop.run_once(0);
  EXPECT_EQ(world.peer.use_count(), kOwners);
}

TEST(H2CallsBacklog, CountsRefusalsAndFailuresUntilTheyHaveLeft) {
  for (const char* path : {"/test.T/Nothing", "/test.T/Unary"}) {
    H2World world({.max_queued_small_bytes = 100'000});
    world.on_unary = [](UnaryCall call) { std::move(call).fail({GrpcCode::kUnavailable, "not now"}); };
    H2Client writer;
    for (int i = 0; i < 99; ++i) writer.call(path, "x");
    const std::string in = writer.take_output();
    world.loop.post([&] { world.calls->receive(in); });
    world.loop.run_once(0);
    EXPECT_FALSE(world.calls->wants_input(SocketState::kBlocked));
    world.receive("");
    EXPECT_TRUE(world.calls->wants_input(SocketState::kBlocked));
    EXPECT_EQ(world.calls->queued_bytes(), 0U);
  }
}

TEST(H2CallsBacklog, FreesTheFieldsOfARefusedRequest) {
  H2World world;
  H2Client writer;
  constexpr std::size_t kMany = 90;
  constexpr std::size_t kLarge = 50'000;
  for (std::size_t i = 0; i < kMany; ++i) writer.call("/test.T/Nothing", "x", {{"x", std::string(kLarge, 'x')}});
  const std::string in = writer.take_output();
  const std::size_t before = allocated_bytes();
  world.loop.post([&] { world.calls->receive(in); });
  world.loop.run_once(0);
  EXPECT_LT(allocated_bytes(), before + kMany * kLarge / 4);
}

// The fields stand in HPACK's table: each request that names them takes a few bytes.
TEST(H2CallsBacklog, FreesTheFieldsOfMalformedRequests) {
  constexpr std::size_t kMany = 400;
  constexpr std::size_t kNames = 15;
  const auto headers = [](std::int32_t stream, const std::string& block) { return raw_frame(1, 0x4, stream, block); };
  const std::string in_table = std::string("\x40\x01x\x7f\xa1\x1e", 6) + std::string(4000, 'x');  // a new name and value, kept
  std::string in = testing::raw_preface() + headers(1, in_table);
  for (std::size_t i = 1; i < kMany; ++i) in += headers(static_cast<std::int32_t>(2 * i + 1), std::string(kNames, '\xbe'));
  H2World world;
  std::size_t most = 0;
  world.loop.post([&] {
    const std::size_t before = allocated_bytes();
    world.calls->receive(in);
    most = allocated_bytes() - before;
  });
  world.loop.run_once(0);
  EXPECT_LT(most, kMany * kNames * 4000 / 8);
}

TEST(H2CallsBacklog, ServesARequestBeforeItDecodesTheNextOnes) {
  constexpr std::size_t kMany = 400;
  constexpr std::size_t kNames = 14;
  const auto headers = [](std::int32_t stream, const std::string& block) { return raw_frame(1, 0x5, stream, block); };
  const std::string get = "\x82\x86\x84";  // a GET of http's "/"
  const std::string in_table = std::string("\x40\x01x\x7f\xa1\x1e", 6) + std::string(4000, 'x');
  std::string in = testing::raw_preface() + headers(1, get + in_table);
  for (std::size_t i = 1; i < kMany; ++i) in += headers(static_cast<std::int32_t>(2 * i + 1), get + std::string(kNames, '\xbe'));
  H2World world;
  std::size_t before = 0;
  std::size_t most = 0;
  world.on_http = [&](HttpResponder responder) {
    world.http_requests.clear();
    most = std::max(most, allocated_bytes() - std::min(before, allocated_bytes()));
    std::move(responder).respond(not_found());
  };
  world.loop.post([&] {
    before = allocated_bytes();
    world.calls->receive(in);
  });
  world.loop.run_once(0);
  EXPECT_GT(most, kNames * 4000);
  EXPECT_LT(most, kMany * kNames * 4000 / 2);
}

TEST(H2CallsBacklog, ServesRequestsBesideUnreadHttpStreams) {
  H2World world({.max_queued_output_bytes = 100'000});
  std::vector<HttpBody> watching;
  world.on_http = [&](HttpResponder responder) {
    if (world.http_requests.size() > 3) return std::move(responder).respond(not_found());
    watching.push_back(std::move(responder).begin(200, {}));
    watching.back().write(rope(std::string(60'000, 'x')));
  };
  H2Client writer;
  for (int i = 0; i < 4; ++i) writer.request({{":method", "GET"}, {":scheme", "http"}, {":path", "/v3/watch"}, {":authority", "x"}}, true);
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.http_requests.size(), 4U);
}

TEST(H2CallsBacklog, ServesSmallAnswersWhileLargeOnesWait) {
  H2World world({.max_queued_output_bytes = 100'000, .max_queued_small_bytes = 300'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(rope(std::string(world.requests.back() == "large" ? 1'000'000 : 60'000, 'x'))); };
  H2Client writer;
  for (int i = 0; i < 3; ++i) writer.call("/test.T/Unary", "large");
  for (int i = 0; i < 20; ++i) writer.call("/test.T/Small", "small");
  world.receive(behind_shut_windows(writer));
  // One large answer holds back all requests but those with small answers, which have a limit, too.
  EXPECT_EQ(std::count(world.requests.begin(), world.requests.end(), "large"), 1);
  EXPECT_EQ(std::count(world.requests.begin(), world.requests.end(), "small"), 5);
  EXPECT_FALSE(world.calls->wants_input(SocketState::kBlocked));

  // Once the client reads, all requests are served.
  world.receive(kOpenWindows);
  EXPECT_EQ(world.requests.size(), 23U);
  EXPECT_EQ(world.calls->queued_bytes(), 0U);
}

TEST(H2CallsBacklog, DoesNotCountARationedAnswer) {
  struct Zeros final : base::RopeSource {
    std::size_t left = 1'000'000;
    std::size_t size() const override { return left; }
    void append_next(std::size_t count, std::string& out) override { out.append(count, '0'), left -= count; }
    bool is_rationed() const override { return true; }
  };
  H2World world({.max_queued_output_bytes = 100'000});
  world.on_unary = [&](UnaryCall call) { std::move(call).respond(world.requests.size() == 1 ? base::Rope(std::make_unique<Zeros>()) : rope("short")); };
  H2Client writer;
  for (int i = 0; i < 5; ++i) writer.call("/test.T/Unary", "q");
  world.receive(behind_shut_windows(writer));
  EXPECT_EQ(world.requests.size(), 5U);
  EXPECT_LT(world.calls->queued_bytes(), 10'000U);
}

TEST(H2CallsBacklog, FreesTheBeginningOfAnInterruptedRequest) {
  H2World world;
  const auto id = world.client.open_call("/test.T/Unary");
  world.client.send(id, framed(std::string(60'000, 'x')).substr(0, 50'000), false);
  world.run();
  world.client.reset(id, 8);
  world.run();
  UnaryExchange* const same = world.shard->take_unary();
  EXPECT_EQ(same->reader.held_bytes(), 0U);
  world.shard->recycle(same);
}

TEST(H2CallsBacklog, LimitsUnfinishedRequestsOfAConnection) {
  H2World world({.max_receive_message_bytes = 1'000'000});
  world.shard->memory().set_ceiling(MemoryKind::kRequests, 600'000);
  std::vector<std::int32_t> ids;
  for (int i = 0; i < 10; ++i) {
    ids.push_back(world.client.open_call("/test.T/Unary"));
    world.client.send(ids.back(), framed(std::string(100'000, 'x')).substr(0, 60'000), false);
  }
  world.run();
  std::size_t refused = 0;
  for (const auto id : ids) refused += world.client.answer(id).grpc_status() == "8";
  EXPECT_GE(refused, 5U);
  EXPECT_LT(refused, 10U);
  for (const auto id : ids) {
    if (world.client.answer(id).ended) continue;
    world.shard->memory().set_ceiling(MemoryKind::kRequests, 6'000'000);
    world.client.send(id, std::string(40'005, 'x'), true);
    world.run();
  }
  EXPECT_EQ(world.requests.size(), 10 - refused);
}

TEST(H2CallsBacklog, TakesManyLargeRequestsAtOnce) {
  H2World world;
  const std::string message = framed(std::string(1'000'000, 'x'));
  std::vector<std::int32_t> ids;
  for (int i = 0; i < 100; ++i) {
    ids.push_back(world.client.open_call("/test.T/Unary"));
    world.client.send(ids.back(), std::string_view(message).substr(0, 999'999), false);
  }
  world.run();
  for (const auto id : ids) {
    ASSERT_FALSE(world.client.answer(id).ended) << world.client.answer(id).grpc_message();
  }
}

TEST(H2CallsBacklog, LimitsTheFieldsOfRunningCalls) {
  H2World world;
  world.shard->memory().set_ceiling(MemoryKind::kRequests, 600'000);
  std::vector<StreamCall> begun;
  world.on_both = [&](StreamCall call) { begun.push_back(std::move(call)); };
  for (int i = 0; i < 100; ++i) world.client.call("/test.T/Both", "x", {{"x", std::string(10'000, 'x')}});
  world.run();
  EXPECT_GT(begun.size(), 20U);
  EXPECT_LT(begun.size(), 31U);
}

}  // namespace
}  // namespace etcd::rpc
