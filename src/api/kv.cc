#include "api/kv.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "api/enum_checks.h"
#include "api/errors.h"
#include "api/large_range.h"
#include "apply/accesses.h"
#include "apply/check.h"
#include "apply/read_only.h"
#include "apply/request.h"
#include "apply/response.h"
#include "cluster/older_members.h"
#include "mvcc/range.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

constexpr const char* kKvService = "etcdserverpb.KV";

}  // namespace

void Kv::register_methods(Methods& methods) {
  methods.add(
      kKvService, "Range", Rule::kByKeys, [this](rpc::UnaryCall call) { range(std::move(call)); },
      rpc::AnswerSize::kAny);
  methods.add(kKvService, "Put", Rule::kByLog,
              [this](rpc::UnaryCall call) { put(std::move(call)); });
  methods.add(kKvService, "DeleteRange", Rule::kByLog,
              [this](rpc::UnaryCall call) { delete_range(std::move(call)); });
  // One that only reads is not for the log: it is checked by its keys.
  methods.add(kKvService, "Txn", Rule::kByLog,
              [this](rpc::UnaryCall call) { txn(std::move(call)); });
  methods.add(kKvService, "Compact", Rule::kAdmin,
              [this](rpc::UnaryCall call) { compact(std::move(call)); });
}

