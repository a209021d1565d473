#include "api/concurrency/election_service.h"

#include <memory>
#include <utility>

#include "api/concurrency/contender.h"
#include "api/concurrency/leader_observer.h"
#include "api/messages.h"

namespace etcd::api {

namespace {

constexpr const char* kElectionService = "v3electionpb.Election";
constexpr const char* kLeaderMissing = "\"leader\" field must be provided";

// A leader without a lease gets one of its own, as in etcd.
rpc::Task<Reply> proclaim(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<ProclaimRequest>());
  CO_TRY(call.admit(Needs::kLog));
  if (!request.leader) co_return fail(Errc::kInvalid, kLeaderMissing);
  const LeaderKey& leader = *request.leader;
  LocalClient client(call);
  const Result<LeaseId> lease = co_await client.lease_or_new(leader.lease);
  if (!lease) co_return client_status(lease.error());
  client.report_to(call);
  const CreatedTxn put{leader.key, leader.revision, {put_op(leader.key, request.value, *lease)}};
  const auto answer = co_await client.txn(put);
  if (!answer) co_return client_status(answer.error());
  if (!answer->succeeded) co_return fail(Errc::kInvalid, kNotElected);
  co_return Reply::with(ConcurrencyResponse{answer->header});
}

// It also succeeds if the caller does not lead.
rpc::Task<Reply> resign(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<ResignRequest>());
  CO_TRY(call.admit(Needs::kLog));
  if (!request.leader) co_return fail(Errc::kInvalid, kLeaderMissing);
  const LeaderKey& leader = *request.leader;
  LocalClient client(call);
  client.report_to(call);
  const CreatedTxn deletion{leader.key, leader.revision, {delete_op(leader.key)}};
  const auto answer = co_await client.txn(deletion);
  if (!answer) co_return client_status(answer.error());
  co_return Reply::with(ConcurrencyResponse{answer->header});
}

rpc::Task<Reply> current_leader(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<NameRequest>());
  CO_TRY(call.admit(Needs::kLog));
  const LocalClient client(call);
  const Status barrier = co_await client.linearizable();
  if (!barrier) co_return client_status(barrier.error());
  const Result<FoundKey> oldest = co_await client.find_leader(std::string(request.name) + '/');
  if (!oldest) co_return client_status(oldest.error());
  if (oldest->kv.empty()) co_return fail(Errc::kInvalid, "election: no leader");
  const auto header = to_message(call.lane.header(oldest->revision, oldest->term));
  co_return Reply::with(ConcurrencyResponse{header, oldest->kv});
}

}  // namespace

void ElectionService::register_methods(Methods& methods) {
  methods.add(kElectionService, "Campaign", Rule::kByLog,
              std::bind_front(&ElectionService::campaign, this));
  methods.add(kElectionService, "Proclaim", Rule::kByLog, proclaim);
  methods.add(kElectionService, "Leader", Rule::kByKeys, current_leader);
  methods.add_stream(kElectionService, "Observe", Rule::kByKeys,
                     std::bind_front(&ElectionService::observe, this));
  methods.add(kElectionService, "Resign", Rule::kByLog, resign);
}

rpc::Task<Reply> ElectionService::campaign(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<CampaignRequest>());
  CO_TRY(call.admit(Needs::kLog));
  Contender contender(call, recorder_, Contender::Kind::kCampaign, request);
  co_return co_await contender.run();
}

void ElectionService::observe(rpc::StreamCall call, const base::SharedBytes& request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused, Needs::kLog);
  if (!admitted) return;
  const auto election = base::from_proto<NameRequest>(request.view());
  if (!election) return call.finish(malformed_request(election.error()));
  auto place = observations_.add(call, std::move(*admitted));
  if (!place) return;
  std::make_shared<LeaderObserver>(context_, callers_, permits_, std::string(election->name) + '/',
                                   std::move(call))
      ->start(std::move(*place));
}

}  // namespace etcd::api
