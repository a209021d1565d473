#include "api/auth/methods.h"

#include <functional>
#include <utility>

#include "api/client_kind.h"
#include "api/errors.h"

namespace etcd::api {

namespace {

void refuse(Redirector& redirector, rpc::UnaryCall call, const Error& error) {
  if (error.code == Errc::kCannotServe) return redirector.send_away(std::move(call), error);
  std::move(call).fail(to_status(error));
}

// A stream cannot begin, since its token is unknown here.
void refuse(Redirector& redirector, rpc::StreamCall call, const Error& error) {
  if (error.code == Errc::kCannotServe) return redirector.send_away(call, error);
  call.finish(to_status(error));
}

bool is_movable_stream(const rpc::UnaryCall&) { return false; }

bool is_movable_stream(const rpc::StreamCall& call) {
  return requester_of(call.info()) != node::Requester::kWaitingClient;
}

// Wraps `next`, which holds a stream whose token may be newer than this member's state. During an
// outage, the first try is sent away. If the stream comes back, it gets etcd's kNoLeader where that
// applies, and otherwise waits for the member if a second refusal would fail it.
CallerMemory::Next with_answer_to_retry(Callers& callers, Redirector& redirector,
                                        const Methods::LacksLeader& lacks_leader,
                                        const rpc::CallInfo& info, base::SharedBytes request,
                                        CallerMemory::Next next) {
  return [&callers, &redirector, lacks_leader, &info, request = std::move(request),
          next = std::move(next)](const Status& settled) mutable {
    const bool cannot_serve = !settled && settled.error().code == Errc::kCannotServe;
    if (!cannot_serve || !redirector.has_come_back(info, request.view())) return next(settled);
    if (lacks_leader(info)) return next(fail(Errc::kNoLeader));
    const bool is_last_try = requester_of(info) == node::Requester::kOnceMovingClient;
    is_last_try ? callers.wait_despite_outage(std::move(next)) : next(settled);
  };
}

// The table keeps one copy of the handler.
//
// As in etcd, a call that requires a missing leader gets kNoLeader, from the Gate, without waiting
// for its token. But a stream that can move is first sent away. Otherwise Go's client could log in
// at one of two members and open the stream at the other, for ever.
template <typename Call, typename... Request>
std::function<void(Call, Request...)> once_settled(Callers& callers, Redirector& redirector,
                                                   const Methods::LacksLeader& lacks_leader,
                                                   std::function<void(Call, Request...)> handler) {
  using Handler = const std::function<void(Call, Request...)>;
  return [&callers, &redirector, lacks_leader,
          handler = std::make_shared<Handler>(std::move(handler))](Call call, Request... request) {
    const rpc::CallInfo& info = call.info();
    if (callers.is_settled(info) || (!is_movable_stream(call) && lacks_leader(info))) {
      call.set_client_name(callers.client_name(info));
      return (*handler)(std::move(call), std::move(request)...);
    }
    const bool can_move = is_movable_stream(call);
    CallerMemory::Next next = [&callers, &redirector, handler, call = std::move(call),
                               request...](const Status& settled) mutable {
      if (call.is_cancelled()) return;
      call.set_client_name(callers.client_name(call.info()));
      settled ? (*handler)(std::move(call), std::move(request)...)
              : refuse(redirector, std::move(call), settled.error());
    };
    if (can_move)
      next = with_answer_to_retry(callers, redirector, lacks_leader, info,
                                  base::SharedBytes(request...), std::move(next));
    callers.settle(info, std::move(next));
  };
}

}  // namespace

// Of the method added last.
void Methods::set_rule(Rule rule) {
  const std::size_t index = table_.methods().back()->index;
  if (rules_.size() <= index) rules_.resize(index + 1, Rule::kAdmin);
  rules_[index] = rule;
}

void Methods::add(const char* service, const char* name, Rule rule, rpc::UnaryHandler handler, rpc::AnswerSize answers) {
  table_.add(service, name, once_settled(callers_, redirector_, lacks_leader_, std::move(handler)),
             answers);
  set_rule(rule);
}

void Methods::add(const char* service, const char* name, Rule rule, rpc::ServerStreamHandler handler, rpc::AnswerSize answers) {
  table_.add(service, name, once_settled(callers_, redirector_, lacks_leader_, std::move(handler)),
             answers);
  set_rule(rule);
}

void Methods::add(const char* service, const char* name, Rule rule, rpc::BidiHandler handler) {
  table_.add(service, name, once_settled(callers_, redirector_, lacks_leader_, std::move(handler)));
  set_rule(rule);
}

}  // namespace etcd::api
