#include "api/concurrency/election_service.h"

#include <memory>
#include <utility>

#include "api/concurrency/leader_observer.h"
#include "api/errors.h"

namespace etcd::api {

namespace {

constexpr const char* kElectionService = "v3electionpb.Election";
constexpr const char* kNotLeader = "election: not leader";
constexpr const char* kNoLeader = "election: no leader";
constexpr const char* kLeaderMissing = "\"leader\" field must be provided";

rpc::GrpcStatus unknown_code(const char* text) {
  return {rpc::GrpcCode::kUnknown, text};
}

}  // namespace

void ElectionService::register_methods(Methods& methods) {
  methods.add(kElectionService, "Campaign", Rule::kByLog,
              [this](rpc::UnaryCall call) { campaign(std::move(call)); });
  methods.add(kElectionService, "Proclaim", Rule::kByLog,
              [this](rpc::UnaryCall call) { proclaim(std::move(call)); });
  methods.add(kElectionService, "Leader", Rule::kByKeys,
              [this](rpc::UnaryCall call) { leader(std::move(call)); });
  methods.add(kElectionService, "Observe", Rule::kByKeys,
              [this](rpc::StreamCall call, base::SharedBytes request) {
                observe(std::move(call), std::move(request));
              });
  methods.add(kElectionService, "Resign", Rule::kByLog,
              [this](rpc::UnaryCall call) { resign(std::move(call)); });
}

bool ElectionService::admit(rpc::UnaryCall& call) {
  const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused, Needs::kLog);
  if (!admitted) replies_.refuse(std::move(call), admitted.error());
  return admitted.has_value();
}

void ElectionService::campaign(rpc::UnaryCall call) {
  const auto request = decode_campaign(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  Contender::Request contender{.kind = Contender::Kind::kCampaign,
                               .name = std::string(request->name),
                               .lease = request->lease,
                               .value = std::string(request->value)};
  const Contender::Parts parts{client_for(call.info()), context_, replies_, stops_};
  Contender::start(parts, std::move(contender), std::move(call));
}

// A leader without a lease gets one of its own, as in etcd.
void ElectionService::proclaim(rpc::UnaryCall call) {
  const base::SharedBytes bytes = call.request();
  const auto request = decode_proclaim(bytes.view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  if (!request->leader) return replies_.refuse(std::move(call), unknown_code(kLeaderMissing));
  const std::int64_t deadline_ns = call.info().deadline_ns;
  const LocalClient client = client_for(call.info());
  auto put = [this, bytes, leader = *request->leader, value = request->value, call = std::move(call)](Result<LeaseId> lease) mutable {
    if (!lease) return replies_.refuse(std::move(call), client_status(lease.error()));
    const CreatedTxn txn{.key = leader.key, .created = leader.revision, .success = {put_op(leader.key, value, *lease)}, .failure = {}};
    change_leader(std::move(call), txn, kNotLeader);
  };
  client.lease_or_new(request->leader->lease, deadline_ns, std::move(put));
}

// Who does not lead has resigned.
void ElectionService::resign(rpc::UnaryCall call) {
  const base::SharedBytes bytes = call.request();
  const auto request = decode_resign(bytes.view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  if (!*request) return replies_.refuse(std::move(call), unknown_code(kLeaderMissing));
  const LeaderKey& leader = **request;
  change_leader(std::move(call), {.key = leader.key, .created = leader.revision, .success = {delete_op(leader.key)}, .failure = {}}, nullptr);
}

void ElectionService::change_leader(rpc::UnaryCall call, const CreatedTxn& txn, const char* error_if_not) {
  const std::int64_t deadline_ns = call.info().deadline_ns;
  LocalClient client = client_for(call.info());
  client.report_to(call);
  client.txn(txn, deadline_ns, [this, error_if_not, call = std::move(call)](const Result<TxnAnswer>& answer) mutable {
    if (!answer) return replies_.refuse(std::move(call), client_status(answer.error()));
    if (!answer->succeeded && error_if_not != nullptr)
      return replies_.refuse(std::move(call), unknown_code(error_if_not));
    replies_.answer(std::move(call), RequestType::kOther, encode_only_header(answer->header));
  });
}

void ElectionService::leader(rpc::UnaryCall call) {
  const auto name = decode_leader(call.request().view());
  if (!name) return replies_.refuse(std::move(call), malformed_request(name.error()));
  if (!admit(call)) return;
  const LocalClient client = client_for(call.info());
  std::string prefix = std::string(*name) + '/';
  client.when_linearizable([this, prefix = std::move(prefix), call = std::move(call)](const Status& barrier) mutable {
    if (!barrier) return replies_.refuse(std::move(call), client_status(barrier.error()));
    answer_leader(std::move(call), prefix);
  });
}

void ElectionService::answer_leader(rpc::UnaryCall call, const std::string& prefix) {
  const LocalClient client = client_for(call.info());
  client.find_oldest(prefix, [this, call = std::move(call)](const Result<FoundKey>& oldest) mutable {
    if (!oldest) return replies_.refuse(std::move(call), client_status(oldest.error()));
    if (oldest->kv.empty()) return replies_.refuse(std::move(call), unknown_code(kNoLeader));
    replies_.answer(std::move(call), RequestType::kOther,
                    encode_leader(header_at(context_, oldest->revision, oldest->term), oldest->kv));
  });
}

void ElectionService::observe(rpc::StreamCall call, base::SharedBytes request) {
  auto admitted = gate_.admit_stream(call, ForLearner::kRefused, Needs::kLog);
  if (!admitted) return;
  const auto name = decode_leader(request.view());
  if (!name) return call.finish(malformed_request(name.error()));
  auto place = observations_.add(call, std::move(*admitted));
  if (!place) return;
  LocalClient client = client_for(call.info());
  std::make_shared<LeaderObserver>(std::move(client), context_, permits_, std::string(*name) + '/',
                                   std::move(call))
      ->start(std::move(*place));
}

}  // namespace etcd::api
