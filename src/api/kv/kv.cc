#include "api/kv/kv.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/admission/enum_checks.h"
#include "api/admission/space_check.h"
#include "api/kv/large_range.h"
#include "api/kv/write_cost.h"
#include "apply/check.h"
#include "apply/fields.h"
#include "apply/read_only.h"
#include "apply/response.h"
#include "cluster/older_members.h"
#include "mvcc/range.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

constexpr const char* kKvService = "etcdserverpb.KV";

Status check_not_canceled(const Call& call) {
  return call.is_cancelled() ? fail(Errc::kCanceled) : Status();
}

// One barrier releases the reads of all clients, so each read continues in its client's turn.
rpc::Wait<> read_barrier_in_turn(Call& call) {
  call.lane.note_active(call.info());
  call.progress().raft_ns = call.lane.loop().now_ns();
  return call.lane.wait_for([&](rpc::Resume<void> resume) {
    auto released = [&call, resume = std::move(resume)](const Status& barrier) mutable {
      if (!barrier) return resume(barrier);
      call.info().origin.turns->run(
          [&call, resume = std::move(resume)]() mutable { resume(check_not_canceled(call)); });
    };
    call.lane.after_read_barrier(requester_of(call.info()), std::move(released));
  });
}

// Waits until the records are in memory. A call does that only once, since they may leave again.
rpc::Wait<> load_pages(Call& call, mvcc::RecordLoader records) {
  call.progress().queued_ns = call.context.clock.monotonic_ns();
  return call.lane.wait_for([&](rpc::Resume<void> resume) {
    call.lane.cold_reads.wait(
        call.info().origin, std::move(records),
        [&call, resume = std::move(resume)]() mutable { resume(check_not_canceled(call)); });
  });
}

// Returns none if the caller may not read one of them: the log will refuse such a write.
ReadRanges permitted_ranges(const Call& call, const auto& request, Reads reads) {
  ReadRanges ranges = read_ranges(request, reads);
  const auto is_denied = [&](const mvcc::RangeOptions& range) {
    return !call.callers.check_read(call.info(), range.key, range.range_end);
  };
  if (std::ranges::any_of(ranges, is_denied)) ranges.clear();
  return ranges;
}

// Returns the records that the request reads, if some are not in memory. A write waits for them
// before it is proposed, since the apply thread would make all clients wait with it.
std::optional<mvcc::RecordLoader> cold_records(const Call& call, const auto& request) {
  if (!call.lane.cold_reads.are_likely()) return std::nullopt;
  const mvcc::ReadViewRef view = call.context.node.view();
  const ReadRanges ranges = permitted_ranges(call, request, Reads::kAll);
  if (keys_read(*view, ranges) > LongReads::kKeysOnLoop) return std::nullopt;
  mvcc::RecordLoader records;
  for (mvcc::RangeOptions range : ranges) {
    range.checks_records = false;
    range.loader = &records;
    (void)mvcc::range(*view, range);
  }
  return records.missing() > 0 ? std::optional(std::move(records)) : std::nullopt;
}

// See cluster::has_lax_permissions(): such a member must not get the chance to apply it.
Status check_for_older_members(const Call& call, const apply::TxnRequest& request) {
  if (!call.callers.is_auth_enabled()) return {};
  const auto version = cluster::parse_version(call.context.node.cluster()->cluster_version);
  return cluster::runs_below(version, 7) ? check_permissions(call, request) : Status();
}

struct KeyUses {
  std::string_view key;
  WriteCost cost;
  KeyWrites writes;
};

KeyUses uses_of(const Call& call, const apply::PutRequest& request) {
  return {request.key, {write_cost(call.request().size())}, {.puts = {&request, 1}}};
}

KeyUses uses_of(const Call& call, const apply::DeleteRangeRequest& request) {
  const WriteCost cost = write_cost(call.context.node, request, call.request().size());
  return {request.key, cost, {.deletes = {&request, 1}}};
}

KeyUses uses_of(const Call& call, const apply::TxnRequest& request) {
  const WriteCost cost = write_cost(call.context.node, request, call.request().size());
  return {first_key_of(request), cost, KeyWrites::of(request)};
}

}  // namespace

// It does not point into the decoded request.
struct Kv::KeyWrite {
  Call::Write proposal;
  std::unique_ptr<WriteAnswers::Claim> answer;  // It must live until the write is answered.

  bool has_large_answer() const { return answer != nullptr && answer->is_large(); }
};

