// MockServer: an HTTP server on loopback with its own thread, whose handler plays a service.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "rpc/http.h"
#include "rpc/loop.h"
#include "rpc/server.h"

namespace etcd::s3::testing {

inline rpc::HttpResponse ok(std::string body = {}) {
  return {.headers = {}, .body = base::Rope(std::move(body))};
}

inline rpc::HttpResponse error_response(int status, const std::string& code,
                                        const std::string& message = {}) {
  return {.status = status,
          .headers = {},
          .body = base::Rope("<Error><Code>" + code + "</Code><Message>" + message +
                             "</Message></Error>")};
}

class MockServer {
 public:
  // `handler` is called on the server's thread.
  explicit MockServer(rpc::HttpHandler handler, std::shared_ptr<const rpc::TlsListen> tls = nullptr)
      : server_(std::make_unique<rpc::Server>(options(), services_, std::move(handler),
                                              std::vector<rpc::Loop*>{&loop_},
                                              base::null_logger())),
        address_(*server_->listen("127.0.0.1:0", rpc::Serves::kBoth, std::move(tls))),
        thread_([this] { loop_.run(); }) {}
  ~MockServer() {
    loop_.stop();
    thread_.join();
  }
  MockServer(const MockServer&) = delete;
  MockServer& operator=(const MockServer&) = delete;

  const std::string& address() const { return address_; }
  std::string port() const { return address_.substr(address_.rfind(':') + 1); }

 private:
  static rpc::Options options() {
    rpc::Options options;
    options.max_http_body_bytes = std::size_t{64} << 20;
    return options;
  }

  rpc::ServiceTable services_;
  rpc::Loop loop_{base::system_clock()};
  std::unique_ptr<rpc::Server> server_;
  std::string address_;
  std::thread thread_;
};

}  // namespace etcd::s3::testing
