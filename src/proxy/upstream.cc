#include "proxy/upstream.h"

#include <algorithm>

namespace etcd::proxy {

namespace {

constexpr std::chrono::seconds kMinSharedCallTimeout{30};

rpc::GrpcStatus status_of(const Error& error) {
  if (error.code == Errc::kEmptyKey)
    return {rpc::GrpcCode::kInvalidArgument, "etcdserver: key is not provided"};
  if (error.code == Errc::kRequestTooLarge)
    return {rpc::GrpcCode::kResourceExhausted, error.detail};
  return {rpc::GrpcCode::kInternal, describe(error)};
}

// Wraps the events, so that they get responses without the prefix. A malformed response ends the
// call for them.
UpstreamCall::Events stripping(const KeyPrefix& prefix, const MessageShape* shape,
                               UpstreamCall::Events events) {
  const auto inner = std::make_shared<UpstreamCall::Events>(std::move(events));
  const auto finish = [inner](UpstreamCall::End end) {
    if (auto on_end = std::exchange(inner->on_end, {})) on_end(std::move(end));
  };
  return {.on_message =
              [&prefix, shape, inner, finish](const base::SharedBytes& message) {
                auto stripped = prefix.strip_from(message.view(), shape);
                if (!stripped) return finish({status_of(stripped.error())});
                if (inner->on_end) inner->on_message(base::SharedBytes(std::move(*stripped)));
              },
          .on_end = finish};
}

}  // namespace

tl::expected<std::unique_ptr<UpstreamCall>, rpc::GrpcStatus> Upstream::open(
    Request request, UpstreamCall::Events events) {
  const MethodShape shape = prefix_.is_empty() ? MethodShape() : shape_of(request.method.path);
  if (shape.request != nullptr) {
    // A watch has only two keys, and its callers expect no failure here.
    auto message =
        prefix_.add_to(request.message, shape.request,
                       request.is_bidirectional ? std::string::npos : members_.max_request_bytes());
    if (!message) return tl::unexpected(status_of(message.error()));
    request.message = std::move(*message);
  }
  if (shape.response != nullptr) events = stripping(prefix_, shape.response, std::move(events));
  return std::make_unique<UpstreamCall>(members_, std::move(request), std::move(events));
}

void Upstream::call(Request request, OnAnswer on_answer) {
  start(new_id(), std::move(request), std::move(on_answer));
}

void Upstream::start(CallId id, Request request, OnAnswer on_answer) {
  struct Pending {
    OnAnswer on_answer;
    base::SharedBytes response;
  };
  const auto pending = std::make_shared<Pending>();
  pending->on_answer = std::move(on_answer);
  UpstreamCall::Events events;
  events.on_message = [pending](base::SharedBytes bytes) { pending->response = std::move(bytes); };
  events.on_end = [this, id, pending](UpstreamCall::End end) {
    unary_calls_.erase(id);
    if (!end.status.ok()) return pending->on_answer(tl::unexpected(std::move(end.status)));
    pending->on_answer(std::move(pending->response));
  };
  auto opened = open(std::move(request), std::move(events));
  if (!opened) return pending->on_answer(tl::unexpected(std::move(opened.error())));
  unary_calls_.emplace_hint(unary_calls_.end(), id, std::move(*opened));
}

void Upstream::call_for_many(CallId id, Request request, OnAnswer on_answer) {
  request.deadline =
      std::max(request.deadline.value_or(Time()), now(loop()) + kMinSharedCallTimeout);
  start(id, std::move(request), [on_answer = std::move(on_answer)](Answer answer) mutable {
    if (!answer && answer.error().code == rpc::GrpcCode::kDeadlineExceeded) {
      answer.error() = {rpc::GrpcCode::kUnavailable, "etcdserver: request timed out"};
    }
    on_answer(std::move(answer));
  });
}

void Upstream::forward(const client::Method& method, rpc::UnaryCall call, OnDone on_done) {
  const CallId id = new_id();
  call.on_cancel([this, id, on_done] {
    if (on_done) on_done(tl::unexpected(rpc::GrpcStatus{rpc::GrpcCode::kCanceled, {}}));
    cancel(id);
  });
  Request request = request_of(method, call.info(), call.request());
  start(id, std::move(request),
        [call = std::move(call), on_done = std::move(on_done)](Answer answer) mutable {
          if (on_done) on_done(answer);
          respond(std::move(call), std::move(answer));
        });
}

void Upstream::forward(const client::Method& method, rpc::StreamCall call,
                       const base::SharedBytes& request) {
  // The events of the client's call own the upstream call, so both end together.
  const auto owned = std::make_shared<std::unique_ptr<UpstreamCall>>();
  UpstreamCall::Events events;
  events.on_message = [call, weak = std::weak_ptr(owned)](base::SharedBytes bytes) mutable {
    if (call.send(rope_of(std::move(bytes)))) return;
    if (const auto upstream = weak.lock()) (*upstream)->hold_responses(true);
  };
  events.on_end = [call](UpstreamCall::End end) mutable { call.finish(std::move(end.status)); };
  auto opened = open(request_of(method, call.info(), request), std::move(events));
  if (!opened) return call.finish(std::move(opened.error()));
  *owned = std::move(*opened);
  call.set_events({.on_writable = [owned] { (*owned)->hold_responses(false); }});
}

Upstream::Request request_of(const client::Method& method, const rpc::CallInfo& info,
                             const base::SharedBytes& message) {
  Upstream::Request request{
      .method = method, .message = std::string(message.view()), .caller = caller_of(info)};
  if (info.deadline_ns != rpc::kNoDeadline) request.deadline = Time(info.deadline_ns);
  return request;
}

void respond(rpc::UnaryCall call, Upstream::Answer answer) {
  if (!answer) return std::move(call).fail(std::move(answer.error()));
  std::move(call).respond(rope_of(std::move(*answer)));
}

rpc::GrpcStatus malformed_request() {
  return {rpc::GrpcCode::kInternal,
          "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data"};
}

base::Rope rope_of(base::SharedBytes bytes) {
  base::Rope rope;
  rope.append(std::move(bytes));
  return rope;
}

}  // namespace etcd::proxy
