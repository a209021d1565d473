#include "api/calls/methods.h"

#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"

namespace etcd::api {

namespace {

template <typename T>
bool cannot_serve(const Result<T>& result) {
  return !result && result.error().code == Errc::kCannotServe;
}

}  // namespace

void Methods::add(const char* service, const char* name, Rule rule, Handler handler,
                  rpc::AnswerSize answers) {
  const rpc::UnaryHandler begin = [this, handler = std::move(handler)](rpc::UnaryCall call) {
    start(serve(std::move(call), handler));
  };
  table_.add(service, name, begin, answers);
  deps_.gate.set_rule(*table_.methods().back(), rule);
}

void Methods::add_stream(const char* service, const char* name, Rule rule,
                         rpc::ServerStreamHandler handler, rpc::AnswerSize answers) {
  const rpc::ServerStreamHandler begin = [this, handler = std::move(handler)](
                                             rpc::StreamCall call, base::SharedBytes request) {
    start(open(std::move(call), std::move(request), handler));
  };
  table_.add(service, name, begin, answers);
  deps_.gate.set_rule(*table_.methods().back(), rule);
}

void Methods::add_bidi(const char* service, const char* name, Rule rule, rpc::BidiHandler handler) {
  const rpc::ServerStreamHandler adapted = [handler = std::move(handler)](
                                               rpc::StreamCall call, const base::SharedBytes&) {
    handler(std::move(call));
  };
  const rpc::BidiHandler begin = [this, adapted](rpc::StreamCall call) {
    start(open(std::move(call), {}, adapted));
  };
  table_.add(service, name, begin);
  deps_.gate.set_rule(*table_.methods().back(), rule);
}

// As in etcd, a call that requires a missing leader gets kNoLeader, from the Gate, without waiting
// for its token. A call that is to be sent away has had no effect, so it may start over.
rpc::Task<> Methods::serve(rpc::UnaryCall unary, const Handler& handler) const {
  Call call(std::move(unary), deps_.context, deps_.gate, deps_.callers);
  for (;;) {
    std::optional<Reply> reply;
    if (!call.callers.is_settled(call.info()) && !deps_.gate.lacks_required_leader(call.info())) {
      const Status settled = co_await call.callers.settle(call.info());
      if (!settled) reply = fail(settled.error());
      if (call.is_cancelled()) co_return;
    }
    call.set_client_name(call.callers.client_name(call.info()));
    if (!reply) reply.emplace(co_await handler(call));
    if (cannot_serve(reply->response)) {
      call.type = RequestType::kOther;
      reply->status = co_await deps_.redirector.send_away(call, reply->response.error());
      if (!reply->status) continue;
    }
    co_return deps_.replies.send(call, *reply);
  }
}

rpc::Task<> Methods::open(rpc::StreamCall call, base::SharedBytes request,
                          const rpc::ServerStreamHandler& handler) const {
  Status settled;
  if (!deps_.callers.is_settled(call.info())) {
    settled = co_await settle_stream(call.info(), request.view());
    if (call.is_cancelled()) co_return;
  }
  call.set_client_name(deps_.callers.client_name(call.info()));
  if (settled) co_return handler(std::move(call), std::move(request));
  if (cannot_serve(settled)) co_return deps_.redirector.send_away(call, settled.error());
  call.finish(to_status(settled.error()));
}

// The stream's token may be newer than this member's state. During an outage, a stream that can
// move is sent away first, even if it requires a leader. Otherwise Go's client could log in at one
// of two members and open the stream at the other, forever. If the stream comes back, it gets
// etcd's kNoLeader where that applies, or waits for the member if a second refusal would fail it.
rpc::Task<Status> Methods::settle_stream(const rpc::CallInfo& call,
                                         std::string_view request) const {
  using enum node::Requester;
  const node::Requester requester = requester_of(call);
  if (requester == kWaitingClient && deps_.gate.lacks_required_leader(call)) co_return Status();
  const Status settled = co_await deps_.callers.settle(call);
  if (requester == kWaitingClient || !cannot_serve(settled) ||
      !deps_.redirector.has_come_back(call, request))
    co_return settled;
  if (deps_.gate.lacks_required_leader(call)) co_return fail(Errc::kNoLeader);
  if (requester == kMovingClient) co_return settled;
  co_return co_await deps_.context.lanes.here().read_barrier(kWaitingClient);
}

}  // namespace etcd::api