Kv::KeyWrite Kv::prepare(Call& call, node::RequestKind kind, const auto& request) {
  const KeyUses uses = uses_of(call, request);
  call.lane.note_keys(call.info(), {uses.key, uses.cost.keys, call.request().size()});
  return {{.kind = kind,
           .request = call.request(),
           .cost = uses.cost.cost,
           .quotas = context_.quotas.claim(call.lane, uses.writes)},
          write_answers_.claim(permitted_ranges(call, request, Reads::kReturned),
                               call.info().origin.account->budget())};
}

// A Txn that only reads does not enter the log, and is checked by its keys.
void Kv::register_methods(Methods& methods) {
  methods.add(kKvService, "Range", Rule::kByKeys, std::bind_front(&Kv::range, this),
              rpc::AnswerSize::kAny);
  methods.add(kKvService, "Put", Rule::kByLog, std::bind_front(&Kv::put, this));
  methods.add(kKvService, "DeleteRange", Rule::kByLog, std::bind_front(&Kv::delete_range, this));
  methods.add(kKvService, "Txn", Rule::kByLog, std::bind_front(&Kv::txn, this));
  methods.add(kKvService, "Compact", Rule::kAdmin, std::bind_front(&Kv::compact, this));
}

rpc::Task<Reply> Kv::range(Call& call) {
  CO_TRY_ASSIGN(const auto& request, call.decode(apply::decode_range));
  CO_TRY(call.admit(request.serializable ? ForLearner::kAllowed : ForLearner::kRefused));
  CO_TRY(apply::check_range(request));
  call.type = RequestType::kRange;
  if (!may_read_now(request.serializable)) CO_TRY(co_await read_barrier_in_turn(call));
  mvcc::RecordLoader records(context_.clock);
  std::optional<Reply> reply = range_on_loop(call, request, records);
  if (records.missing() > 0) {
    CO_TRY(co_await load_pages(call, std::exchange(records, mvcc::RecordLoader(context_.clock))));
    reply = range_on_loop(call, request, records);
  }
  if (reply) co_return std::move(*reply);
  co_return co_await long_reads_.range(call, request);
}

rpc::Task<Reply> Kv::put(Call& call) {
  CO_TRY_ASSIGN(const auto& request, call.decode(apply::decode_put));
  CO_TRY(call.admit());
  if (!fits_quota(call.lane, apply::quota_cost(request)))
    co_return co_await refuse_for_quota(call.lane, call.info().deadline_ns);
  CO_TRY(apply::check_put(request));
  call.type = RequestType::kPut;
  if (auto records = cold_records(call, request))
    CO_TRY(co_await load_pages(call, std::move(*records)));
  KeyWrite write = prepare(call, node::RequestKind::kPut, request);
  if (write.has_large_answer()) CO_TRY(co_await reserve_answer(call, *write.answer));
  co_return co_await call.propose(std::move(write.proposal));
}

rpc::Task<Reply> Kv::delete_range(Call& call) {
  CO_TRY_ASSIGN(const auto& request, call.decode(apply::decode_delete_range));
  CO_TRY(call.admit());
  CO_TRY(apply::check_delete_range(request));
  call.type = RequestType::kDeleteRange;
  if (auto records = cold_records(call, request))
    CO_TRY(co_await load_pages(call, std::move(*records)));
  KeyWrite write = prepare(call, node::RequestKind::kDeleteRange, request);
  if (write.has_large_answer()) CO_TRY(co_await reserve_answer(call, *write.answer));
  co_return co_await call.propose(std::move(write.proposal));
}

// The survey comes first, because a decoded Txn can take many times the memory of its bytes.
rpc::Task<Reply> Kv::txn(Call& call) {
  const auto survey_txn = std::bind_back(apply::survey_txn, context_.options.max_txn_ops);
  CO_TRY_ASSIGN(const auto& survey, call.decode(survey_txn));
  CO_TRY(call.admit());
  if (!fits_quota(call.lane, survey.quota_cost))
    co_return co_await refuse_for_quota(call.lane, call.info().deadline_ns);
  CO_TRY(survey.shape);
  apply::TxnRequest request = *apply::decode_txn(call.request().view());
  CO_TRY(apply::check_overlaps(request));
  if (auto refusal = refuse_unknown_values(request)) co_return std::move(*refusal);
  if (request.is_read_only()) co_return co_await read_txn(call, request);
  call.type = RequestType::kTxn;
  if (!check_for_older_members(call, request)) {
    CO_TRY(co_await read_barrier_in_turn(call));  // The permission may just have been granted.
    CO_TRY(check_for_older_members(call, request));
  }
  if (auto records = cold_records(call, request))
    CO_TRY(co_await load_pages(call, std::move(*records)));
  KeyWrite write = prepare(call, node::RequestKind::kTxn, request);
  request = {};  // The memory budget counts only the bytes of a waiting write.
  if (write.has_large_answer()) CO_TRY(co_await reserve_answer(call, *write.answer));
  co_return co_await call.propose(std::move(write.proposal));
}

