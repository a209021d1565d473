// Kv: etcd's KV service. Each method checks what the client asks for, then reads the node's newest state or proposes the bytes as they came.
//
// Handlers run on the loops; answers to proposals come from the node's threads. Requests and responses are bytes throughout: no message object
// is built.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "api/context.h"
#include "api/gate.h"
#include "api/long_reads.h"
#include "api/quota/prefix_quotas.h"
#include "api/quota_gate.h"
#include "api/replies.h"
#include "api/write_answers.h"
#include "api/write_cost.h"
#include "apply/request.h"
#include "rpc/service.h"

namespace etcd::api {

class Kv {
 public:
  // All must outlive it.
  Kv(Context& context, Gate& gate, Callers& callers, const QuotaGate& quota, const Replies& replies)
      : context_(context), gate_(gate), callers_(callers), quota_(quota), replies_(replies), long_reads_(context, callers, replies) {}

  void register_methods(Methods& methods);

  void range(rpc::UnaryCall call);
  void put(rpc::UnaryCall call);
  void delete_range(rpc::UnaryCall call);
  void txn(rpc::UnaryCall call);
  void compact(rpc::UnaryCall call);

 private:
  using Read = void (*)(Kv& kv, rpc::UnaryCall call);

  bool may_read_now(bool serializable);
  // Calls `read` on this loop once the newest view is linearizable.
  void after_barrier(rpc::UnaryCall call, RequestType type, Read read);
  // Calls `read` on this loop once the records are in memory.
  void after_loading(rpc::UnaryCall call, RequestType type, mvcc::RecordLoader records, Read read);
  // If the request's records are not in memory, this takes the call for after_loading().
  template <typename Request>
  bool waits_for_disk(rpc::UnaryCall& call, RequestType type, const Request& request, Read read);
  // A call waits for its records only once, since they may leave the memory again.
  enum class Attempt : std::uint8_t { kFirst, kAfterLoading };
  void range_now(rpc::UnaryCall call, const apply::RangeRequest& request,
                 Attempt attempt = Attempt::kFirst);
  void propose_put(rpc::UnaryCall call, const apply::PutRequest& request);
  void propose_delete(rpc::UnaryCall call, const apply::DeleteRangeRequest& request);
  void load_and_propose_txn(rpc::UnaryCall call, const apply::TxnRequest& request);
  void propose_txn(rpc::UnaryCall call, const apply::TxnRequest& request);
  Status check_before_proposing(rpc::UnaryCall& call, const apply::TxnRequest& request);
  void txn_now(rpc::UnaryCall call, apply::TxnRequest request, Attempt attempt = Attempt::kFirst);
  struct Write {
    std::string_view key;
    WriteCost cost;
    std::unique_ptr<WriteAnswers::Claim> answer;
    PrefixQuotas::ClaimPtr quotas;
  };
  PrefixQuotas::ClaimPtr claim_quotas(const KeyWrites& writes) {
    return context_.quotas.claim(context_.lanes.here(), writes);
  }
  // Returns none if the caller may not read one of them: the log will refuse such a write.
  template <typename Request>
  ReadRanges permitted_ranges(const rpc::UnaryCall& call, const Request& request, Reads reads);
  template <typename Request>
  std::unique_ptr<WriteAnswers::Claim> claim_answer(const rpc::UnaryCall& call,
                                                    const Request& request);
  // Proposes the write once its client has memory for the answer.
  void propose_write(rpc::UnaryCall call, RequestType type, node::RequestKind kind, Write write);
  // Without `write`, the proposal counts as maintenance.
  void propose(rpc::UnaryCall call, RequestType type, node::RequestKind kind,
               std::optional<Write> write = {});
  void wait_for_compaction(rpc::UnaryCall call, Result<base::Rope> response);

  Context& context_;
  Gate& gate_;
  Callers& callers_;
  const QuotaGate& quota_;
  const Replies& replies_;
  LongReads long_reads_;
  WriteAnswers write_answers_{context_};
};

}  // namespace etcd::api
