#include "api/concurrency/local_client.h"

#include <utility>

#include "api/errors.h"
#include "api/lease_ids.h"
#include "api/long_reads.h"
#include "api/quota/prefix_quotas.h"
#include "api/quota_gate.h"
#include "api/wire_fields.h"
#include "api/write_cost.h"
#include "apply/check.h"
#include "apply/request.h"
#include "base/wire.h"
#include "mvcc/range.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kSessionTtlSeconds = 60;

// For the first key of a range in an order of creation.
struct Search {
  std::string begin;
  std::string end;
  mvcc::SortOrder order;
  Revision created_up_to = {};  // 0: no bound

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

// What runs elsewhere takes a view of its own: one held by a job that never runs would outlive its store.
void look_for(Context& context, std::shared_ptr<rpc::Account> account, Search search,
              FoundCallback done) {
  {
    const mvcc::ReadViewRef view = context.node.view();
    if (!is_long(context, *view, search.options())) return done(search.run(*view));
  }
  rpc::Loop& loop = context.lanes.here().loop();
  context.lanes.read_turns().run(std::move(account), [&node = context.node, &loop,
                                                      search = std::move(search),
                                                      done = std::move(done)]() mutable {
    const mvcc::ReadViewRef view = node.view();
    loop.post([done = std::move(done), found = search.run(*view)]() mutable { done(std::move(found)); });
  });
}

std::string header_of(std::string_view response) {
  std::string header;
  base::WireReader reader(response);
  while (const auto field = reader.next()) {
    if (is_field(*field, 1, base::WireType::kBytes)) header = field->bytes;
  }
  return header;
}

}  // namespace

void LocalClient::txn(const CreatedTxn& txn, std::int64_t deadline_ns, TxnCallback done) const {
  propose_txn(txn, deadline_ns, Queueing::kInOrder, std::move(done));
}

void LocalClient::undo(const CreatedTxn& txn, TxnCallback done) const {
  propose_txn(txn, 0, Queueing::kNone, std::move(done));
}

void LocalClient::propose_txn(const CreatedTxn& txn, std::int64_t deadline_ns, Queueing queueing,
                              TxnCallback done) const {
  const base::SharedBytes request(encode(txn));
  const auto decoded = apply::decode_checked_txn(request.view(), context_.options.max_txn_ops);
  if (!decoded) return done(fail(decoded.error()));
  auto answered = [done = std::move(done)](const Result<base::Rope>& response) mutable {
    done(response ? decode_txn_answer(base::SharedBytes(response->flatten())) : Result<TxnAnswer>(fail(response.error())));
  };
  Costs costs{.quota = apply::quota_cost(*decoded), .writes = KeyWrites::of(*decoded)};
  if (queueing == Queueing::kInOrder)
    costs.window = write_cost(context_.node, *decoded, request.size()).cost;
  propose({.kind = node::RequestKind::kTxn,
           .request = request,
           .deadline_ns = deadline_ns,
           .done = std::move(answered)},
          costs);
}

void LocalClient::erase(std::string_view key, std::int64_t deadline_ns, base::UniqueFunction<void(Result<std::string>)> done) const {
  std::string request;
  base::WireWriter(request).bytes_if(1, key);
  const apply::DeleteRangeRequest decoded{.key = key, .range_end = {}};
  if (const Status checked = apply::check_delete_range(decoded); !checked)
    return done(fail(checked.error()));
  auto answered = [done = std::move(done)](const Result<base::Rope>& response) mutable {
    done(response ? Result<std::string>(header_of(response->flatten())) : Result<std::string>(fail(response.error())));
  };
  propose({.kind = node::RequestKind::kDeleteRange,
           .request = base::SharedBytes(std::move(request)),
           .deadline_ns = deadline_ns,
           .done = std::move(answered)},
          {.window = write_cost(key.size()), .writes = {.deletes = {&decoded, 1}}});
}

