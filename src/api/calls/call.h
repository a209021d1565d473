// Call: a unary call as its handler sees it, with the steps that most handlers share.
// Reply: the result of a handler.
//
// Owner: the task that Methods starts for the call, on the call's loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "api/admission/gate.h"
#include "api/auth/callers.h"
#include "api/errors.h"
#include "api/quota/prefix_quotas.h"
#include "api/request_stats.h"
#include "base/proto_fields.h"
#include "client/fields.h"
#include "rpc/wait.h"

namespace etcd::api {

// NOLINTBEGIN(google-explicit-constructor): a handler returns any of these.
struct Reply {
  Reply(base::Rope bytes) : response(std::move(bytes)) {}
  Reply(Result<base::Rope> result) : response(std::move(result)) {}
  Reply(tl::unexpected<Error> error) : response(std::move(error)) {}
  Reply(rpc::GrpcStatus error) : response(fail(Errc::kInvalid)), status(std::move(error)) {}
  Reply(tl::unexpected<rpc::GrpcStatus> error) : Reply(std::move(error.value())) {}
  // For a message with a field list.
  static Reply with(const auto& message) { return base::Rope(base::to_proto(message)); }

  Result<base::Rope> response;
  std::optional<rpc::GrpcStatus> status;  // It replaces etcd's status for the response's error.
};
// NOLINTEND(google-explicit-constructor)

class Call : public rpc::UnaryCall {
 public:
  struct Write {
    node::RequestKind kind;
    base::SharedBytes request;
    std::optional<std::int64_t> cost = {};  // By default, it follows from the request's size.
    WritePurpose purpose = WritePurpose::kData;
    PrefixQuotas::ClaimPtr quotas = {};
  };

  Call(rpc::UnaryCall call, Context& of_api, Gate& gate, Callers& of_calls)
      : rpc::UnaryCall(std::move(call)),
        context(of_api),
        lane(of_api.lanes.here()),
        callers(of_calls),
        gate_(gate) {}

  // `decoder` turns bytes into a Result. The request may point into the call's bytes.
  auto decode(auto&& decoder) const {
    return decoder(request().view()).map_error(malformed_request);
  }
  template <typename Request>
  auto decode() const {
    return decode(base::from_proto<Request>);
  }
  // See Gate::admit_unary().
  Status admit(ForLearner for_learner = ForLearner::kRefused, Needs needs = Needs::kNothing) const {
    return gate_.admit_unary(info(), for_learner, needs);
  }
  Status admit(Needs needs) const { return admit(ForLearner::kRefused, needs); }
  Status check_rule() const { return gate_.check_rule(info()); }

  // Use these two only while the call has had no effect, because they may send it away.
  rpc::Wait<> read_barrier() const { return lane.read_barrier(requester_of(info())); }
  // Proposes on behalf of the caller, once its window has room. The result is the response.
  rpc::Wait<base::Rope> propose(Write write);

  // Returns the header of the newest view.
  client::ResponseHeader header() const;
  std::chrono::nanoseconds age() const {
    return std::chrono::nanoseconds(context.clock.monotonic_ns() - info().started_ns);
  }

  Context& context;
  Lane& lane;
  Callers& callers;
  // A handler sets the type once the request has passed its checks. Its duration counts from then.
  RequestType type = RequestType::kOther;
  // For the log: how many keys a Range has found, or whether a Txn has succeeded; -1 if unknown.
  std::int64_t count = -1;

 private:
  Gate& gate_;
};

}  // namespace etcd::api
