#include "api/auth/methods.h"

#include <functional>
#include <type_traits>
#include <utility>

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

// Refusing the last try of a stream would fail it at once. As in etcd, that try waits for the
// member to catch up. `next` holds the call.
CallerMemory::Next waiting_at_last_try(Callers& callers, Redirector& redirector,
                                       const rpc::CallInfo& info, base::SharedBytes request,
                                       CallerMemory::Next next) {
  return [&callers, &redirector, &info, request = std::move(request),
          next = std::move(next)](const Status& settled) mutable {
    const bool cannot_serve = !settled && settled.error().code == Errc::kCannotServe;
    if (cannot_serve && redirector.is_last_try(info, request.view()))
      return callers.wait_despite_outage(std::move(next));
    next(settled);
  };
}

// The table keeps one copy of the handler. A call that requires a missing leader does not wait for
// its token: the Gate refuses it before it asks who is calling, as etcd does.
template <typename Call, typename... Request>
std::function<void(Call, Request...)> once_settled(Callers& callers, Redirector& redirector,
                                                   const StreamGuard& guard,
                                                   std::function<void(Call, Request...)> handler) {
  using Handler = const std::function<void(Call, Request...)>;
  return [&callers, &redirector, &guard, handler = std::make_shared<Handler>(std::move(handler))](
             Call call, Request... request) {
    if (callers.is_settled(call.info()) || guard.lacks_required_leader(call.info())) {
      call.set_client_name(callers.client_name(call.info()));
      return (*handler)(std::move(call), std::move(request)...);
    }
    const rpc::CallInfo& info = call.info();
    CallerMemory::Next next = [&callers, &redirector, handler, call = std::move(call),
                               request...](const Status& settled) mutable {
      if (call.is_cancelled()) return;
      call.set_client_name(callers.client_name(call.info()));
      settled ? (*handler)(std::move(call), std::move(request)...)
              : refuse(redirector, std::move(call), settled.error());
    };
    if constexpr (std::is_same_v<Call, rpc::StreamCall>)
      next = waiting_at_last_try(callers, redirector, info, base::SharedBytes(request...),
                                 std::move(next));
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
  table_.add(service, name, once_settled(callers_, redirector_, guard_, std::move(handler)),
             answers);
  set_rule(rule);
}

void Methods::add(const char* service, const char* name, Rule rule, rpc::ServerStreamHandler handler, rpc::AnswerSize answers) {
  table_.add(service, name, once_settled(callers_, redirector_, guard_, std::move(handler)),
             answers);
  set_rule(rule);
}

void Methods::add(const char* service, const char* name, Rule rule, rpc::BidiHandler handler) {
  table_.add(service, name, once_settled(callers_, redirector_, guard_, std::move(handler)));
  set_rule(rule);
}

}  // namespace etcd::api
