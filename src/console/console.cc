#include "console/console.h"

#include <memory>
#include <string>

#include "base/check.h"
#include "console/files.h"
#include "console/replay.h"
#include "rpc/gzip.h"

namespace etcd::console {

namespace {

constexpr std::size_t kMaxFileBytes = std::size_t{16} << 20;

// Removes `prefix` from `text`, or returns false.
bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

rpc::HttpResponse file_response(std::string_view name, const rpc::HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD") return rpc::method_not_allowed("GET");
  const File* const file = find_file(name);
  if (file == nullptr) return rpc::not_found();
  rpc::HttpResponse response{.headers = {{"Content-Type", std::string(file->content_type())}}};
  if (request.header("accept-encoding").find("gzip") != std::string::npos) {
    response.headers.emplace_back("Content-Encoding", "gzip");
    response.body.append(file->gzipped);
    return response;
  }
  Result<std::string> plain = rpc::gunzip(file->gzipped, kMaxFileBytes);
  CHECK(plain.has_value());
  response.body = base::Rope(std::move(*plain));
  return response;
}

// With this type, no stored value can load as a script. A member's CORS fields are dropped.
rpc::HttpResponse as_data(rpc::HttpResponse response) {
  std::erase_if(response.headers, [](const auto& field) {
    return field.first != "Content-Encoding" && field.first != "Grpc-Status";
  });
  response.headers.emplace_back("Content-Type", "application/octet-stream");
  return response;
}

rpc::HttpResponse call_response(const rpc::GrpcStatus& status, base::Rope message) {
  return {.headers = {{"Grpc-Status", std::to_string(static_cast<int>(status.code))}},
          .body = status.ok() ? std::move(message) : base::Rope(status.message)};
}

}  // namespace

// The request's events own it, so it lives until the answer is sent or the browser has left.
class Console::Reply {
 public:
  explicit Reply(rpc::HttpResponder responder) : responder_(std::move(responder)) {}

  static std::shared_ptr<Reply> make(rpc::HttpResponder responder) {
    auto reply = std::make_shared<Reply>(std::move(responder));
    reply->responder_.set_events({.on_cancel = [reply] { reply->work_.reset(); }});
    return reply;
  }

  rpc::LocalClient client() const { return responder_.client(); }
  void keep(Host::Work work) { work_ = std::move(work); }

  void send(rpc::HttpResponse response) {
    std::erase_if(response.headers,
                  [](const auto& field) { return field.first == "X-Content-Type-Options"; });
    for (auto& field : protective_fields()) response.headers.push_back(std::move(field));
    std::move(responder_).respond(std::move(response));
  }

 private:
  rpc::HttpResponder responder_;
  Host::Work work_;
};

void Console::serve(const rpc::HttpRequest& request, rpc::HttpResponder responder) const {
  const auto reply = Reply::make(std::move(responder));
  if (auto refusal = refuse_visitor(access_, request)) return reply->send(std::move(*refusal));
  std::string_view name = request.path;
  if (take_prefix(name, "/console/api/")) return serve_api(name, request, reply);
  if (take_prefix(name, "/console/")) return reply->send(file_response(name, request));
  reply->send({.status = 302, .headers = {{"Location", "/console/"}}});
}

void Console::serve_api(std::string_view name, const rpc::HttpRequest& request,
                        const std::shared_ptr<Reply>& reply) const {
  const auto answer = [weak = std::weak_ptr(reply)](rpc::HttpResponse response) {
    if (const auto waiting = weak.lock()) waiting->send(as_data(std::move(response)));
  };
  if (auto refusal = refuse_foreign_page(access_, request)) return answer(std::move(*refusal));
  if (take_prefix(name, "call/")) {
    if (request.method != "POST") return answer(rpc::method_not_allowed("POST"));
    const auto method = allowed_method(name);
    if (!method) return answer(rpc::plain_error(403, "The console may not call this method."));
    const auto on_response = [answer](const rpc::GrpcStatus& status, base::Rope message) {
      answer(call_response(status, std::move(message)));
    };
    if (*method == kWatchMethod)
      return reply->keep(replay(host_, request, reply->client(), on_response));
    return reply->keep(host_.call(*method, request, reply->client(), on_response));
  }
  if (name == "logout" && request.method == "POST") {
    host_.log_out(request);
    return answer({});
  }
  if (request.method != "GET") return answer(rpc::method_not_allowed("GET"));
  if (name == "host") return answer({.body = base::Rope(host_.describe())});
  if (name == "doctor") return reply->keep(host_.examine(request, reply->client(), answer));
  const auto page = take_prefix(name, "page/") ? allowed_page(name, request) : std::nullopt;
  if (!page) return answer(rpc::not_found());
  if (Host::Work work = host_.read_page(*page, request, answer)) reply->keep(std::move(work));
}

}  // namespace etcd::console
