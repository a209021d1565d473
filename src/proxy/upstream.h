// Upstream: makes the proxy's calls to the cluster. It adds the namespace to the keys of requests
// and strips it from responses; messages stay encoded.
//
// Owner: the proxy, on its loop. Destroying it cancels its calls without running their callbacks.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tl/expected.hpp>
#include <utility>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "client/encoding.h"
#include "proxy/key_prefix.h"
#include "proxy/upstream_call.h"
#include "rpc/call.h"
#include "rpc/status.h"

namespace etcd::proxy {

class Upstream {
 public:
  using Request = UpstreamCall::Request;
  using Answer = tl::expected<base::SharedBytes, rpc::GrpcStatus>;
  using OnAnswer = base::UniqueFunction<void(Answer)>;
  using OnDone = std::function<void(const Answer&)>;
  using CallId = std::uint64_t;

  // `members` must outlive it.
  Upstream(Members& members, std::string key_prefix)
      : members_(members), prefix_(std::move(key_prefix)) {}

  // Starts a call of any kind. The caller owns it.
  tl::expected<std::unique_ptr<UpstreamCall>, rpc::GrpcStatus> open(Request request,
                                                                    UpstreamCall::Events events);
  // Makes a call with one response. If the request is invalid, `on_answer` runs before this
  // returns.
  void call(Request request, OnAnswer on_answer);
  // Like call(), for a response that several clients may wait for. The call lasts at least 30
  // seconds, and then fails with kUnavailable, because the clients' own deadlines may be later.
  void call_for_many(CallId id, Request request, OnAnswer on_answer);
  // An id serves one call at a time.
  CallId new_id() { return ++last_id_; }
  // Ends the call, if it is in flight, without running its callback.
  void cancel(CallId id) { unary_calls_.erase(id); }
  // Makes a call of the proxy's own. `on_response` gets the decoded response or the error.
  template <typename Response, typename Message, typename OnResponse>
  void ask(const client::Method& method, const Message& request, std::chrono::nanoseconds timeout,
           OnResponse on_response);

  // Gives the client the cluster's answer, and cancels the upstream call if the client cancels.
  // `on_done` runs in either case, before the client is answered. A cancellation is kCanceled.
  void forward(const client::Method& method, rpc::UnaryCall call, OnDone on_done = {});
  // Forwards a call with a stream of responses.
  void forward(const client::Method& method, rpc::StreamCall call,
               const base::SharedBytes& request);

  Members& members() { return members_; }
  rpc::Loop& loop() { return members_.loop(); }

 private:
  void start(CallId id, Request request, OnAnswer on_answer);

  Members& members_;
  const KeyPrefix prefix_;
  std::map<CallId, std::unique_ptr<UpstreamCall>> unary_calls_;
  CallId last_id_ = 0;
};

// Returns the request with which a client's call is forwarded.
Upstream::Request request_of(const client::Method& method, const rpc::CallInfo& info,
                             const base::SharedBytes& message);
void respond(rpc::UnaryCall call, Upstream::Answer answer);
// Returns what Go's gRPC answers to a request that is not valid protobuf.
rpc::GrpcStatus malformed_request();
base::Rope rope_of(base::SharedBytes bytes);

template <typename Response, typename Message, typename OnResponse>
void Upstream::ask(const client::Method& method, const Message& request,
                   std::chrono::nanoseconds timeout, OnResponse on_response) {
  call({.method = method, .message = client::encode(request), .deadline = now(loop()) + timeout},
       [on_response = std::move(on_response)](const Answer& answer) mutable {
         tl::expected<Response, rpc::GrpcStatus> response;
         if (!answer) {
           response = tl::unexpected(answer.error());
         } else if (!client::decode(answer->view(), *response)) {
           response = tl::unexpected(rpc::GrpcStatus{rpc::GrpcCode::kInternal, "malformed answer"});
         }
         on_response(response);
       });
}

}  // namespace etcd::proxy
