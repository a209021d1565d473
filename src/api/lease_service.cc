#include "api/lease_service.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "api/errors.h"
#include "api/keep_alive_stream.h"
#include "api/lease_ids.h"
#include "api/lease_messages.h"
#include "api/messages.h"
#include "api/write_cost.h"
#include "apply/check.h"
#include "apply/request.h"

namespace etcd::api {

namespace {

constexpr const char* kLeaseService = "etcdserverpb.Lease";

apply::ResponseHeader header_now(Context& context) {
  return context.lanes.here().header(*context.node.view());
}

}  // namespace

void LeaseService::register_methods(Methods& methods) {
  methods.add(kLeaseService, "LeaseGrant", Rule::kKnown,
              [this](rpc::UnaryCall call) { grant(std::move(call)); });
  // The state machine asks besides whether they may write the keys that go with it.
  methods.add(kLeaseService, "LeaseRevoke", Rule::kKnown,
              [this](rpc::UnaryCall call) { revoke(std::move(call)); });
  methods.add(kLeaseService, "LeaseKeepAlive", Rule::kByKeys,
              [this](rpc::StreamCall call) { keep_alive(std::move(call)); });
  methods.add(kLeaseService, "LeaseTimeToLive", Rule::kKnown,
              [this](rpc::UnaryCall call) { time_to_live(std::move(call)); });
  methods.add(kLeaseService, "LeaseLeases", Rule::kByKeys,
              [this](rpc::UnaryCall call) { leases(std::move(call)); });
}

void LeaseService::grant(rpc::UnaryCall call) {
  auto request = apply::decode_lease_grant(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (!quota_.admit(call, apply::kLeaseQuotaCost)) return;
  base::SharedBytes bytes = call.request();
  if (request->id == LeaseId(0)) {
    request->id = new_lease_id(context_.node);
    bytes = base::SharedBytes(apply::encode_lease_grant(*request));
  }
  propose(std::move(call), RequestType::kLeaseGrant, node::RequestKind::kLeaseGrant, std::move(bytes));
}

void LeaseService::revoke(rpc::UnaryCall call) {
  const auto request = apply::decode_lease_revoke(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  base::SharedBytes bytes = call.request();
  propose(std::move(call), RequestType::kLeaseRevoke, node::RequestKind::kLeaseRevoke, std::move(bytes));
}

void LeaseService::propose(rpc::UnaryCall call, RequestType type, node::RequestKind kind, base::SharedBytes request) {
  auto who = callers_.identity(call.info());
  if (!who) return replies_.refuse(std::move(call), who.error());
  const rpc::CallInfo& info = call.info();
  const std::int64_t cost = write_cost(request.size());
  base::RequestProgress* const progress = &call.progress();
  auto done = [this, type, call = std::move(call)](Result<base::Rope> response) mutable {
    replies_.answer(std::move(call), type, std::move(response));
  };
  context_.lanes.here().write(info, cost,
                              {.kind = kind,
                               .request = std::move(request),
                               .deadline_ns = info.deadline_ns,
                               .done = std::move(done),
                               .who = std::move(*who),
                               .progress = progress});
}

// A lease that is not there is no error.
void LeaseService::time_to_live(rpc::UnaryCall call) {
  const auto request = decode_lease_time_to_live(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused, Needs::kLeader);
  if (!admitted) return replies_.refuse(std::move(call), admitted.error());
  using Keys = node::LeaseQuestions::Keys;
  Lane& lane = context_.lanes.here();
  lane.note_active(call.info());
  if (!request->keys) return describe(std::move(call), request->id, Keys::kLeaveOut);
  run_in_slot(lane.lease_key_lists, std::move(call),
              [this, id = request->id](rpc::UnaryCall waited) {
                describe(std::move(waited), id, Keys::kInclude);
              });
}

void LeaseService::run_in_slot(ClientSlots& slots, rpc::UnaryCall call,
                               base::UniqueFunction<void(rpc::UnaryCall)> run) {
  const std::uint64_t client = call.info().client().id;
  slots.take(client, [this, &slots, client, call = std::move(call),
                      run = std::move(run)]() mutable {
    const bool is_overdue = replies_.since_start_ns(call) >= context_.options.request_timeout_ns;
    if (!is_overdue && !call.is_cancelled()) return run(std::move(call));
    slots.give_back(client);
    replies_.answer(std::move(call), RequestType::kOther,
                    fail(is_overdue ? Errc::kTimeout : Errc::kCanceled));
  });
}

void LeaseService::describe(rpc::UnaryCall call, LeaseId id, node::LeaseQuestions::Keys keys) {
  const rpc::Client& client = call.info().client();
  auto done = [this, id, keys,
               call = std::move(call)](Result<node::LeaseDescription> lease) mutable {
    if (keys == node::LeaseQuestions::Keys::kInclude) {
      context_.lanes.here().lease_key_lists.give_back(call.info().client().id);
    }
    if (!lease && lease.error().code == Errc::kLeaseNotFound)
      lease = node::LeaseDescription{.left_s = -1, .granted_s = 0, .keys = {}};
    if (!lease) return replies_.answer(std::move(call), RequestType::kOther, fail(lease.error()));
    if (const Status may = callers_.check_lease_keys(call.info(), lease->keys, auth::Access::Kind::kRead); !may) {
      return replies_.answer(std::move(call), RequestType::kOther, fail(may.error()));
    }
    replies_.answer(std::move(call), RequestType::kOther, encode_lease_time_to_live(header_now(context_), id, *lease));
  };
  context_.lanes.here().leases().describe(client, id, keys, std::move(done));
}

void LeaseService::leases(rpc::UnaryCall call) {
  if (const Status decoded = decode_empty(call.request().view()); !decoded) {
    return replies_.refuse(std::move(call), malformed_request(decoded.error()));
  }
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  run_in_slot(context_.lanes.here().lease_lists, std::move(call),
              [this](rpc::UnaryCall waited) { check_and_list(std::move(waited)); });
}

// The check has the apply thread copy the keys of all leases, so it needs the slot, too.
void LeaseService::check_and_list(rpc::UnaryCall call) {
  const rpc::CallInfo& info = call.info();
  callers_.check_lease(info, std::nullopt, auth::Access::Kind::kRead,
                       [this, call = std::move(call)](const Status& may) mutable {
                         if (may) return list(std::move(call));
                         context_.lanes.here().lease_lists.give_back(call.info().client().id);
                         replies_.answer(std::move(call), RequestType::kOther, fail(may.error()));
                       });
}

void LeaseService::list(rpc::UnaryCall call) {
  context_.lanes.here().leases().list([this, call = std::move(call)](
                                          Result<std::vector<LeaseId>> all) mutable {
    context_.lanes.here().lease_lists.give_back(call.info().client().id);
    if (!all) return replies_.answer(std::move(call), RequestType::kOther, fail(all.error()));
    replies_.answer(std::move(call), RequestType::kOther, encode_lease_leases(header_now(context_), *all));
  });
}

void LeaseService::keep_alive(rpc::StreamCall call) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused, Needs::kLeader);
  if (!admitted) return;
  auto place = streams_.add(call, std::move(*admitted));
  if (place) std::make_shared<KeepAliveStream>(context_, callers_, std::move(call))->start(std::move(*place));
}

}  // namespace etcd::api
