#include "api/pages/page_service.h"

#include <optional>
#include <string>
#include <utility>

#include "api/pages/debug_page.h"
#include "api/pages/requests_page.h"
#include "base/wire.h"
#include "rpc/pages.h"

namespace etcd::api {

namespace {

// The HTTP server limits a request's head. Here the target could be as long as any message.
constexpr std::size_t kMaxPageTargetBytes = std::size_t{1} << 20;

// Returns nothing if the message is malformed.
std::optional<rpc::HttpRequest> page_request_of(const rpc::CallInfo& info,
                                                std::string_view message) {
  rpc::HttpRequest request;
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == rpc::kPageTargetField) request.target = field->bytes;
  }
  if (reader.failed() || request.target.size() > kMaxPageTargetBytes) return std::nullopt;
  const std::size_t mark = request.target.find('?');
  request.method = "GET";
  request.path = request.target.substr(0, mark);
  if (mark != std::string::npos) request.query = request.target.substr(mark + 1);
  if (const auto token = token_of(info.metadata)) request.headers.add("authorization", *token);
  request.peer = info.peer;
  return request;
}

base::Rope page_head(int status, std::int64_t wall_ns) {
  std::string message;
  base::WireWriter writer(message);
  writer.int64(rpc::kPageStatusField, status);
  writer.bytes(rpc::kPageDateField, rpc::http_date_of(wall_ns / 1'000'000'000));
  return base::Rope(std::move(message));
}

base::Rope page_piece(std::string_view body) {
  std::string message;
  base::WireWriter(message).bytes(rpc::kPageBodyField, body);
  return base::Rope(std::move(message));
}

void send_whole_page(rpc::StreamCall& call, const rpc::HttpResponse& page, base::Clock& clock) {
  (void)call.send(page_head(page.status, clock.wall_ns()));
  (void)call.send(page_piece(page.body.flatten()));
  call.finish({});
}

}  // namespace

void PageService::register_methods(Methods& methods) {
  methods.add_stream("etcdpp.Pages", "Get", Rule::kAnybody,
                     std::bind_front(&PageService::get, this));
}

void PageService::get(rpc::StreamCall call, const base::SharedBytes& message) {
  auto request = page_request_of(call.info(), message.view());
  if (!request) return call.finish({rpc::GrpcCode::kInvalidArgument, "the request is malformed"});
  if (const auto refused = refuse(*request)) return send_whole_page(call, *refused, context_.clock);
  if (follows_requests(*request)) return follow(std::move(call), std::move(*request));
  pages_.read(*request, [call, &clock = context_.clock](const rpc::HttpResponse& page) mutable {
    send_whole_page(call, page, clock);
  });
}

// /health says what any call would show: whether the member serves.
std::optional<rpc::HttpResponse> PageService::refuse(const rpc::HttpRequest& request) const {
  if (request.path == "/health") return std::nullopt;
  if (request.path != "/metrics" && !is_private_page(request.path)) return rpc::not_found();
  return refuse_private_page(context_, callers_, request);
}

void PageService::follow(rpc::StreamCall call, rpc::HttpRequest request) {
  Followers::Request follower = follower_for(context_, callers_, std::move(request));
  follower.write = [call](const std::string& lines) mutable {
    return call.send(page_piece(lines));
  };
  follower.end = [call]() mutable { call.finish({}); };
  auto events = recorder_.followers().add(std::move(follower), context_.lanes.here().loop());
  if (!events) return send_whole_page(call, too_many_followers(), context_.clock);
  events->on_half_close = nullptr;  // A gRPC client closes its side after the request.
  call.set_events(std::move(*events));
  (void)call.send(page_head(200, context_.clock.wall_ns()));
}

}  // namespace etcd::api