void Kv::range(rpc::UnaryCall call) {
  const auto request = apply::decode_range(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  const ForLearner for_learner = request->serializable ? ForLearner::kAllowed : ForLearner::kRefused;
  if (const Status admitted = gate_.admit_unary(call.info(), for_learner); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (const Status checked = apply::check_range(*request); !checked) return replies_.refuse(std::move(call), checked.error());
  if (may_read_now(request->serializable)) return range_now(std::move(call), *request);
  after_barrier(std::move(call), RequestType::kRange, [](Kv& kv, rpc::UnaryCall waited) {
    const auto again = apply::decode_range(waited.request().view());
    kv.range_now(std::move(waited), *again);
  });
}

// On the leader of a cluster of one the newest view is always good enough: then this thread reads it at once.
bool Kv::may_read_now(bool serializable) { return serializable || context_.node.view_is_linearizable(); }

void Kv::after_barrier(rpc::UnaryCall call, RequestType type, Read read) {
  Lane& lane = context_.lanes.here();
  lane.note_active(call.info());
  call.progress().raft_ns = lane.loop().now_ns();
  const rpc::CallInfo& info = call.info();
  lane.read_barrier(info, [this, call = std::move(call), type,
                           read](const Status& barrier) mutable {
    if (!barrier) return replies_.answer(std::move(call), type, fail(barrier.error()));
    // One barrier releases the reads of all clients.
    rpc::TurnQueue& turns = *call.info().origin.turns;
    turns.run([this, call = std::move(call), type, read]() mutable {
      if (call.is_cancelled()) return replies_.answer(std::move(call), type, fail(Errc::kCanceled));
      read(*this, std::move(call));
    });
  });
}

void Kv::after_loading(rpc::UnaryCall call, RequestType type, mvcc::RecordLoader records,
                       Read read) {
  const rpc::Origin origin = call.info().origin;
  call.progress().queued_ns = context_.clock.monotonic_ns();
  context_.lanes.here().cold_reads.wait(
      origin, std::move(records), [this, call = std::move(call), type, read]() mutable {
        if (!call.is_cancelled()) return read(*this, std::move(call));
        replies_.answer(std::move(call), type, fail(Errc::kCanceled));
      });
}

template <typename Request>
ReadRanges Kv::permitted_ranges(const rpc::UnaryCall& call, const Request& request, Reads reads) {
  ReadRanges ranges = read_ranges(request, reads);
  const auto is_denied = [&](const mvcc::RangeOptions& range) {
    return !callers_.check_read(call.info(), range.key, range.range_end);
  };
  if (std::ranges::any_of(ranges, is_denied)) ranges.clear();
  return ranges;
}

template <typename Request>
std::unique_ptr<WriteAnswers::Claim> Kv::claim_answer(const rpc::UnaryCall& call,
                                                      const Request& request) {
  return write_answers_.claim(permitted_ranges(call, request, Reads::kReturned),
                              call.info().origin.account->budget());
}

// A write waits here, since the apply thread would make all clients wait with it.
template <typename Request>
bool Kv::waits_for_disk(rpc::UnaryCall& call, RequestType type, const Request& request, Read read) {
  if (!context_.lanes.here().cold_reads.are_likely()) return false;
  const mvcc::ReadViewRef view = context_.node.view();
  const ReadRanges ranges = permitted_ranges(call, request, Reads::kAll);
  if (keys_read(*view, ranges) > LongReads::kKeysOnLoop) return false;
  mvcc::RecordLoader records;
  for (mvcc::RangeOptions range : ranges) {
    range.checks_records = false;
    range.loader = &records;
    (void)mvcc::range(*view, range);
  }
  if (records.missing() == 0) return false;
  after_loading(std::move(call), type, std::move(records), read);
  return true;
}

void Kv::range_now(rpc::UnaryCall call, const apply::RangeRequest& request, Attempt attempt) {
  mvcc::ReadViewRef view = context_.node.view();
  if (const Status may = callers_.check_read(call.info(), request.key, request.range_end); !may) {
    return replies_.answer(std::move(call), RequestType::kRange, fail(may.error()));
  }
  mvcc::RangeOptions options = apply::range_options(request);
  options.max_bytes = long_reads_.max_bytes_on_loop();
  if (is_long(context_, *view, options)) return long_reads_.run(std::move(call), request);
  const std::int64_t begun_ns = context_.clock.monotonic_ns();
  call.progress().work_ns = begun_ns;
  mvcc::RecordLoader records(context_.clock);
  if (context_.options.read_elsewhere) options.loader = &records;
  auto result = mvcc::range(*view, options);
  if (records.missing() > 0) {
    if (attempt == Attempt::kAfterLoading) return long_reads_.run(std::move(call), request);
    const auto again = [](Kv& kv, rpc::UnaryCall waited) {
      const auto decoded = apply::decode_range(waited.request().view());
      kv.range_now(std::move(waited), *decoded, Attempt::kAfterLoading);
    };
    return after_loading(std::move(call), RequestType::kRange, std::move(records), again);
  }
  const std::size_t bytes = result ? LargeRange::bytes_of(*result) : 0;
  const bool is_too_large = !result && result.error().code == Errc::kRequestTooLarge;
  if (is_too_large || long_reads_.takes(call.info(), bytes))
    return long_reads_.run(std::move(call), request);
  context_.metrics.observe_range(result.has_value(), context_.clock.monotonic_ns() - begun_ns);
  if (!result) return replies_.answer(std::move(call), RequestType::kRange, fail(result.error()));
  if (result->count == 0 && !request.serializable && context_.progress_on_read.has_listeners()) {
    context_.progress_on_read.revision_read(request.key);
  }
  Lane& lane = context_.lanes.here();
  const apply::ResponseHeader header = lane.header(*view);
  const std::int64_t count = result->count;
  lane.note_keys(call.info(), {request.key, keys_read(options, count), bytes});
  base::Rope response;
  if (bytes >= LargeRange::kLargeBytes) {
    response = base::Rope(std::make_unique<LargeRange>(header, std::move(view), std::move(*result),
                                                       bytes, lane.loop(), call.info().origin));
  } else {
    response = apply::encode_range_response(header, *result);
  }
  replies_.answer(std::move(call), RequestType::kRange, std::move(response), count);
}

void Kv::put(rpc::UnaryCall call) {
  const auto request = apply::decode_put(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (!quota_.admit(call, apply::quota_cost(*request))) return;
  if (const Status checked = apply::check_put(*request); !checked) return replies_.refuse(std::move(call), checked.error());
  const auto again = [](Kv& kv, rpc::UnaryCall waited) {
    const auto decoded = apply::decode_put(waited.request().view());
    kv.propose_put(std::move(waited), *decoded);
  };
  if (!waits_for_disk(call, RequestType::kPut, *request, again))
    propose_put(std::move(call), *request);
}

void Kv::propose_put(rpc::UnaryCall call, const apply::PutRequest& request) {
  Write write{request.key,
              {write_cost(call.request().size())},
              claim_answer(call, request),
              claim_quotas({.puts = {&request, 1}})};
  propose_write(std::move(call), RequestType::kPut, node::RequestKind::kPut, std::move(write));
}

void Kv::delete_range(rpc::UnaryCall call) {
  const auto request = apply::decode_delete_range(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (const Status checked = apply::check_delete_range(*request); !checked) return replies_.refuse(std::move(call), checked.error());
  const auto again = [](Kv& kv, rpc::UnaryCall waited) {
    const auto decoded = apply::decode_delete_range(waited.request().view());
    kv.propose_delete(std::move(waited), *decoded);
  };
  if (!waits_for_disk(call, RequestType::kDeleteRange, *request, again))
    propose_delete(std::move(call), *request);
}

void Kv::propose_delete(rpc::UnaryCall call, const apply::DeleteRangeRequest& request) {
  Write write{request.key, write_cost(context_.node, request, call.request().size()),
              claim_answer(call, request), claim_quotas({.deletes = {&request, 1}})};
  propose_write(std::move(call), RequestType::kDeleteRange, node::RequestKind::kDeleteRange,
                std::move(write));
}

void Kv::txn(rpc::UnaryCall call) {
  const auto survey = apply::survey_txn(call.request().view(), context_.options.max_txn_ops);
  if (!survey) return replies_.refuse(std::move(call), malformed_request(survey.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (!quota_.admit(call, survey->quota_cost)) return;
  if (!survey->shape) return replies_.refuse(std::move(call), survey->shape.error());
  auto request = apply::decode_txn(call.request().view());
  if (const Status checked = apply::check_overlaps(*request); !checked) {
    return replies_.refuse(std::move(call), checked.error());
  }
  if (auto refused = refuse_unknown_values(*request)) return replies_.refuse(std::move(call), std::move(*refused));
  if (!request->is_read_only()) {
    if (check_before_proposing(call, *request))
      return load_and_propose_txn(std::move(call), *request);
    // This member may not have applied yet that the permission was granted.
    return after_barrier(std::move(call), RequestType::kTxn, [](Kv& kv, rpc::UnaryCall waited) {
      const auto again = apply::decode_txn(waited.request().view());
      const Status may = kv.check_before_proposing(waited, *again);
      if (may) return kv.load_and_propose_txn(std::move(waited), *again);
      kv.replies_.answer(std::move(waited), RequestType::kTxn, fail(may.error()));
    });
  }
  if (may_read_now(request->is_serializable())) return txn_now(std::move(call), std::move(*request));
  after_barrier(std::move(call), RequestType::kReadonlyTxn, [](Kv& kv, rpc::UnaryCall waited) {
    auto again = apply::decode_txn(waited.request().view());
    kv.txn_now(std::move(waited), std::move(*again));
  });
}

void Kv::load_and_propose_txn(rpc::UnaryCall call, const apply::TxnRequest& request) {
  const auto again = [](Kv& kv, rpc::UnaryCall waited) {
    const auto decoded = apply::decode_txn(waited.request().view());
    kv.propose_txn(std::move(waited), *decoded);
  };
  if (!waits_for_disk(call, RequestType::kTxn, request, again))
    propose_txn(std::move(call), request);
}

void Kv::propose_txn(rpc::UnaryCall call, const apply::TxnRequest& request) {
  Write write{first_key_of(request), write_cost(context_.node, request, call.request().size()),
              claim_answer(call, request), claim_quotas(KeyWrites::of(request))};
  propose_write(std::move(call), RequestType::kTxn, node::RequestKind::kTxn, std::move(write));
}

// See cluster::has_lax_permissions(): such a member must not get the chance to apply it.
Status Kv::check_before_proposing(rpc::UnaryCall& call, const apply::TxnRequest& request) {
  if (!callers_.is_auth_enabled()) return {};
  if (!cluster::runs_below(cluster::parse_version(context_.node.cluster()->cluster_version), 7))
    return {};
  apply::Accesses accesses;
  apply::append_accesses(request, nullptr, accesses);
  return callers_.check(call.info(), accesses);
}

void Kv::txn_now(rpc::UnaryCall call, apply::TxnRequest request, Attempt attempt) {
  const mvcc::ReadViewRef view = context_.node.view();
  if (callers_.is_auth_enabled()) {
    apply::Accesses accesses;
    apply::append_accesses(request, nullptr, accesses);
    if (const Status may = callers_.check(call.info(), accesses); !may) {
      return replies_.answer(std::move(call), RequestType::kReadonlyTxn, fail(may.error()));
    }
  }
  if (long_reads_.takes(*view, request)) return long_reads_.run(std::move(call), std::move(request));
  const auto again = [](Kv& kv, rpc::UnaryCall waited) {
    auto decoded = apply::decode_txn(waited.request().view());
    kv.txn_now(std::move(waited), std::move(*decoded), Attempt::kAfterLoading);
  };
  if (attempt == Attempt::kFirst && waits_for_disk(call, RequestType::kReadonlyTxn, request, again))
    return;
  call.progress().work_ns = context_.clock.monotonic_ns();
  apply::OperationCounts counts;
  auto result = apply::run_read_txn(*view, request, context_.lanes.here().header(*view), counts);
  if (result && long_reads_.lacks_memory(call.info(), result->response.size()))
    return long_reads_.run(std::move(call), std::move(request));
  context_.metrics.count(counts);
  if (!result) return replies_.answer(std::move(call), RequestType::kReadonlyTxn, fail(result.error()));
  context_.lanes.here().note_keys(call.info(),
                                  {.key = first_key_of(request), .bytes = result->response.size()});
  replies_.answer(std::move(call), RequestType::kReadonlyTxn, std::move(result->response), result->succeeded ? 1 : 0);
}

void Kv::compact(rpc::UnaryCall call) {
  const auto request = apply::decode_compaction(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused); !admitted) {
    return replies_.refuse(std::move(call), admitted.error());
  }
  if (!request->physical) return propose(std::move(call), RequestType::kCompaction, node::RequestKind::kCompaction);

  auto who = callers_.identity(call.info());
  if (!who) return replies_.refuse(std::move(call), who.error());
  Lane& lane = context_.lanes.here();
  const base::SharedBytes bytes = call.request();
  const rpc::CallInfo& info = call.info();
  base::RequestProgress* const progress = &call.progress();
  auto done = [this, &lane, call = std::move(call)](Result<base::Rope> response) mutable {
    // As in etcd, also who comes too late is told once the db is rid of the revisions.
    const bool waits = response || response.error().code == Errc::kCompacted;
    if (!waits) return replies_.answer(std::move(call), RequestType::kCompaction, std::move(response));
    lane.loop().post([this, call = std::move(call), response = std::move(response)]() mutable {
      wait_for_compaction(std::move(call), std::move(response));
    });
  };
  lane.write_maintenance(info, {.kind = node::RequestKind::kCompaction,
                                .request = bytes,
                                .deadline_ns = info.deadline_ns,
                                .done = std::move(done),
                                .who = std::move(*who),
                                .progress = progress});
}

void Kv::wait_for_compaction(rpc::UnaryCall call, Result<base::Rope> response) {
  context_.node.wait_compaction([this, call = std::move(call), response = std::move(response)](Status removed) mutable {
    call.progress().work_end_ns = context_.clock.monotonic_ns();
    if (!removed) return replies_.answer(std::move(call), RequestType::kCompaction, fail(removed.error()));
    replies_.answer(std::move(call), RequestType::kCompaction, std::move(response));
  });
}

void Kv::propose_write(rpc::UnaryCall call, RequestType type, node::RequestKind kind, Write write) {
  if (!write.answer || !write.answer->is_large())
    return propose(std::move(call), type, kind, std::move(write));
  const std::shared_ptr<rpc::Account> account = call.info().origin.account;
  const std::int64_t end_ns = context_.clock.monotonic_ns() + context_.options.request_timeout_ns;
  auto start = [this, call = std::move(call), type, kind, write = std::move(write),
                end_ns]() mutable {
    if (call.is_cancelled()) return replies_.answer(std::move(call), type, fail(Errc::kCanceled));
    if (context_.clock.monotonic_ns() >= end_ns)
      return replies_.answer(std::move(call), type, fail(Errc::kTimeout));
    write.answer->charge(call.info().origin.account);
    propose(std::move(call), type, kind, std::move(write));
  };
  rpc::MemoryQueue& memory = context_.lanes.here().answer_memory;
  if (!memory.must_wait(*account)) return start();
  memory.wait(account, std::move(start));
}

void Kv::propose(rpc::UnaryCall call, RequestType type, node::RequestKind kind,
                 std::optional<Write> write) {
  auto who = callers_.identity(call.info());
  if (!who) return replies_.refuse(std::move(call), who.error());
  const base::SharedBytes request = call.request();
  const rpc::CallInfo& info = call.info();
  base::RequestProgress* const progress = &call.progress();
  auto answer = write ? std::move(write->answer) : nullptr;
  auto done = [this, type, call = std::move(call),
               answer = std::move(answer)](Result<base::Rope> response) mutable {
    replies_.answer(std::move(call), type, std::move(response));
  };
  node::Proposal proposal{.kind = kind,
                          .request = request,
                          .deadline_ns = info.deadline_ns,
                          .done = std::move(done),
                          .who = std::move(*who),
                          .progress = progress};
  Lane& lane = context_.lanes.here();
  if (!write) return lane.write_maintenance(info, std::move(proposal));
  lane.note_keys(info, {write->key, write->cost.keys, request.size()});
  if (!write->quotas) return lane.write(info, write->cost.cost, std::move(proposal));
  proposal.requester = requester_of(info);
  proposal.is_canceled = info.origin.is_canceled;
  context_.quotas.admit(std::move(write->quotas), std::move(proposal),
                        [&lane, &info, cost = write->cost.cost](node::Proposal&& admitted) {
                          lane.write(info, cost, std::move(admitted));
                        });
}

}  // namespace etcd::api
