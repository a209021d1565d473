#include "rpc/call.h"

#include <utility>

#include "base/check.h"
#include "rpc/exchange.h"
#include "rpc/message_batch.h"
#include "rpc/shard.h"

namespace etcd::rpc {

namespace {
const GrpcStatus& dropped() {
  static const GrpcStatus kDropped{GrpcCode::kInternal, "the call was dropped without an answer"};
  return kDropped;
}
}  // namespace

const Client& CallInfo::client() const {
  static const Client kNobody;
  return origin.account != nullptr ? origin.account->client : kNobody;
}

std::uint16_t CallInfo::client_port() const {
  return peer != nullptr ? port_of_peer(peer->address) : 0;
}

UnaryCall::UnaryCall(UnaryExchange* exchange) : exchange_(exchange) {
  exchange->progress = {.handled_ns = exchange->shard->now_ns()};
  exchange->info.origin.is_canceled = &exchange->cancelled;
}

base::RequestProgress& UnaryCall::progress() const {
  return exchange_->progress;
}

UnaryCall& UnaryCall::operator=(UnaryCall&& other) noexcept {
  if (this == &other) return *this;
  if (exchange_ != nullptr) std::move(*this).fail(dropped());
  exchange_ = std::exchange(other.exchange_, nullptr);
  return *this;
}

UnaryCall::~UnaryCall() {
  if (exchange_ != nullptr) std::move(*this).fail(dropped());
}

const base::SharedBytes& UnaryCall::request() const {
  return exchange_->request;
}
const CallInfo& UnaryCall::info() const {
  return exchange_->info;
}
void UnaryCall::set_client_name(std::string_view name) {
  exchange_->shard->set_client_name(*exchange_, name);
}
bool UnaryCall::is_cancelled() const {
  return exchange_->cancelled.load(std::memory_order_relaxed);
}
void UnaryCall::on_cancel(base::UniqueFunction<void()> notify) {
  exchange_->on_cancel = std::move(notify);
}

void UnaryCall::respond(base::Rope message) && {
  UnaryExchange* const exchange = release();
  exchange->response = std::move(message);
  exchange->shard->give_back(exchange);
}

void UnaryCall::fail(GrpcStatus status) && {
  UnaryExchange* const exchange = release();
  exchange->status = std::move(status);
  exchange->shard->give_back(exchange);
}

UnaryExchange* UnaryCall::release() {
  CHECK(exchange_ != nullptr, "a call is answered twice");
  return std::exchange(exchange_, nullptr);
}

const CallInfo& StreamCall::info() const {
  return (**handle_).info;
}
bool StreamCall::is_cancelled() const {
  return (*handle_)->cancelled.load(std::memory_order_relaxed);
}
void StreamCall::set_client_name(std::string_view name) {
  (*handle_)->shard->set_client_name(**handle_, name);
}
void StreamCall::set_events(StreamEvents events) {
  (*handle_)->set_events(std::move(events));
}
void StreamCall::read(std::uint32_t messages) {
  (*handle_)->grant(messages);
}
bool StreamCall::send(base::Rope message) {
  return (*handle_)->send(std::move(message));
}
bool StreamCall::send(MessageBatch messages) {
  return (*handle_)->send(std::move(messages));
}
std::size_t StreamCall::queued_bytes() const {
  return (*handle_)->queued_bytes();
}
bool StreamCall::may_queue(std::size_t bytes) const {
  return (*handle_)->may_queue(bytes);
}
void StreamCall::finish(GrpcStatus status) {
  (*handle_)->end(std::move(status));
}

}  // namespace etcd::rpc
