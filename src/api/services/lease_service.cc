#include "api/services/lease_service.h"

#include <memory>
#include <utility>
#include <vector>

#include "api/admission/space_check.h"
#include "api/loop/lease_messages.h"
#include "api/services/keep_alive_stream.h"
#include "api/services/lease_ids.h"
#include "apply/check.h"
#include "apply/fields.h"

namespace etcd::api {

namespace {

constexpr const char* kLeaseService = "etcdserverpb.Lease";

rpc::Task<Reply> lease_grant(Call& call) {
  CO_TRY_ASSIGN(auto request, call.decode<apply::LeaseGrantRequest>());
  CO_TRY(call.admit());
  if (!fits_quota(call.lane, apply::kLeaseQuotaCost))
    co_return co_await refuse_for_quota(call.lane, call.info().deadline_ns);
  call.type = RequestType::kLeaseGrant;
  if (request.id == LeaseId(0)) request.id = new_lease_id(call.context.node);
  const base::SharedBytes entry(base::to_proto(request));
  co_return co_await call.propose({node::RequestKind::kLeaseGrant, entry});
}

// The state machine also checks that the caller may write the lease's keys.
rpc::Task<Reply> lease_revoke(Call& call) {
  CO_TRY(call.decode<apply::LeaseRevokeRequest>());
  CO_TRY(call.admit());
  call.type = RequestType::kLeaseRevoke;
  co_return co_await call.propose({node::RequestKind::kLeaseRevoke, call.request()});
}

// Runs `work` in one of the client's slots, unless the call is canceled or overdue by then.
rpc::Task<Reply> in_slot(Call& call, ClientSlots& slots, rpc::Task<Reply> work) {
  const std::uint64_t client = call.info().client().id;
  CO_TRY(co_await slots.take(call.lane.loop(), client));
  const bool is_overdue = call.age().count() >= call.context.options.request_timeout_ns;
  Reply reply = fail(is_overdue ? Errc::kTimeout : Errc::kCanceled);
  if (!is_overdue && !call.is_cancelled()) reply = co_await work;
  slots.give_back(client);
  co_return reply;
}

// A missing lease is not an error.
rpc::Task<Reply> describe_lease(Call& call, LeaseId id, LeaderLeases::Keys keys) {
  auto lease = co_await call.lane.wait_for<node::LeaseDescription>([&](auto resume) {
    call.lane.leases().describe(call.info().client(), id, keys, std::move(resume));
  });
  if (!lease && lease.error().code == Errc::kLeaseNotFound)
    lease = node::LeaseDescription{.left_s = -1, .granted_s = 0, .keys = {}};
  if (!lease) co_return fail(lease.error());
  CO_TRY(call.callers.check_lease_keys(call.info(), lease->keys, auth::Access::Kind::kRead));
  client::LeaseTimeToLiveResponse response = to_message(id, std::move(*lease));
  response.header = call.header();
  co_return Reply::with(response);
}

rpc::Task<Reply> lease_time_to_live(Call& call) {
  using enum LeaderLeases::Keys;
  CO_TRY_ASSIGN(const auto request, call.decode<client::LeaseTimeToLiveRequest>());
  CO_TRY(call.admit(Needs::kLeader));
  call.lane.note_active(call.info());
  const LeaseId id(request.ID);
  if (!request.keys) co_return co_await describe_lease(call, id, kLeaveOut);
  co_return co_await in_slot(call, call.lane.lease_key_lists, describe_lease(call, id, kInclude));
}

// The check has the apply thread copy the keys of all leases, so it needs the slot, too.
rpc::Task<Reply> list_leases(Call& call) {
  CO_TRY(co_await call.lane.wait_for([&](auto resume) {
    call.callers.check_lease(call.info(), {}, auth::Access::Kind::kRead, std::move(resume));
  }));
  const auto list = [&](auto resume) { call.lane.leases().list(std::move(resume)); };
  CO_TRY_ASSIGN(const auto ids, co_await call.lane.wait_for<std::vector<LeaseId>>(list));
  client::LeaseLeasesResponse response{call.header(), {}};
  for (const LeaseId id : ids) response.leases.push_back({id.value});
  co_return Reply::with(response);
}

rpc::Task<Reply> lease_leases(Call& call) {
  CO_TRY(call.decode<client::LeaseLeasesRequest>());
  CO_TRY(call.admit());
  co_return co_await in_slot(call, call.lane.lease_lists, list_leases(call));
}

}  // namespace

void LeaseService::register_methods(Methods& methods) {
  methods.add(kLeaseService, "LeaseGrant", Rule::kKnown, lease_grant);
  methods.add(kLeaseService, "LeaseRevoke", Rule::kKnown, lease_revoke);
  methods.add_bidi(kLeaseService, "LeaseKeepAlive", Rule::kByKeys,
                   std::bind_front(&LeaseService::keep_alive, this));
  methods.add(kLeaseService, "LeaseTimeToLive", Rule::kKnown, lease_time_to_live);
  methods.add(kLeaseService, "LeaseLeases", Rule::kByKeys, lease_leases);
}

void LeaseService::keep_alive(rpc::StreamCall call) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused, Needs::kLeader);
  if (!admitted) return;
  auto place = streams_.add(call, std::move(*admitted));
  if (!place) return;
  std::make_shared<KeepAliveStream>(context_, callers_, std::move(call))->start(std::move(*place));
}

}  // namespace etcd::api
