#include "proxy/kv_service.h"

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/running_clock.h"
#include "base/wire_fields.h"
#include "client/encoding.h"

namespace etcd::proxy {

namespace {

using mvcc::KeyRange;

// A member gives up on a proposal after seven seconds, if it has the default election timeout.
constexpr std::chrono::nanoseconds kMaxCommitDelay = std::chrono::seconds(10);

// Sharing and caching a read takes several copies of its request.
constexpr std::size_t kMaxSharedReadBytes = std::size_t{64} << 10;
// A read of several keys reserves this much, which limits the answers that arrive at once.
constexpr std::size_t kExpectedListBytes = std::size_t{1} << 20;

bool is_outcome_unknown(rpc::GrpcCode code) {
  using enum rpc::GrpcCode;
  return code == kUnavailable || code == kDeadlineExceeded || code == kCanceled ||
         code == kUnknown || code == kInternal;
}

// Reads the revision in the header of a response without decoding the remainder.
std::int64_t revision_of(std::string_view response) {
  std::string_view header;
  std::int64_t revision = 0;
  (void)base::read_message("Response", response, [&](const base::WireField& field) {
    if (field.number == 1) base::set(header, field);
  });
  (void)base::read_message("ResponseHeader", header, [&](const base::WireField& field) {
    if (field.number == 3) base::set(revision, field);
  });
  return revision;
}

// The response to a linearizable read is also valid for the serializable one.
std::string cache_key_of(client::RangeRequest request) {
  request.serializable = true;
  return client::encode(request);
}

}  // namespace

KvService::KvService(Upstream& upstream, const Options& options, base::Metrics& metrics)
    : upstream_(upstream),
      options_(options),
      cache_({.bytes = static_cast<std::size_t>(
                  options.memory->nominal_limit(base::MemoryKind::kCache))}),
      keys_(
          metrics.gauge("etcd_grpc_proxy_cache_keys_total", "Total number of keys/ranges cached")),
      hits_(metrics.gauge("etcd_grpc_proxy_cache_hits_total", "Total number of cache hits")),
      misses_(metrics.gauge("etcd_grpc_proxy_cache_misses_total", "Total number of cache misses")) {
}

void KvService::register_methods(rpc::ServiceTable& services) {
  const std::string kv = "etcdserverpb.KV";
  services.add(kv, "Range", [this](rpc::UnaryCall call) { range(std::move(call)); });
  const auto add_write = [&](const char* name, const client::Method& method, auto keys_of) {
    services.add(kv, name, [this, method, keys_of](rpc::UnaryCall call) {
      ChangedKeys keys = keys_of(call.request().view());
      write(method, std::move(call), std::move(keys));
    });
  };
  add_write("Put", client::PutRequest::kMethod, keys_of_put);
  add_write("DeleteRange", client::DeleteRangeRequest::kMethod, keys_of_deletion);
  add_write("Txn", client::TxnRequest::kMethod, keys_of_txn);
}

void KvService::range(rpc::UnaryCall call, Reservation reserved) {
  if (call.request().size() > kMaxSharedReadBytes) return read_alone(std::move(call));
  const client::Method& method = client::RangeRequest::kMethod;
  client::RangeRequest request;
  // The member words the error for a malformed request.
  if (!client::decode(call.request().view(), request))
    return upstream_.forward(method, std::move(call));
  Upstream::Request forwarded = request_of(method, call.info(), call.request());
  if (request.serializable && forwarded.caller == Caller()) {
    if (const base::SharedBytes* const cached = find_cached(cache_key_of(request)))
      return respond(std::move(call), *cached);
  }
  if (!reserved && !request.range_end.empty() && !request.count_only)
    return reserve(std::move(call), lists_, kExpectedListBytes);
  const SharedCalls::Id id = upstream_.new_id();
  call.on_cancel([this, id] { reads_.remove(id); });
  auto start = [this, request, forwarded](SharedCalls::Id shared, std::optional<Time> deadline,
                                          Upstream::OnAnswer on_answer) mutable {
    forwarded.deadline = deadline;
    read(shared, request, std::move(forwarded), std::move(on_answer));
  };
  auto on_answer = [this, call = std::move(call),
                    reserved = std::move(reserved)](Upstream::Answer answer) mutable {
    finish_range(std::move(call), std::move(reserved), std::move(answer));
  };
  reads_.add({std::move(forwarded.message), std::move(forwarded.caller)}, std::move(start),
             {id, forwarded.deadline, std::move(on_answer)});
}

// Starts the read once its client has free memory of the queue's kind.
void KvService::reserve(rpc::UnaryCall call, rpc::MemoryQueue& queue, std::size_t bytes) {
  const std::shared_ptr<rpc::Account> account = call.info().origin.account;
  auto start = [this, call = std::move(call), account, kind = queue.kind(), bytes]() mutable {
    if (call.is_cancelled()) return;
    auto reserved = std::make_unique<rpc::ClientCharge>(kind);
    reserved->promise(account, bytes);
    range(std::move(call), std::move(reserved));
  };
  queue.must_wait(*account) ? void(queue.wait(account, std::move(start))) : start();
}

// A large answer for which there is no memory is dropped, and read again once its size is reserved.
void KvService::finish_range(rpc::UnaryCall call, Reservation reserved, Upstream::Answer answer) {
  const bool is_retry = reserved && reserved->kind() == retries_.kind();
  reserved.reset();
  if (!is_retry && answer && answer->size() > rpc::kMaxLightBytes &&
      !has_free_memory(*call.info().origin.account, retries_.kind())) {
    return reserve(std::move(call), retries_, answer->size());
  }
  respond(std::move(call), std::move(answer));
}

void KvService::update_size() {
  keys_.set(static_cast<double>(cache_.size()));
  cache_charge_.set(static_cast<std::int64_t>(cache_.bytes()));
}

const base::SharedBytes* KvService::find_cached(const std::string& cache_key) {
  const base::SharedBytes* cached = cache_.find(cache_key, real_time_ns());
  if (cached != nullptr && revision_of(cached->view()) < newest_revision_) cached = nullptr;
  (cached != nullptr ? hits_ : misses_).add(1);
  return cached;
}

void KvService::read(Upstream::CallId id, const client::RangeRequest& request,
                     Upstream::Request forwarded, Upstream::OnAnswer on_answer) {
  if (forwarded.caller.token.empty()) {
    on_answer = [this, request, ticket = cache_.begin_read(real_time_ns()),
                 next = std::move(on_answer)](Upstream::Answer answer) mutable {
      std::optional<KeyRange> keys;
      if (request.revision <= 0) keys = KeyRange::of(request.key, request.range_end);
      const bool is_current = answer && revision_of(answer->view()) >= written_revision_ &&
                              ticket.begun_ns >= in_doubt_until_ns_;
      if (is_current) cache_.add(ticket, cache_key_of(request), keys, *answer);
      update_size();
      next(std::move(answer));
    };
  }
  if (options_.orders_reads)
    return read_in_order(id, request, std::move(forwarded), std::move(on_answer));
  upstream_.call_for_many(id, std::move(forwarded), std::move(on_answer));
}

// If a response is older than an earlier one, the read is retried as a linearizable read. That is
// at least as new as all earlier responses.
void KvService::read_in_order(Upstream::CallId id, client::RangeRequest request,
                              Upstream::Request forwarded, Upstream::OnAnswer on_answer) {
  auto check = [this, id, request = std::move(request), retry = forwarded,
                newest = newest_revision_,
                on_answer = std::move(on_answer)](Upstream::Answer answer) mutable {
    const std::int64_t revision = answer ? revision_of(answer->view()) : newest;
    newest_revision_ = std::max(newest_revision_, revision);
    if (revision >= newest || !request.serializable) return on_answer(std::move(answer));
    request.serializable = false;
    retry.message = client::encode(request);
    read_in_order(id, std::move(request), std::move(retry), std::move(on_answer));
  };
  upstream_.call_for_many(id, std::move(forwarded), std::move(check));
}

// If reads are ordered, this one is made linearizable, so that it never needs a retry.
void KvService::read_alone(rpc::UnaryCall call) {
  constexpr std::uint32_t kSerializableField = 7;
  Upstream::Request forwarded =
      request_of(client::RangeRequest::kMethod, call.info(), call.request());
  if (options_.orders_reads) base::WireWriter(forwarded.message).varint(kSerializableField, 0);
  const Upstream::CallId id = upstream_.new_id();
  call.on_cancel([this, id] { upstream_.cancel(id); });
  upstream_.call_for_many(
      id, std::move(forwarded), [this, call = std::move(call)](Upstream::Answer answer) mutable {
        if (answer && options_.orders_reads)
          newest_revision_ = std::max(newest_revision_, revision_of(answer->view()));
        respond(std::move(call), std::move(answer));
      });
}

// The keys are dropped before and after the write, because it may take effect at any time between.
void KvService::write(client::Method method, rpc::UnaryCall call, ChangedKeys keys) {
  method.is_repeatable = keys.is_read_only;
  // The keys point into the request.
  const auto drop = [this, keys = std::move(keys), request = call.request()] {
    if (keys.is_any_key) cache_.clear();
    for (const KeyRange& range : keys.ranges) cache_.drop(range);
    update_size();
  };
  drop();
  upstream_.forward(
      method, std::move(call),
      [this, drop, is_read_only = method.is_repeatable](const Upstream::Answer& answer) {
        if (answer || !is_read_only) note_write(answer);
        drop();
      });
}

void KvService::note_write(const Upstream::Answer& answer) {
  if (answer) {
    written_revision_ = std::max(written_revision_, revision_of(answer->view()));
  } else if (is_outcome_unknown(answer.error().code)) {
    in_doubt_until_ns_ = real_time_ns() + kMaxCommitDelay.count();
  }
}

void KvService::forward_and_clear_cache(const client::Method& method, rpc::UnaryCall call) {
  write(method, std::move(call), {.is_any_key = true});
}

// A cached response ages during a pause of the proxy, too.
std::int64_t KvService::real_time_ns() {
  base::Clock& clock = upstream_.loop().clock();
  return clock.monotonic_ns() + base::paused_ns(clock);
}

}  // namespace etcd::proxy
