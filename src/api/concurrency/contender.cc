#include "api/concurrency/contender.h"

#include <array>
#include <charconv>
#include <utility>

#include "api/messages.h"
#include "mvcc/key_value.h"
#include "watch/local_watch.h"

namespace etcd::api {

namespace {

std::string contender_key(const std::string& prefix, LeaseId lease) {
  std::array<char, 24> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), lease.value, 16).ptr;
  return prefix + std::string(digits.begin(), end);
}

}  // namespace

// The key is deleted before the caller gets its error. Otherwise a retry with the same lease could
// find the key, and lose it later.
rpc::Task<Reply> Contender::run() {
  Result<client::ResponseHeader> won = co_await contend();
  if (call_.is_cancelled()) won = fail(Errc::kCanceled);
  if (!won) {
    if (deletes_key_after(won.error())) {
      const CreatedTxn deletion{key_, created_, {delete_op(key_)}};
      (void)co_await write(Operation::kDelete, deletion);
    }
    co_return client_status(won.error());
  }
  const LeaderKey leader{request_.name, key_, created_, request_.lease};
  co_return Reply::with(ConcurrencyResponse{*won, is_lock_ ? key_ : base::to_proto(leader)});
}

// The key may exist from an earlier call with the same lease. A lock also asks for the oldest key,
// so an uncontended lock takes a single transaction.
rpc::Task<Result<client::ResponseHeader>> Contender::contend() {
  CO_TRY_ASSIGN(request_.lease, co_await client_.lease_or_new(request_.lease));
  key_ = contender_key(prefix_, request_.lease);
  const client::RequestOp put = put_op(key_, request_.value, request_.lease);
  CreatedTxn join{key_, Revision(0), {put}, {get_op(key_)}};
  if (is_lock_) join.success.push_back(oldest_op(prefix_));
  if (is_lock_) join.failure.push_back(oldest_op(prefix_));
  CO_TRY_ASSIGN(const client::TxnResponse joined, co_await write(Operation::kPut, std::move(join)));
  is_new_ = joined.succeeded;
  created_ = Revision(is_new_ ? joined.header.revision : first_kv(joined, 0).create_revision);

  if (is_lock_) {
    const client::KeyValue owner = first_kv(joined, 1);
    if (owner.key.empty() || owner.create_revision == created_.value) co_return joined.header;
  } else if (!is_new_ && first_kv(joined, 0).value != request_.value) {
    const CreatedTxn proclamation{key_, created_, {put}};
    CO_TRY_ASSIGN(const client::TxnResponse proclaimed, co_await write(Operation::kPut, proclamation));
    if (!proclaimed.succeeded) co_return fail(lose_key());
  }
  CO_TRY(client_.check_read(prefix_));
  is_in_line_ = true;
  CO_TRY(co_await wait_for_older_keys());

  // The key may have gone with its lease meanwhile.
  CO_TRY(co_await long_wait_(client_.linearizable()));
  const mvcc::ReadViewRef view = call_.context.node.view();
  CO_TRY_ASSIGN(const auto own, view->find(key_));
  if (!own || mvcc::decode_key_value(*own).value_or(mvcc::KeyValue()).create_revision != created_)
    co_return fail(lose_key());
  co_return is_lock_ ? to_message(call_.lane.header(*view)) : joined.header;
}

// Older keys can only go, so any view without them is final. Only the youngest of them is watched,
// so that a deletion wakes one of a thousand contenders.
rpc::Task<Status> Contender::wait_for_older_keys() {
  for (;;) {
    CO_TRY_ASSIGN(const FoundKey youngest,
                  co_await long_wait_(client_.find_newest(prefix_, created_.prev())));
    if (youngest.kv.empty()) co_return Status();
    CO_TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(youngest.kv));
    has_waited_ = true;
    Result<std::unique_ptr<watch::LocalWatch>> watch;
    auto deleted = call_.lane.wait_for([&](auto resume) {
      watch = call_.lane.hub().watch({.key = kv.key, .start = youngest.revision.next(), .no_put = true},
                                     [resume = std::move(resume)](auto&) mutable { resume(); });
    });
    if (!watch) co_return fail(watch.error());
    CO_TRY(co_await long_wait_(std::move(deleted)));
  }
}

// The request log gets a record for each write, since the call itself may last for hours.
rpc::Task<Result<client::TxnResponse>> Contender::write(Operation type,
                                                        CreatedTxn txn) {
  using enum LocalClient::Purpose;
  if (type == Operation::kPut && call_.is_cancelled()) co_return fail(Errc::kCanceled);
  auto answer = co_await client_.txn(std::move(txn), type == Operation::kPut ? kStep : kUndo);
  const rpc::CallInfo& info = call_.info();
  RequestRecord step{.client = info.client().name,
                     .host = info.client().host,
                     .port = info.client_port(),
                     .method = info.method->name};
  step.operations = {{.type = type, .key = std::string(recorded_part(key_)), .lease = request_.lease}};
  if (!answer) {
    using enum rpc::GrpcCode;
    step.status = to_status(answer.error());
    const rpc::GrpcCode code = step.status.code;
    step.is_outcome_unknown = code == kUnavailable || code == kDeadlineExceeded || code == kCanceled;
  } else if (answer->succeeded) {
    step.revision = Revision(answer->header.revision);
    if (type == Operation::kDelete) step.deleted.add(key_);
  }
  if (step.is_outcome_unknown || step.revision != Revision(0)) recorder_.note_step(std::move(step));
  co_return answer;
}

Error Contender::lose_key() {
  created_ = Revision(0);
  return {Errc::kInvalid, is_lock_ ? "mutex: session is expired" : kNotElected};
}

// As in etcd, a candidate that fails while it waits stays a candidate.
bool Contender::deletes_key_after(const Error& error) const {
  if (created_ == Revision(0) || error.code == Errc::kStopped) return false;
  return call_.is_cancelled() ? is_new_ || has_waited_ : is_lock_ || !is_in_line_;
}

}  // namespace etcd::api
