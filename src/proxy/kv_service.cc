#include "proxy/kv_service.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/running_clock.h"
#include "base/wire_fields.h"
#include "client/encoding.h"

namespace etcd::proxy {

namespace {

using mvcc::KeyRange;

constexpr std::int64_t kReadNs = 30'000'000'000;  // for a read that many may share
constexpr client::Method kPutMethod{"/etcdserverpb.KV/Put"};

using Ranges = std::vector<std::pair<std::string, std::string>>;  // key and range_end

// What a transaction may write, on both branches and at any depth; and what it compares, which its
// author has reasons to take for changed.
void add_written(const client::TxnRequest& txn, Ranges& ranges) {
  std::vector<const client::TxnRequest*> left = {&txn};
  while (!left.empty()) {
    const client::TxnRequest& one = *left.back();
    left.pop_back();
    for (const client::Compare& compare : one.compare)
      ranges.emplace_back(compare.key, compare.range_end);
    for (const auto* branch : {&one.success, &one.failure}) {
      for (const client::RequestOp& op : *branch) {
        if (op.request_put) ranges.emplace_back(op.request_put->key, "");
        if (const auto& deletion = op.request_delete_range)
          ranges.emplace_back(deletion->key, deletion->range_end);
        for (const client::TxnRequest& nested : op.request_txn) left.push_back(&nested);
      }
    }
  }
}

// Of a RangeResponse; its keys are not decoded.
std::int64_t revision_of(std::string_view response) {
  std::string_view header;
  std::int64_t revision = 0;
  (void)base::read_message("RangeResponse", response, [&](const base::WireField& field) {
    if (field.number == 1) base::set(header, field);
  });
  (void)base::read_message("ResponseHeader", header, [&](const base::WireField& field) {
    if (field.number == 3) base::set(revision, field);
  });
  return revision;
}

rpc::GrpcStatus compacted() {
  return {rpc::GrpcCode::kOutOfRange, "etcdserver: mvcc: required revision has been compacted"};
}

}  // namespace

KvService::KvService(Upstream& upstream, bool orders_reads, base::Metrics& metrics)
    : upstream_(upstream),
      orders_reads_(orders_reads),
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
  services.add(kv, "Compact", [this](rpc::UnaryCall call) { compact(std::move(call)); });
  // It deletes keys, of which the request does not say the names.
  services.add("etcdserverpb.Lease", "LeaseRevoke", [this](rpc::UnaryCall call) {
    write(client::LeaseRevokeRequest::kMethod, std::move(call), {{"", client::kToTheEnd}});
  });
}

void KvService::range(rpc::UnaryCall call) {
  client::RangeRequest request;
  if (!client::decode(call.request().view(), request)) {
    return std::move(call).fail({rpc::GrpcCode::kInternal, "grpc: error unmarshalling request"});
  }
  const std::string token = token_of(call.info());
  const std::int64_t until_ns = limit_of(call.info());
  read(request, token, until_ns, [call = std::move(call)](Upstream::Answer answer) mutable {
    respond(std::move(call), std::move(answer));
  });
}

void KvService::read(const client::RangeRequest& request, const std::string& token,
                     std::int64_t until_ns, Upstream::OnAnswer on_answer) {
  base::Clock& clock = upstream_.clients().own()->core().loop().clock();
  const std::int64_t now_ns = clock.monotonic_ns();
  // A cached answer ages during a pause of the proxy, too.
  const std::int64_t real_ns = now_ns + base::paused_ns(clock);
  client::RangeRequest serializable = request;
  serializable.serializable = true;
  std::string name = client::encode(serializable);
  if (request.serializable && token.empty()) {
    if (request.revision > 0 && request.revision < compacted_)
      return on_answer(tl::unexpected(compacted()));
    const base::SharedBytes* const known = cache_.find(name, real_ns);
    if (known != nullptr && !(orders_reads_ && revision_of(known->view()) < newest_)) {
      hits_.add(1);
      return on_answer(*known);
    }
    misses_.add(1);
  }
  const auto start = [this, request, token, name, until_ns, now_ns,
                      real_ns](Upstream::OnAnswer answered) {
    const ReadCache::Ticket ticket = cache_.begin_read(real_ns);
    auto keep = [this, request, token, name, ticket,
                 answered = std::move(answered)](Upstream::Answer answer) mutable {
      const auto keys = request.revision > 0
                            ? std::nullopt
                            : std::optional(KeyRange::of(request.key, request.range_end));
      if (answer && token.empty()) cache_.add(ticket, name, keys, *answer);
      note_size();
      answered(std::move(answer));
    };
    ask(request, token, std::max(until_ns, now_ns + kReadNs), std::move(keep));
  };
  const std::string reader = (request.serializable ? "s" : "l") + token + '\0' + name;
  shared_.add(reader, request.serializable, start, std::move(on_answer));
}

