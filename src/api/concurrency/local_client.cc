#include "api/concurrency/local_client.h"

#include <utility>

#include "api/admission/space_check.h"
#include "api/kv/long_reads.h"
#include "api/kv/write_cost.h"
#include "api/services/lease_ids.h"
#include "apply/check.h"
#include "client/encoding.h"
#include "mvcc/range.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kSessionTtlSeconds = 60;

// It finds the first key of a range in an order of creation.
struct Search {
  std::string begin;
  std::string end;
  mvcc::SortOrder order;
  Revision created_up_to;

  mvcc::RangeOptions options() const {
    return {.key = begin,
            .range_end = end,
            .limit = 1,
            .sort_order = order,
            .sort_target = mvcc::SortTarget::kCreate,
            .max_create_revision = created_up_to};
  }
  Result<FoundKey> run(const mvcc::ReadView& view) const {
    TRY_ASSIGN(const mvcc::RangeResult result, mvcc::range(view, options()));
    return FoundKey{result.kvs.empty() ? std::string() : std::string(result.kvs.front()),
                    view.revision(), view.term()};
  }
};

template <typename Response>
Result<Response> decode_own_response(const Result<base::Rope>& bytes) {
  if (!bytes) return fail(bytes.error());
  Response response;
  if (!client::decode(bytes->flatten(), response)) return fail(Errc::kInvalid, "malformed response");
  return response;
}

}  // namespace

rpc::Task<Result<client::TxnResponse>> LocalClient::txn(CreatedTxn txn, Purpose purpose) const {
  const base::SharedBytes bytes(encode(txn));
  CO_TRY_ASSIGN(const auto request,
                apply::decode_checked_txn(bytes.view(), context_.options.max_txn_ops));
  const Costs costs{apply::quota_cost(request), write_cost(context_.node, request, bytes.size()).cost,
                    KeyWrites::of(request)};
  co_return decode_own_response<client::TxnResponse>(
      co_await propose(node::RequestKind::kTxn, bytes, costs, purpose));
}

rpc::Task<Result<client::ResponseHeader>> LocalClient::erase(std::string_view key) const {
  const apply::DeleteRangeRequest request{.key = key, .range_end = {}};
  CO_TRY(apply::check_delete_range(request));
  const base::SharedBytes bytes(client::encode(*delete_op(key).request_delete_range));
  const Costs costs{.window = write_cost(key.size()), .writes = {.deletes = {&request, 1}}};
  CO_TRY_ASSIGN(const auto response, decode_own_response<client::DeleteRangeResponse>(
                                         co_await propose(node::RequestKind::kDeleteRange, bytes, costs)));
  co_return response.header;
}

// The state machine grants a lease to anybody, so the caller is checked here, as for LeaseGrant.
rpc::Task<Result<LeaseId>> LocalClient::lease_or_new(LeaseId lease) const {
  if (lease != LeaseId(0)) co_return lease;
  CO_TRY(callers_.check_known(caller_));
  const LeaseId id = new_lease_id(context_.node);
  const base::SharedBytes bytes(apply::encode_lease_grant({kSessionTtlSeconds, id}));
  CO_TRY(co_await propose(node::RequestKind::kLeaseGrant, bytes, {.quota = apply::kLeaseQuotaCost}));
  co_return id;
}

rpc::Task<Result<base::Rope>> LocalClient::propose(node::RequestKind kind, base::SharedBytes request,
                                                   Costs costs, Purpose purpose) const {
  const bool is_step = purpose == Purpose::kStep;
  const std::int64_t deadline_ns = is_step ? call_.deadline_ns : 0;
  CO_TRY_ASSIGN(auth::Identity who, callers_.identity(caller_));
  if (!fits_quota(lane_, costs.quota)) co_return co_await refuse_for_quota(lane_, deadline_ns);
  const auto hand_over = [&](node::Proposal&& admitted) {
    is_step ? lane_.write_step({.account = call_.origin.account}, costs.window, std::move(admitted))
            : lane_.propose(std::move(admitted));
  };
  co_return co_await lane_.wait_for<base::Rope>([&](auto resume) {
    node::Proposal proposal{.kind = kind,
                            .request = std::move(request),
                            .deadline_ns = deadline_ns,
                            .done = std::move(resume),
                            .who = std::move(who),
                            .progress = progress_};
    if (is_step) proposal.requester = node::Requester::kWaitingClient;
    if (is_step) proposal.is_canceled = call_.origin.is_canceled;
    auto claim = context_.quotas.claim(lane_, costs.writes);
    claim ? context_.quotas.admit(std::move(claim), std::move(proposal), hand_over)
          : hand_over(std::move(proposal));
  });
}

rpc::Wait<> LocalClient::linearizable() const {
  if (context_.node.view_is_linearizable()) return lane_.wait_for([](auto resume) { resume(); });
  return lane_.read_barrier(node::Requester::kWaitingClient);
}

Status LocalClient::check_read(std::string_view prefix) const {
  return callers_.check_read(caller_, prefix, client::end_of_prefix(prefix));
}

rpc::Wait<FoundKey> LocalClient::find_oldest(const std::string& prefix) const {
  return find(prefix, mvcc::SortOrder::kAscend, Revision(0));
}

rpc::Wait<FoundKey> LocalClient::find_newest(const std::string& prefix, Revision limit) const {
  return find(prefix, mvcc::SortOrder::kDescend, limit);
}

// The job takes a view of its own. A view in a job that never runs would outlive its store.
rpc::Wait<FoundKey> LocalClient::find(const std::string& prefix, mvcc::SortOrder order,
                                      Revision limit) const {
  const Search search{prefix, client::end_of_prefix(prefix), order, limit};
  const auto submit = [&](auto job) {
    if (!is_long(context_, *context_.node.view(), search.options())) return job();
    context_.lanes.read_turns().run(call_.origin.account, std::move(job));
  };
  return rpc::run_elsewhere<FoundKey>(
      lane_.loop(), submit, [search, &node = context_.node] { return search.run(*node.view()); });
}

// The first check saves a search for a stranger. The second is at least as new as the view.
rpc::Task<Result<FoundKey>> LocalClient::find_leader(const std::string& prefix) const {
  CO_TRY(check_read(prefix));
  Result<FoundKey> found = co_await find_oldest(prefix);
  CO_TRY(check_read(prefix));
  co_return found;
}

rpc::GrpcStatus client_status(const Error& error) {
  rpc::GrpcStatus status = to_status(error);
  const bool keeps_code = is_quota_error(error) || error.code == Errc::kDeadlineExceeded ||
                          error.code == Errc::kCanceled;
  if (!keeps_code) status.code = rpc::GrpcCode::kUnknown;
  return status;
}

}  // namespace etcd::api
