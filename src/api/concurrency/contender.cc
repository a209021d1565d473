#include "api/concurrency/contender.h"

#include <utility>

#include "api/concurrency/messages.h"
#include "api/errors.h"
#include "mvcc/key_value.h"

namespace etcd::api {

namespace {

rpc::GrpcStatus unknown(const char* text) { return {rpc::GrpcCode::kUnknown, text}; }

RequestRecord author_of(const rpc::CallInfo& info) {
  return {.client = info.client().name,
          .host = info.client().host,
          .port = info.client_port(),
          .method = info.method->name};
}

}  // namespace

void Contender::start(const Parts& parts, Request request, rpc::UnaryCall call) {
  std::make_shared<Contender>(parts, std::move(request), std::move(call))->begin();
}

Contender::Contender(const Parts& parts, Request request, rpc::UnaryCall call)
    : parts_(parts),
      request_(std::move(request)),
      call_(std::move(call)),
      deadline_ns_(call_->info().deadline_ns),
      author_(author_of(call_->info())) {}

void Contender::begin() {
  parts_.client.cancel_with(is_answered_);
  call_->on_cancel([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_caller_gone();
  });
  stop_hook_ = parts_.stops.add(parts_.context.lanes.here().loop(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->on_stop();
  });
  parts_.client.lease_or_new(request_.lease, deadline_ns_, [self = shared_from_this()](Result<LeaseId> lease) {
    if (self->is_over()) return;
    lease ? self->contend(*lease) : self->lose(lease.error());
  });
}

// The key comes to be, or is there already from an earlier call with the same lease. A lock also asks who is the oldest, to be through at once if
// nobody else is there.
void Contender::contend(LeaseId lease) {
  lease_ = lease;
  key_ = contender_key(prefix(), lease);
  const bool is_lock = request_.kind == Kind::kLock;
  CreatedTxn txn{.key = key_, .created = Revision(0), .success = {put_op(key_, request_.value, lease)}, .failure = {get_op(key_)}};
  if (is_lock) txn.success.push_back(oldest_op(prefix()));
  if (is_lock) txn.failure.push_back(oldest_op(prefix()));
  parts_.client.txn(txn, deadline_ns_, [self = shared_from_this()](Result<TxnAnswer> answer) {
    self->record(RecordedOperation::Type::kPut, answer);
    if (!answer) return self->is_over() ? void() : self->lose(answer.error());
    self->on_contended(*answer);
  });
}

void Contender::on_contended(const TxnAnswer& answer) {
  mvcc::KeyValue own;
  if (!answer.succeeded) own = mvcc::decode_key_value(answer.first_kvs.at(0)).value_or(mvcc::KeyValue());
  created_ = answer.succeeded ? answer.revision : own.create_revision;
  is_new_ = answer.succeeded;
  header_ = answer.header;
  if (is_over()) return answer.succeeded ? take_key_away() : void();
  if (request_.kind == Kind::kCampaign) return !answer.succeeded && own.value != request_.value ? announce() : wait_for_turn();
  const mvcc::KeyValue owner = mvcc::decode_key_value(answer.first_kvs.at(1)).value_or(mvcc::KeyValue());
  owner.key.empty() || owner.create_revision == created_ ? win(header_) : wait_for_turn();
}

// The candidate was there with another value.
void Contender::announce() {
  const CreatedTxn txn{.key = key_, .created = created_, .success = {put_op(key_, request_.value, lease_)}, .failure = {}};
  parts_.client.txn(
      txn, deadline_ns_, [self = shared_from_this()](const Result<TxnAnswer>& answer) {
        self->record(RecordedOperation::Type::kPut, answer);
        if (self->is_over()) return;
        if (!answer) return self->give_up(answer.error());
        answer->succeeded ? self->wait_for_turn() : self->end(unknown("election: not leader"));
      });
}

void Contender::wait_for_turn() {
  if (const Status may = parts_.client.check_read(prefix()); !may) return give_up(may.error());
  turn_.emplace(parts_.context, parts_.client.account(), prefix(), created_.prev(),
                [self = shared_from_this()](const Status& status) {
                  status ? self->on_turn() : self->fail_in_line(status.error());
                });
  turn_->wait();
}

// Its turn has come, but its own key may have gone with its lease while it waited.
void Contender::on_turn() {
  parts_.client.when_linearizable([self = shared_from_this()](const Status& barrier) {
    if (self->is_over()) return;
    barrier ? self->confirm() : self->fail_in_line(barrier.error());
  });
}

// As etcd has it: a candidate stays one, and whoever wants a lock begins anew.
void Contender::fail_in_line(const Error& error) { request_.kind == Kind::kLock ? give_up(error) : lose(error); }

void Contender::confirm() {
  const mvcc::ReadViewRef view = parts_.context.node.view();
  const auto own = view->find(key_);
  if (!own) return lose(own.error());
  const bool is_there = *own && mvcc::decode_key_value(**own).value_or(mvcc::KeyValue()).create_revision == created_;
  if (request_.kind == Kind::kLock)
    return is_there ? win(header_at(parts_.context, view->revision(), view->term()))
                    : end(unknown("mutex: session is expired"));
  is_there ? win(header_) : end(unknown("election: not leader"));
}

void Contender::win(std::string_view header) {
  parts_.stops.remove(stop_hook_);
  rpc::UnaryCall call = *std::exchange(call_, std::nullopt);
  base::Rope response = request_.kind == Kind::kLock
                            ? encode_lock(header, key_)
                            : encode_campaign(header, {.name = request_.name, .key = key_, .revision = created_, .lease = lease_});
  parts_.replies.answer(std::move(call), RequestType::kOther, std::move(response));
}

// The key goes first: who is told, and asks again with the same lease, must not find it there and lose it later.
void Contender::give_up(const Error& error) {
  take_key_away([self = shared_from_this(), error](const Result<TxnAnswer>&) {
    if (!self->is_over()) self->lose(error);
  });
}

void Contender::end(rpc::GrpcStatus status) {
  parts_.stops.remove(stop_hook_);
  turn_.reset();
  is_answered_ = true;
  rpc::UnaryCall call = *std::exchange(call_, std::nullopt);
  parts_.replies.refuse(std::move(call), std::move(status));
}

void Contender::on_caller_gone() {
  if (is_over()) return;
  const auto keep = shared_from_this();  // the wait holds it
  if (is_new_ || (turn_ && turn_->has_waited())) take_key_away();
  lose(Error{Errc::kCanceled});
}

// The key stays: the caller will try again with the same lease.
void Contender::on_stop() {
  if (is_over()) return;
  const auto keep = shared_from_this();
  lose(Error{Errc::kStopped});
}

void Contender::take_key_away(LocalClient::TxnCallback done) {
  parts_.client.undo(
      {.key = key_, .created = created_, .success = {delete_op(key_)}, .failure = {}},
      [self = shared_from_this(), done = std::move(done)](Result<TxnAnswer> answer) mutable {
        self->record(RecordedOperation::Type::kDelete, answer);
        done(std::move(answer));
      });
}

void Contender::record(RecordedOperation::Type type, const Result<TxnAnswer>& answer) const {
  RequestRecord step = author_;
  step.operations = {{.type = type, .key = std::string(recorded_part(key_)), .lease = lease_}};
  if (!answer) {
    using enum rpc::GrpcCode;
    step.status = to_status(answer.error());
    const rpc::GrpcCode code = step.status.code;
    step.is_outcome_unknown =
        code == kUnavailable || code == kDeadlineExceeded || code == kCanceled;
  } else if (answer->succeeded) {
    step.revision = answer->revision;
    if (type == RecordedOperation::Type::kDelete) step.deleted.add(key_);
  }
  if (step.is_outcome_unknown || step.revision != Revision(0))
    parts_.replies.recorder().note_step(std::move(step));
}

}  // namespace etcd::api
