#include "rpc/dial.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>
#include <string_view>

#include "base/log.h"
#include "rpc/listener.h"

namespace etcd::rpc {
namespace {

constexpr std::int64_t kTenSecondsNs = 10'000'000'000;

// Dials with TLS a server that sends `answer` and hangs up. Without an answer, it resets the
// connection.
std::optional<Errc> dial_with_tls(std::optional<std::string_view> answer) {
  Listener server = *Listener::bind("127.0.0.1:0");
  EXPECT_TRUE(server.listen());
  auto tls =
      tls::Context::open(tls::Role::kClient, {}, {}, base::system_clock(), base::null_logger());
  EXPECT_TRUE(tls);
  Loop loop(base::system_clock());
  std::optional<Result<std::unique_ptr<Channel>>> outcome;
  Dial dial(loop, {{*numeric_address(server.address())}, *tls, "localhost"}, kTenSecondsNs,
            [&](Result<std::unique_ptr<Channel>> channel) { outcome = std::move(channel); });
  Descriptor socket;
  while (socket.get() < 0) {
    loop.run_once(10);
    bool out_of_descriptors = false;
    socket = server.accept(out_of_descriptors).socket;
  }
  if (answer) {
    EXPECT_EQ(::write(socket.get(), answer->data(), answer->size()), std::ssize(*answer));
    EXPECT_EQ(::shutdown(socket.get(), SHUT_WR), 0);
  } else {
    const linger reset{.l_onoff = 1, .l_linger = 0};
    EXPECT_EQ(::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
    socket = {};
  }
  while (!outcome) loop.run_once(10);
  return *outcome ? std::nullopt : std::optional(outcome->error().code);
}

// As a server does that is about to start: another try may succeed.
TEST(Dial, DistinguishesACutHandshakeFromOneThatCannotSucceed) {
  EXPECT_EQ(dial_with_tls(std::nullopt), Errc::kIo);
  EXPECT_EQ(dial_with_tls(""), Errc::kUnsupported);
  EXPECT_EQ(dial_with_tls("HTTP/1.0 400 Bad Request\r\n\r\n"), Errc::kInvalid);
}

}  // namespace
}  // namespace etcd::rpc
