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

bool is_outcome_unknown(rpc::GrpcCode code) {
  using enum rpc::GrpcCode;
  return code == kUnavailable || code == kDeadlineExceeded || code == kCanceled ||
         code == kUnknown || code == kInternal;
}

struct TxnKeys {
  KvService::Ranges written;
  KvService::Ranges compared;
};

// Collects the keys of both branches, at any depth.
TxnKeys keys_of(const client::TxnRequest& txn) {
  TxnKeys keys;
  std::vector<const client::TxnRequest*> remaining = {&txn};
  while (!remaining.empty()) {
    const client::TxnRequest& next = *remaining.back();
    remaining.pop_back();
    for (const client::Compare& compare : next.compare)
      keys.compared.emplace_back(compare.key, compare.range_end);
    for (const auto* branch : {&next.success, &next.failure}) {
      for (const client::RequestOp& op : *branch) {
        if (op.request_put) keys.written.emplace_back(op.request_put->key, "");
        if (const auto& deletion = op.request_delete_range)
          keys.written.emplace_back(deletion->key, deletion->range_end);
        for (const client::TxnRequest& nested : op.request_txn) remaining.push_back(&nested);
      }
    }
  }
  return keys;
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
      keys_(
          metrics.gauge("etcd_grpc_proxy_cache_keys_total", "Total number of keys/ranges cached")),
      hits_(metrics.gauge("etcd_grpc_proxy_cache_hits_total", "Total number of cache hits")),
      misses_(metrics.gauge("etcd_grpc_proxy_cache_misses_total", "Total number of cache misses")) {
}

void KvService::register_methods(rpc::ServiceTable& services) {
  const std::string kv = "etcdserverpb.KV";
  services.add(kv, "Range", [this](rpc::UnaryCall call) { range(std::move(call)); });
  services.add(kv, "Put", [this](rpc::UnaryCall call) { put(std::move(call)); });
  services.add(kv, "DeleteRange", [this](rpc::UnaryCall call) { delete_range(std::move(call)); });
  services.add(kv, "Txn", [this](rpc::UnaryCall call) { txn(std::move(call)); });
}

void KvService::range(rpc::UnaryCall call) {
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
  const SharedCalls::Id id = upstream_.new_id();
  call.on_cancel([this, id] { reads_.remove(id); });
  auto start = [this, request, forwarded](SharedCalls::Id shared, std::optional<Time> deadline,
                                          Upstream::OnAnswer on_answer) mutable {
    forwarded.deadline = deadline;
    read(shared, request, std::move(forwarded), std::move(on_answer));
  };
  auto on_answer = [call = std::move(call)](Upstream::Answer answer) mutable {
    respond(std::move(call), std::move(answer));
  };
  reads_.add({std::move(forwarded.message), std::move(forwarded.caller)}, std::move(start),
             {id, forwarded.deadline, std::move(on_answer)});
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

// The keys are dropped before and after the write, because it may take effect at any time between.
void KvService::write(const client::Method& method, rpc::UnaryCall call, Ranges ranges) {
  const auto drop = [this, ranges = std::move(ranges)] {
    for (const auto& [key, range_end] : ranges) cache_.drop(KeyRange::of(key, range_end));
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
  const auto clear = [this] {
    cache_.clear();
    update_size();
  };
  clear();
  upstream_.forward(method, std::move(call), [this, clear](const Upstream::Answer& answer) {
    note_write(answer);
    clear();
  });
}

// Only the key is decoded, because the value may be large.
void KvService::put(rpc::UnaryCall call) {
  std::string_view key;
  (void)base::read_message("PutRequest", call.request().view(), [&](const base::WireField& field) {
    if (field.number == 1) base::set(key, field);
  });
  write(client::PutRequest::kMethod, std::move(call), {{std::string(key), ""}});
}

void KvService::delete_range(rpc::UnaryCall call) {
  client::DeleteRangeRequest request;
  (void)client::decode(call.request().view(), request);  // The member rejects malformed requests.
  write(client::DeleteRangeRequest::kMethod, std::move(call), {{request.key, request.range_end}});
}

void KvService::txn(rpc::UnaryCall call) {
  client::TxnRequest request;
  client::Method method = client::TxnRequest::kMethod;
  if (!client::decode(call.request().view(), request))
    return forward_and_clear_cache(method, std::move(call));
  auto [ranges, compared] = keys_of(request);
  method.is_repeatable = ranges.empty();
  // A client whose comparison has failed reads that key next, and needs its new value.
  ranges.insert(ranges.end(), compared.begin(), compared.end());
  write(method, std::move(call), std::move(ranges));
}

// A cached response ages during a pause of the proxy, too.
std::int64_t KvService::real_time_ns() {
  base::Clock& clock = upstream_.loop().clock();
  return clock.monotonic_ns() + base::paused_ns(clock);
}

}  // namespace etcd::proxy