rpc::Task<Reply> Kv::read_txn(Call& call, const apply::TxnRequest& request) {
  call.type = RequestType::kReadonlyTxn;
  if (!may_read_now(request.is_serializable())) CO_TRY(co_await read_barrier_in_turn(call));
  if (auto records = cold_records(call, request))
    CO_TRY(co_await load_pages(call, std::move(*records)));
  if (std::optional<Reply> reply = txn_on_loop(call, request)) co_return std::move(*reply);
  co_return co_await long_reads_.txn(call, request);
}

// As in etcd, a physical compaction that comes too late also waits until the revisions are removed.
rpc::Task<Reply> Kv::compact(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<apply::CompactionRequest>());
  CO_TRY(call.admit());
  call.type = RequestType::kCompaction;
  Result<base::Rope> response = co_await call.propose({.kind = node::RequestKind::kCompaction,
                                                       .request = call.request(),
                                                       .purpose = WritePurpose::kMaintenance});
  if (!request.physical || (!response && response.error().code != Errc::kCompacted))
    co_return response;
  const Status removed = co_await call.lane.wait_for(
      [&](auto resume) { context_.node.wait_compaction(std::move(resume)); });
  call.progress().work_end_ns = context_.clock.monotonic_ns();
  CO_TRY(removed);
  co_return response;
}

// On the leader of a cluster of one, the newest view is always linearizable.
bool Kv::may_read_now(bool serializable) const {
  return serializable || context_.node.view_is_linearizable();
}

// Returns nothing if the read would hold up the loop. `records` gets those that are not in memory.
// The permissions are checked after the view is taken, so they are at least as new as the keys.
std::optional<Reply> Kv::range_on_loop(Call& call, const apply::RangeRequest& request,
                                       mvcc::RecordLoader& records) const {
  mvcc::ReadViewRef view = context_.node.view();
  TRY(check_permissions(call, request));
  mvcc::RangeOptions options = apply::range_options(request);
  options.max_bytes = long_reads_.max_bytes_on_loop();
  if (is_long(context_, *view, options)) return std::nullopt;
  const std::int64_t begun_ns = context_.clock.monotonic_ns();
  call.progress().work_ns = begun_ns;
  if (context_.options.read_elsewhere) options.loader = &records;
  auto result = mvcc::range(*view, options);
  const std::size_t bytes = result ? LargeRange::bytes_of(*result) : 0;
  const bool is_too_large = !result && result.error().code == Errc::kRequestTooLarge;
  if (records.missing() > 0 || is_too_large || long_reads_.takes(call.info(), bytes))
    return std::nullopt;
  context_.metrics.observe_range(result.has_value(), context_.clock.monotonic_ns() - begun_ns);
  if (!result) return fail(result.error());
  if (result->count == 0 && !request.serializable && context_.progress_on_read.has_listeners())
    context_.progress_on_read.revision_read(request.key);
  return range_response(call, options, std::move(view), std::move(*result), bytes);
}

// Returns nothing if the Txn would hold up the loop, or if there is no memory for its response.
std::optional<Reply> Kv::txn_on_loop(Call& call, const apply::TxnRequest& request) const {
  mvcc::ReadViewRef view = context_.node.view();
  TRY(check_permissions(call, request));
  if (long_reads_.takes(*view, request)) return std::nullopt;
  call.progress().work_ns = context_.clock.monotonic_ns();
  apply::OperationCounts counts;
  auto result = apply::run_read_txn(*view, request, counts);
  if (result && long_reads_.lacks_memory(call.info(), bytes_of(*result))) return std::nullopt;
  context_.metrics.count(counts);
  if (!result) return fail(result.error());
  base::Rope response = txn_response(call, std::move(view), std::move(*result));
  call.lane.note_keys(call.info(), {.key = first_key_of(request), .bytes = response.size()});
  return response;
}

// A write's answer cannot be dropped and made again, so the write waits until there is memory.
rpc::Task<Status> Kv::reserve_answer(Call& call, WriteAnswers::Claim& answer) const {
  const std::shared_ptr<rpc::Account>& account = call.info().origin.account;
  const std::int64_t end_ns = context_.clock.monotonic_ns() + context_.options.request_timeout_ns;
  if (call.lane.answer_memory.must_wait(*account)) CO_TRY(co_await wait_for_memory(call));
  CO_TRY(check_not_canceled(call));
  if (context_.clock.monotonic_ns() >= end_ns) co_return fail(Errc::kTimeout);
  answer.charge(account);
  co_return Status();
}

}  // namespace etcd::api
