// Kv: etcd's KV service. Each handler checks its request, and then reads the newest view, or
// proposes the bytes as they came. Requests and responses stay bytes: no message object is built.
#pragma once

#include <optional>

#include "api/calls/methods.h"
#include "api/kv/long_reads.h"
#include "api/kv/write_answers.h"
#include "apply/request.h"

namespace etcd::api {

class Kv {
 public:
  // `context` must outlive it.
  explicit Kv(Context& context) : context_(context), long_reads_(context), write_answers_(context) {}

  void register_methods(Methods& methods);

 private:
  struct KeyWrite;

  rpc::Task<Reply> range(Call& call);
  rpc::Task<Reply> put(Call& call);
  rpc::Task<Reply> delete_range(Call& call);
  rpc::Task<Reply> txn(Call& call);
  rpc::Task<Reply> read_txn(Call& call, const apply::TxnRequest& request);
  rpc::Task<Reply> compact(Call& call);

  bool may_read_now(bool serializable) const;
  std::optional<Reply> range_on_loop(Call& call, const apply::RangeRequest& request,
                                     mvcc::RecordLoader& records) const;
  std::optional<Reply> txn_on_loop(Call& call, const apply::TxnRequest& request) const;
  KeyWrite prepare(Call& call, node::RequestKind kind, const auto& request);
  rpc::Task<Status> reserve_answer(Call& call, WriteAnswers::Claim& answer) const;

  Context& context_;
  LongReads long_reads_;
  WriteAnswers write_answers_;
};

}  // namespace etcd::api
