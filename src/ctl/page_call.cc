#include "ctl/page_call.h"

#include <utility>

#include "base/wire.h"
#include "rpc/pages.h"

namespace etcd::ctl {

namespace {

constexpr const char* kPagesMethod = "/etcdpp.Pages/Get";

}  // namespace

PageCall::PageCall(rpc::Loop& loop, Request request, rpc::ClientEvents events)
    : loop_(loop),
      request_(std::move(request)),
      begun_ns_(loop.clock().monotonic_ns()),
      events_(std::move(events)),
      deadline_([this] { end(fail(Errc::kTimeout, "context deadline exceeded")); }) {
  // The page must be reachable wherever gRPC is, so it takes the same proxy and a tunnel.
  rpc::ClientRequest get{.target = request_.target,
                         .host = request_.authority,
                         .tls = request_.server.tls,
                         .proxy = request_.server.proxy,
                         .wants_tunnel = true};
  if (!request_.token.empty()) get.fields.emplace_back("Authorization", request_.token);
  rpc::ClientEvents own;
  own.on_head = [this](int status, const rpc::Metadata& fields) {
    is_referred_to_grpc_ = fields.find(rpc::kPageOverGrpcHeader).has_value();
    has_head_ = !is_referred_to_grpc_;
    if (has_head_) events_.on_head(status, fields);
  };
  own.on_body = [this](std::string bytes) {
    if (has_head_) events_.on_body(std::move(bytes));
  };
  own.on_end = [this](Status outcome) { on_http_end(std::move(outcome)); };
  http_ = std::make_unique<rpc::HttpClientCall>(
      loop, request_.server.servers, std::move(get),
      rpc::ClientLimits{.total_ns = request_.timeout.count()}, std::move(own));
}

void PageCall::on_http_end(Status outcome) {
  if (is_referred_to_grpc_) {
    http_error_ = {Errc::kUnsupported, "this server has " +
                                           request_.target.substr(0, request_.target.find('?')) +
                                           " only over gRPC, on its --listen-client-urls"};
    return connect_for_grpc();
  }
  if (outcome || has_head_) return end(std::move(outcome));
  http_error_ = outcome.error();
  if (http_error_.code != Errc::kIo && http_error_.code != Errc::kInvalid)
    return end(std::move(outcome));
  connect_for_grpc();
}

void PageCall::connect_for_grpc() {
  if (request_.timeout.count() > 0)
    loop_.timers().start(deadline_, begun_ns_ + request_.timeout.count());
  connection_ = std::make_unique<rpc::GrpcConnection>(
      loop_, request_.server, request_.authority, rpc::GrpcConnection::Limits{},
      rpc::GrpcConnection::Events{.on_ready = [this] { start_grpc_call(); },
                                  .on_closed = [this](const Error&) { end(fail(http_error_)); }});
}

void PageCall::start_grpc_call() {
  if (!connection_->takes_calls()) return end(fail(http_error_));
  rpc::GrpcConnection::Request get{.path = kPagesMethod};
  base::WireWriter(get.message).bytes(rpc::kPageTargetField, request_.target);
  if (!request_.token.empty()) get.metadata.emplace_back("token", request_.token);
  grpc_ = connection_->start(
      get, {[this](const base::SharedBytes& message) { on_grpc_message(message.view()); },
            [this](const rpc::GrpcEnd& ended) { on_grpc_end(ended.status); }});
}

void PageCall::on_grpc_message(std::string_view message) {
  int status = 0;
  rpc::Metadata fields;
  std::string body;
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == rpc::kPageStatusField) status = field->as_int32();
    if (field->number == rpc::kPageDateField) fields.add("date", field->bytes);
    if (field->number == rpc::kPageBodyField) body = field->bytes;
  }
  if (reader.failed()) return end(fail(Errc::kInvalid, "the response is malformed"));
  if (std::exchange(has_head_, true)) return events_.on_body(std::move(body));
  events_.on_head(status, fields);
}

void PageCall::on_grpc_end(const rpc::GrpcStatus& status) {
  if (status.ok()) return end({});
  if (is_referred_to_grpc_ && !has_head_ && status.code != rpc::GrpcCode::kUnavailable)
    return end(fail(http_error_));
  if (status.code != rpc::GrpcCode::kUnimplemented) return end(fail(Errc::kIo, status.message));
  end(fail(Errc::kUnsupported, "this server has " +
                                   request_.target.substr(0, request_.target.find('?')) +
                                   " only on its --listen-client-http-urls"));
}

void PageCall::end(Status outcome) {
  deadline_.cancel();
  grpc_.reset();
  connection_.reset();
  if (auto on_end = std::exchange(events_.on_end, nullptr)) on_end(std::move(outcome));
}

}  // namespace etcd::ctl
