// Connections through a forward proxy whose responses the tests provide.
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "base/log.h"
#include "rpc/dial.h"
#include "rpc/http_client.h"
#include "rpc/listener.h"

namespace etcd::rpc {
namespace {

class ForwardProxyTest : public ::testing::Test {
 protected:
  ForwardProxyTest() { EXPECT_TRUE(listener_->listen()); }

  // Accepts a connection, and returns the head of its request.
  std::string read_request() {
    std::string head;
    while (!head.ends_with("\r\n\r\n")) {
      loop_.run_once(1);
      bool out_of_descriptors = false;
      if (!accepted_.is_open()) accepted_ = listener_->accept(out_of_descriptors).socket;
      for (char byte = 0; ::recv(accepted_.get(), &byte, 1, MSG_DONTWAIT) == 1;) head += byte;
    }
    return head;
  }

  // Dials through the proxy, which sends `response` and closes the connection.
  Result<std::unique_ptr<Channel>> dial(std::string_view response) {
    std::optional<Result<std::unique_ptr<Channel>>> outcome;
    const Dial dial(
        loop_, {.servers = servers_, .proxy = proxy_, .address = "etcd.test:2379"}, kMinute,
        [&](Result<std::unique_ptr<Channel>> channel) { outcome = std::move(channel); });
    if (listener_) {
      request_ = read_request();
      EXPECT_EQ(::write(accepted_.get(), response.data(), response.size()), std::ssize(response));
      accepted_.reset();
    }
    while (!outcome) loop_.run_once(10);
    return std::move(*outcome);
  }

  Loop loop_{base::system_clock()};
  std::optional<Listener> listener_ = Listener::bind("127.0.0.1:0").value();
  const std::vector<SocketAddress> servers_ = {*numeric_address(listener_->address())};
  const ForwardProxy proxy_{"proxy:3128", "Basic abc"};
  Descriptor accepted_;
  std::string request_;
};

TEST_F(ForwardProxyTest, OpensATunnelAndLeavesTheServersBytesUnread) {
  const auto channel = dial("HTTP/1.0 200 Connection established\r\nVia: p\r\n\r\nhello");
  ASSERT_TRUE(channel) << channel.error().detail;
  EXPECT_EQ(request_,
            "CONNECT etcd.test:2379 HTTP/1.1\r\nHost: etcd.test:2379\r\n"
            "Proxy-Authorization: Basic abc\r\n\r\n");
  std::array<char, 16> buffer{};
  EXPECT_EQ(std::string(buffer.data(), (*channel)->read(buffer).bytes), "hello");
}

TEST_F(ForwardProxyTest, NamesTheProxyInItsFailures) {
  const std::string prefix = "proxyconnect proxy:3128: ";
  EXPECT_EQ(dial("HTTP/1.1 403 No\r\n\r\n").error().detail,
            prefix + "the proxy answered 403 Forbidden");
  EXPECT_EQ(dial("SSH-2.0\r\n\r\n").error().detail, prefix + "malformed HTTP response");
  EXPECT_EQ(dial("HTTP/1.1 200 OK\r\n").error().detail, prefix + "unexpected EOF");
  EXPECT_EQ(dial(std::string(20'000, 'x')).error().detail,
            prefix + "HTTP response header is too large");
}

// Members conclude from kRefused that their leader has exited.
TEST_F(ForwardProxyTest, DoesNotReportItsOwnRefusalAsThatOfTheServer) {
  listener_.reset();
  const Error error = dial("").error();
  EXPECT_EQ(error.code, Errc::kIo);
  EXPECT_EQ(error.detail, "proxyconnect proxy:3128: connect: connection refused");
}

TEST_F(ForwardProxyTest, SendsAnAbsoluteTargetWithoutTls) {
  const HttpClientCall call(loop_, servers_,
                            {.target = "/a?b", .host = "etcd.test:2380", .proxy = proxy_}, {}, {});
  EXPECT_EQ(read_request(),
            "GET http://etcd.test:2380/a?b HTTP/1.1\r\nHost: etcd.test:2380\r\n"
            "Proxy-Authorization: Basic abc\r\nConnection: close\r\n\r\n");
}

TEST_F(ForwardProxyTest, TunnelsTlsToTheDefaultPort) {
  const auto tls =
      tls::Context::open(tls::Role::kClient, {}, {}, base::system_clock(), base::null_logger());
  const HttpClientCall call(
      loop_, servers_, {.target = "/", .host = "s3.test", .tls = *tls, .proxy = proxy_}, {}, {});
  EXPECT_TRUE(read_request().starts_with("CONNECT s3.test:443 HTTP/1.1\r\n"));
}

}  // namespace
}  // namespace etcd::rpc