// With ordered reads an answer that is older than one before counts for nothing: a linearizable
// read takes its place, which is as new as all that was answered before it.
void KvService::ask(const client::RangeRequest& request, const std::string& token,
                    std::int64_t until_ns, Upstream::OnAnswer on_answer) {
  Upstream::Request asked{.method = client::RangeRequest::kMethod,
                          .message = base::SharedBytes(client::encode(request)),
                          .token = token,
                          .until_ns = until_ns};
  if (!orders_reads_) {
    upstream_.call(std::move(asked), std::move(on_answer));
    return;
  }
  auto check = [this, again = request, token, until_ns, newest = newest_,
                on_answer = std::move(on_answer)](Upstream::Answer answer) mutable {
    const std::int64_t revision = answer ? revision_of(answer->view()) : newest;
    newest_ = std::max(newest_, revision);
    if (revision >= newest || !std::exchange(again.serializable, false))
      return on_answer(std::move(answer));
    ask(again, token, until_ns, std::move(on_answer));
  };
  upstream_.call(std::move(asked), std::move(check));
}

// The answer may come before or after the write takes effect elsewhere: reads under way in between
// are not kept.
void KvService::write(const client::Method& method, rpc::UnaryCall call, Ranges ranges) {
  drop(ranges);
  Upstream::Request request = request_of(method, call);
  upstream_.call(std::move(request), [this, ranges = std::move(ranges),
                                      call = std::move(call)](Upstream::Answer answer) mutable {
    drop(ranges);
    respond(std::move(call), std::move(answer));
  });
}

void KvService::drop(const Ranges& ranges) {
  for (const auto& [key, range_end] : ranges) cache_.drop(KeyRange::of(key, range_end));
  note_size();
}

// The message is not decoded: its value may be large.
void KvService::put(rpc::UnaryCall call) {
  std::string_view key;
  (void)base::read_message("PutRequest", call.request().view(), [&](const base::WireField& field) {
    if (field.number == 1) base::set(key, field);
  });
  write(kPutMethod, std::move(call), {{std::string(key), ""}});
}

void KvService::delete_range(rpc::UnaryCall call) {
  client::DeleteRangeRequest request;
  (void)client::decode(call.request().view(), request);  // etcd refuses what is malformed
  write(client::DeleteRangeRequest::kMethod, std::move(call), {{request.key, request.range_end}});
}

void KvService::txn(rpc::UnaryCall call) {
  client::TxnRequest request;
  (void)client::decode(call.request().view(), request);
  Ranges ranges;
  add_written(request, ranges);
  write(client::TxnRequest::kMethod, std::move(call), std::move(ranges));
}

void KvService::compact(rpc::UnaryCall call) {
  client::CompactionRequest compaction;
  (void)client::decode(call.request().view(), compaction);
  Upstream::Request request = request_of(client::CompactionRequest::kMethod, call);
  upstream_.call(std::move(request), [this, revision = compaction.revision,
                                      call = std::move(call)](Upstream::Answer answer) mutable {
    if (answer) compacted_ = std::max(compacted_, revision);
    respond(std::move(call), std::move(answer));
  });
}

}  // namespace etcd::proxy
