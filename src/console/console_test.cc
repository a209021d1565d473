#include "console/console.h"

#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "base/testing/kept_lines.h"
#include "client/encoding.h"
#include "client/messages.h"
#include "console/files.h"
#include "console/logins.h"
#include "rpc/server.h"
#include "rpc/testing/socket_client.h"

namespace etcd::console {
namespace {

// Range echoes its message, Status fails, and all other calls never end.
struct EchoHost : Host {
  std::string describe() const override { return "{}"; }

  Work call(std::string_view method, const rpc::HttpRequest& request, const rpc::LocalClient&,
            OnResponse done) override {
    if (method.ends_with("/Range")) {
      done({}, base::Rope(std::string(request.body.view())));
    } else if (method.ends_with("/Status")) {
      done({rpc::GrpcCode::kPermissionDenied, "denied"}, {});
    } else {
      started.set_value();
      return {nullptr, [this](void*) { cancelled.set_value(); }};
    }
    return nullptr;
  }

  Work read_page(const Page& page, const rpc::HttpRequest&, OnPage done) override {
    done({.headers = {{"Content-Type", "text/javascript"}, {"Access-Control-Allow-Origin", "*"}},
          .body = base::Rope(page.target())});
    return nullptr;
  }

  // These need a member, so tests/e2e/console has their tests.
  rpc::Loop& loop() const override { std::abort(); }
  std::unique_ptr<Stream> watch(const rpc::HttpRequest&, const rpc::LocalClient&,
                                StreamEvents) override {
    std::abort();
  }
  Work examine(const rpc::HttpRequest&, const rpc::LocalClient&, OnPage) override { std::abort(); }

  std::promise<void> started;
  std::promise<void> cancelled;
};

class ConsoleTest : public ::testing::Test {
 protected:
  static constexpr const char* kOwnPage = "Host: localhost\r\nX-Etcd-Console: 1\r\n";

  ~ConsoleTest() override {
    loop_.stop();
    thread_.join();
  }

  static std::string request_text(const std::string& line, const std::string& fields,
                                  const std::string& body = "") {
    return line + " HTTP/1.1\r\nConnection: close\r\n" + fields +
           "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  std::string ask(const std::string& line, const std::string& fields = kOwnPage,
                  const std::string& body = "") const {
    rpc::testing::SocketClient client(address_);
    client.send(request_text(line, fields, body));
    return client.receive_all();
  }

  static bool has(const std::string& answer, std::string_view part) {
    return answer.find(part) != std::string::npos;
  }

  EchoHost host_;
  const Console console_{{}, host_};
  base::KeptLog log_;
  rpc::Loop loop_{base::system_clock()};
  const rpc::ServiceTable no_services_;
  rpc::Server server_{
      {}, no_services_, std::bind_front(&Console::serve, &console_), {&loop_}, log_.logger};
  const std::string address_ = *server_.listen("127.0.0.1:0");
  std::thread thread_{[this] { loop_.run(); }};
};

TEST(Files, TakeAtMost200Kilobytes) {
  std::size_t bytes = 0;
  for (const File& file : embedded_files()) {
    bytes += file.gzipped.size();
    EXPECT_NE(file.content_type(), "application/octet-stream") << file.name;
    EXPECT_EQ(file.gzipped.substr(4, 4), std::string(4, '\0')) << file.name << " has a time stamp";
  }
  EXPECT_LE(bytes, 200'000u);
}

TEST(Logins, KeepsABoundedNumberOfTokens) {
  Logins logins;
  for (std::size_t i = 0; i <= Logins::kMaxLogins; ++i) {
    client::AuthenticateResponse response;
    response.token = "secret";
    EXPECT_FALSE(logins.hide_token(client::encode(response), std::to_string(i)).contains("secret"));
  }
  logins.forget("2");
  EXPECT_EQ(logins.token_of("0"), "0");
  EXPECT_EQ(logins.token_of("1"), "secret");
  EXPECT_EQ(logins.token_of("2"), "2");
}

TEST_F(ConsoleTest, ServesFilesCompressedOnlyOnRequest) {
  EXPECT_TRUE(has(ask("GET /console/"), "<!doctype html>"));
  const std::string answer = ask("GET /console/", "Host: localhost\r\nAccept-Encoding: gzip\r\n");
  EXPECT_TRUE(has(answer, "Content-Encoding: gzip"));
  EXPECT_TRUE(answer.ends_with(find_file("index.html")->gzipped));
  EXPECT_TRUE(has(ask("GET /console"), "Location: /console/\r\n"));
  EXPECT_TRUE(ask("GET /console/../README.md").starts_with("HTTP/1.1 404"));
}

TEST_F(ConsoleTest, ReturnsTheResponseOrTheErrorOfACall) {
  const std::string echoed = ask("POST /console/api/call/KV/Range", kOwnPage, "message");
  EXPECT_TRUE(has(echoed, "Grpc-Status: 0\r\n") && echoed.ends_with("\r\nmessage")) << echoed;
  const std::string failed = ask("POST /console/api/call/Maintenance/Status");
  EXPECT_TRUE(has(failed, "Grpc-Status: 7\r\n") && failed.ends_with("\r\ndenied")) << failed;
  EXPECT_TRUE(ask("GET /console/api/call/KV/Range").starts_with("HTTP/1.1 405"));
}

TEST_F(ConsoleTest, AsksTheGuard) {
  EXPECT_TRUE(ask("GET /console/", "Host: other.test\r\n").starts_with("HTTP/1.1 421"));
  EXPECT_TRUE(ask("GET /console/api/host", "Host: localhost\r\n").starts_with("HTTP/1.1 403"));
  EXPECT_TRUE(ask("POST /console/api/call/KV/Put").starts_with("HTTP/1.1 403"));
  EXPECT_TRUE(ask("GET /console/api/page/debug/vars").starts_with("HTTP/1.1 404"));
}

TEST_F(ConsoleTest, ServesPagesAsPlainDataWithoutCors) {
  const std::string answer = ask("GET /console/api/page/space");
  EXPECT_TRUE(answer.ends_with("/debug/space?format=json"));
  EXPECT_TRUE(has(answer, "Content-Type: application/octet-stream\r\n"));
  EXPECT_FALSE(has(answer, "javascript") || has(answer, "Access-Control")) << answer;
}

TEST_F(ConsoleTest, ProtectsEveryAnswer) {
  for (const char* line : {"GET /console/", "GET /console/none", "GET /console/api/host",
                           "OPTIONS /console/api/call/KV/Range"}) {
    const std::string answer = ask(line);
    for (const char* part : {"default-src 'none'", "trusted-types 'none'", "frame-ancestors 'none'",
                             "connect-src *:*/console/api/", "nosniff", "no-store"})
      EXPECT_TRUE(has(answer, part)) << line << " lacks " << part;
  }
}

TEST_F(ConsoleTest, CancelsTheWorkWhenTheBrowserLeaves) {
  constexpr std::chrono::seconds kTimeout(30);
  rpc::testing::SocketClient client(address_);
  client.send(request_text("POST /console/api/call/Cluster/MemberList", kOwnPage));
  ASSERT_EQ(host_.started.get_future().wait_for(kTimeout), std::future_status::ready);
  client.break_off();
  EXPECT_EQ(host_.cancelled.get_future().wait_for(kTimeout), std::future_status::ready);
}

}  // namespace
}  // namespace etcd::console
