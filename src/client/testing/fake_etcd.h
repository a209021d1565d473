// FakeEtcd: a server with etcd's API, on the client's loop. The test provides the responses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "client/encoding.h"
#include "client/event_loop.h"
#include "client/messages.h"
#include "rpc/server.h"

namespace etcd::client::testing {

// The response of a unary method: a status and, if that is OK, a message.
using UnaryAnswer = std::pair<rpc::GrpcStatus, std::string>;
template <typename Response>
UnaryAnswer answer_with(const Response& response) {
  return {{}, encode(response)};
}
inline UnaryAnswer refuse(rpc::GrpcCode code, std::string text) {
  return {{code, std::move(text)}, ""};
}

class FakeEtcd {
 public:
  explicit FakeEtcd(EventLoop& loop) : loop_(loop) {}

  // `answer` gets the request and the call's metadata. Call this before start().
  template <typename Request>
  void on(std::function<UnaryAnswer(const Request&, const rpc::Metadata&)> answer) {
    const auto [service, method] = names_of(Request::kMethod.path);
    services_.add(service, method,
                  rpc::UnaryHandler([answer = std::move(answer)](rpc::UnaryCall call) {
                    Request request;
                    decode(call.request().view(), request);
                    auto [status, message] = answer(request, call.info().metadata);
                    if (!status.ok()) return std::move(call).fail(std::move(status));
                    std::move(call).respond(base::Rope(std::move(message)));
                  }));
  }
  void on_stream(std::string_view path, rpc::BidiHandler handler) {
    const auto [service, method] = names_of(path);
    services_.add(service, method, std::move(handler));
  }

  // For one request with many answers.
  template <typename Request>
  void on_answer_stream(std::function<void(const Request&, rpc::StreamCall)> answer) {
    const auto [service, method] = names_of(Request::kMethod.path);
    services_.add(
        service, method,
        rpc::ServerStreamHandler(
            [answer = std::move(answer)](rpc::StreamCall call, const base::SharedBytes& bytes) {
              Request request;
              decode(bytes.view(), request);
              answer(request, std::move(call));
            }));
  }

  // Without this, every HTTP page is missing. Call it before start().
  void on_page(std::function<rpc::HttpResponse(const rpc::HttpRequest&)> answer) {
    page_ = std::move(answer);
  }

  // Listens on `address`, by default on a free port, and returns it: "127.0.0.1:34567".
  std::string start(const std::string& address = "127.0.0.1:0") {
    const rpc::HttpHandler http = [this](const rpc::HttpRequest& request,
                                         rpc::HttpResponder responder) {
      std::move(responder).respond(page_ ? page_(request) : rpc::not_found());
    };
    server_ = std::make_unique<rpc::Server>(rpc::Options(), services_, http,
                                            std::vector{&loop_.inner()}, base::null_logger());
    return *server_->listen(address);
  }
  // Accepts neither connections nor new requests. Those that run go on.
  void leave() {
    server_->drain(rpc::kMinute, [] {});
  }
  // Breaks all connections.
  void stop() { server_.reset(); }

 private:
  static std::pair<std::string, std::string> names_of(std::string_view path) {
    const std::size_t slash = path.rfind('/');
    return {std::string(path.substr(1, slash - 1)), std::string(path.substr(slash + 1))};
  }

  EventLoop& loop_;
  rpc::ServiceTable services_;
  std::function<rpc::HttpResponse(const rpc::HttpRequest&)> page_;
  std::unique_ptr<rpc::Server> server_;
};

}  // namespace etcd::client::testing
