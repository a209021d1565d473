#include "reach/page_call.h"

#include <algorithm>
#include <utility>

#include "base/wire.h"
#include "client/core.h"
#include "client/durations.h"
#include "rpc/pages.h"

namespace etcd::reach {

namespace {

constexpr const char* kPagesMethod = "/etcdpp.Pages/Get";
constexpr std::size_t kMaxRefusalBytes = 1024;

}  // namespace

PageCall::PageCall(client::Client& client, PageRequest request, rpc::ClientEvents events)
    : core_(client.core()),
      request_(std::move(request)),
      endpoint_(core_.connections().settings().endpoints.front()),
      until_ns_(request_.timeout.count() > 0
                    ? core_.loop().clock().monotonic_ns() + client::clamped_ns(request_.timeout)
                    : 0),
      events_(std::move(events)),
      server_{.servers = {},
              .server_name = endpoint_.host(),
              .proxy = endpoint_.proxy,
              .address = endpoint_.address},
      start_([this] {
        auto addresses = rpc::look_up(endpoint_.next_hop());
        if (!addresses) return end(fail(addresses.error()));
        server_.servers = std::move(*addresses);
        return request_.is_public ? ask() : ask_with_token();
      }),
      deadline_([this] { end(fail(Errc::kTimeout, "context deadline exceeded")); }) {
  server_.tls = core_.connections().settings().tls;
  core_.loop().timers().start(start_, 0);
}

void PageCall::ask_with_token() {
  if (!core_.needs_login()) {
    token_ = core_.token();
    return ask();
  }
  has_logged_in_ = true;
  core_.log_in(until_ns_,
               [this, alive = std::weak_ptr(alive_)](const std::optional<client::Error>& error) {
                 if (alive.expired()) return;
                 if (error) return end(fail(Errc::kInvalid, error->text()));
                 ask_with_token();
               });
}

// The page must be reachable wherever gRPC is, so it takes the same proxy and a tunnel.
void PageCall::ask() {
  rpc::ClientRequest get{.target = request_.target,
                         .host = endpoint_.authority,
                         .tls = server_.tls,
                         .proxy = server_.proxy,
                         .wants_tunnel = true};
  if (!token_.empty()) get.fields.emplace_back("Authorization", token_);
  rpc::ClientEvents own;
  own.on_head = [this](int status, const rpc::Metadata& fields) {
    is_referred_to_grpc_ = fields.find(rpc::kPageOverGrpcHeader).has_value();
    if (!is_referred_to_grpc_) on_head(status, fields);
  };
  own.on_body = [this](std::string bytes) {
    if (has_head_) on_body(std::move(bytes));
  };
  own.on_end = [this](Status outcome) { on_http_end(std::move(outcome)); };
  has_head_ = is_referred_to_grpc_ = false;
  const std::int64_t left_ns = until_ns_ - core_.loop().clock().monotonic_ns();
  http_ = std::make_unique<rpc::HttpClientCall>(
      core_.loop(), server_.servers, std::move(get),
      rpc::ClientLimits{.total_ns = until_ns_ == 0 ? 0 : std::max<std::int64_t>(left_ns, 1)},
      std::move(own));
}

void PageCall::on_head(int status, const rpc::Metadata& fields) {
  has_head_ = true;
  if (status != 403 || has_logged_in_) return events_.on_head(status, fields);
  refusal_ = {status, fields};
}

void PageCall::on_body(std::string bytes) {
  if (!refusal_) return events_.on_body(std::move(bytes));
  refusal_->body.append(bytes, 0, kMaxRefusalBytes - refusal_->body.size());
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
  if (until_ns_ != 0) core_.loop().timers().start(deadline_, until_ns_);
  connection_ = std::make_unique<rpc::GrpcConnection>(
      core_.loop(), server_, endpoint_.authority, rpc::GrpcConnection::Limits{},
      rpc::GrpcConnection::Events{.on_ready = [this] { start_grpc_call(); },
                                  .on_closed = [this](const Error&) { end(fail(http_error_)); }});
}

void PageCall::start_grpc_call() {
  if (!connection_->takes_calls()) return end(fail(http_error_));
  rpc::GrpcConnection::Request get{.path = kPagesMethod};
  base::WireWriter(get.message).bytes(rpc::kPageTargetField, request_.target);
  if (!token_.empty()) get.metadata.emplace_back("token", token_);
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
  if (has_head_) return on_body(std::move(body));
  on_head(status, fields);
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

// A login does not help a user whom the server has recognized.
void PageCall::on_refusal(Page refusal) {
  const std::string_view text = base::trimmed(refusal.body);
  const bool is_recognized = !token_.empty() && text == "etcdserver: permission denied";
  if (text.starts_with("etcdserver: ") && !is_recognized &&
      (token_ != core_.token() || core_.renew(token_)))
    return ask_with_token();
  const std::weak_ptr alive = alive_;
  events_.on_head(refusal.status, refusal.fields);
  if (!alive.expired()) events_.on_body(std::move(refusal.body));
  if (!alive.expired()) end({});
}

void PageCall::end(Status outcome) {
  deadline_.cancel();
  grpc_.reset();
  connection_.reset();
  if (auto refusal = std::exchange(refusal_, {}); refusal && outcome)
    return on_refusal(std::move(*refusal));
  if (auto on_end = std::exchange(events_.on_end, nullptr)) on_end(std::move(outcome));
}

}  // namespace etcd::reach