// The state machine makes leases for anybody: who asks is checked before, as LeaseGrant's rule has it.
void LocalClient::lease_or_new(LeaseId lease, std::int64_t deadline_ns, base::UniqueFunction<void(Result<LeaseId>)> done) const {
  if (lease != LeaseId(0)) return done(lease);
  if (const Status known = callers_.check_known(caller_); !known) return done(fail(known.error()));
  const LeaseId id = new_lease_id(context_.node);
  auto answered = [id, done = std::move(done)](const Result<base::Rope>& response) mutable {
    done(response ? Result<LeaseId>(id) : Result<LeaseId>(fail(response.error())));
  };
  propose({.kind = node::RequestKind::kLeaseGrant,
           .request = base::SharedBytes(
               apply::encode_lease_grant({.ttl_s = kSessionTtlSeconds, .id = id})),
           .deadline_ns = deadline_ns,
           .done = std::move(answered)},
          {.quota = apply::kLeaseQuotaCost, .window = 0});
}

Status LocalClient::check_read(std::string_view prefix) const { return callers_.check_read(caller_, prefix, prefix_end(prefix)); }

// They are asked before, so that nothing is looked through for strangers, and again of the users as of what was looked at.
void LocalClient::find_oldest(const std::string& prefix, FoundCallback done) const {
  if (const Status may = check_read(prefix); !may) return done(fail(may.error()));
  api::find_oldest(
      context_, account_, prefix,
      [client = *this, prefix, done = std::move(done)](Result<FoundKey> found) mutable {
        if (const Status may = client.check_read(prefix); !may) found = fail(may.error());
        done(std::move(found));
      });
}

void LocalClient::when_linearizable(Lane::AfterBarrier done) const {
  if (context_.node.view_is_linearizable()) return done({});
  context_.lanes.here().read_barrier(node::Requester::kWaitingClient, std::move(done));
}

void LocalClient::propose(node::Proposal proposal, const Costs& costs) const {
  auto who = callers_.identity(caller_);
  if (!who) return proposal.done(fail(who.error()));
  proposal.who = std::move(*who);
  proposal.progress = progress_;
  Lane& lane = context_.lanes.here();
  proposal.done = [&loop = lane.loop(), done = std::move(proposal.done)](Result<base::Rope> response) mutable {
    loop.post([done = std::move(done), response = std::move(response)]() mutable { done(std::move(response)); });
  };
  if (!fits_quota(lane, costs.quota))
    return refuse_for_quota(lane, proposal.deadline_ns, std::move(proposal.done));
  if (costs.window) {
    // An earlier step may have had an effect, so the call must not move to another member.
    proposal.requester = node::Requester::kWaitingClient;
    proposal.is_canceled = is_canceled_;
  }
  auto hand_over = [&lane, account = account_, window = costs.window](node::Proposal&& admitted) {
    window ? lane.write_step({.account = account}, *window, std::move(admitted))
           : lane.propose(std::move(admitted));
  };
  auto claim = context_.quotas.claim(lane, costs.writes);
  claim ? context_.quotas.admit(std::move(claim), std::move(proposal), std::move(hand_over))
        : hand_over(std::move(proposal));
}

void find_oldest(Context& context, std::shared_ptr<rpc::Account> account, const std::string& prefix,
                 FoundCallback done) {
  look_for(context, std::move(account),
           {.begin = prefix, .end = prefix_end(prefix), .order = mvcc::SortOrder::kAscend},
           std::move(done));
}

void find_newest(Context& context, std::shared_ptr<rpc::Account> account, const std::string& prefix,
                 Revision limit, FoundCallback done) {
  look_for(context, std::move(account),
           {.begin = prefix,
            .end = prefix_end(prefix),
            .order = mvcc::SortOrder::kDescend,
            .created_up_to = limit},
           std::move(done));
}

rpc::GrpcStatus client_status(const Error& error) {
  rpc::GrpcStatus status = to_status(error);
  if (is_quota_error(error)) return status;
  if (error.code != Errc::kDeadlineExceeded && error.code != Errc::kCanceled) status.code = rpc::GrpcCode::kUnknown;
  return status;
}

std::string header_at(Context& context, Revision revision, Term term) {
  return apply::encode_header(context.lanes.here().header(revision, term));
}

}  // namespace etcd::api
