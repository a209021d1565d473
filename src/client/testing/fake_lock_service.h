// FakeLockService: the keys, leases and watches of a FakeEtcd, as far as locks and elections use
// them. Leases do not expire by themselves: the test calls revoke().
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "client/testing/fake_etcd.h"

namespace etcd::client::testing {

class FakeLockService {
 public:
  explicit FakeLockService(FakeEtcd& etcd) {
    serve<LeaseGrantRequest>(etcd, [this](const LeaseGrantRequest& request) {
      leases_[++last_lease_] = request.TTL;
      return LeaseGrantResponse{.header = {}, .ID = last_lease_, .TTL = request.TTL, .error = {}};
    });
    serve<LeaseRevokeRequest>(etcd, [this](const LeaseRevokeRequest& request) {
      revoke(request.ID);
      return LeaseRevokeResponse{};
    });
    serve<RangeRequest>(etcd, [this](const RangeRequest& request) { return range(request); });
    serve<TxnRequest>(etcd, [this](const TxnRequest& request) { return txn(request); });
    serve_stream<LeaseKeepAliveRequest>(etcd, "/etcdserverpb.Lease/LeaseKeepAlive",
                                        &FakeLockService::renew);
    serve_stream<WatchRequest>(etcd, "/etcdserverpb.Watch/Watch", &FakeLockService::watch);
  }

  // Creates a key. Without a lease, it stands for a rival that holds the lock until erase().
  void put(const std::string& key, std::int64_t lease = 0) {
    KeyValue& kv = keys_.emplace_back();
    kv.key = key;
    kv.lease = lease;
    kv.create_revision = kv.mod_revision = ++revision_;
  }
  void erase(const std::string& key) {
    if (std::erase_if(keys_, [&](const KeyValue& kv) { return kv.key == key; }) == 0) return;
    deleted_at_[key] = ++revision_;
    for (auto& [watched, call] : watches_) {
      if (watched == key && delivers_events) send_deletion(call, key);
    }
  }
  void revoke(std::int64_t lease) {
    leases_.erase(lease);
    const auto attached = std::ranges::find(keys_, lease, &KeyValue::lease);
    if (attached != keys_.end()) erase(std::string(attached->key));
  }
  // Drops the history, and cancels all watches as if they had fallen behind.
  void compact() {
    compacted_ = ++revision_;
    for (auto& [key, call] : std::exchange(watches_, {})) send_compacted(call);
  }

  const std::vector<KeyValue>& keys() const { return keys_; }  // the oldest first
  std::int64_t last_lease() const { return last_lease_; }
  int renewals() const { return renewals_; }
  bool is_watched(const std::string& key) const {
    return std::ranges::any_of(watches_, [&](const auto& one) { return one.first == key; });
  }

  bool delivers_events = true;

 private:
  template <typename Request, typename Handler>
  static void serve(FakeEtcd& etcd, Handler handler) {
    etcd.on<Request>([handler](const Request& request, const rpc::Metadata&) {
      return answer_with(handler(request));
    });
  }

  template <typename Request>
  void serve_stream(FakeEtcd& etcd, std::string_view path,
                    void (FakeLockService::*handler)(const Request&, rpc::StreamCall&)) {
    etcd.on_stream(path, [this, handler](rpc::StreamCall call) {
      call.set_events({.on_message = [this, handler, call](const base::SharedBytes& bytes) mutable {
        Request request;
        decode(bytes.view(), request);
        (this->*handler)(request, call);
        call.read(1);
      }});
      call.read(1);
    });
  }

  RangeResponse range(const RangeRequest& request) const {
    RangeResponse response;
    response.header.revision = revision_;
    for (const KeyValue& kv : keys_) {
      const bool is_in_range =
          kv.key == request.key || (kv.key > request.key && kv.key < request.range_end);
      const bool is_too_new =
          request.max_create_revision != 0 && kv.create_revision > request.max_create_revision;
      if (is_in_range && !is_too_new) response.kvs.push_back(kv);
    }
    if (request.sort_order == SortOrder::kDescend) std::ranges::reverse(response.kvs);
    if (request.limit == 1 && !response.kvs.empty()) response.kvs.resize(1);
    return response;
  }

  TxnResponse txn(const TxnRequest& request) {
    TxnResponse response;
    response.succeeded = true;
    for (const RequestOp& operation : request.success) {
      ResponseOp& result = response.responses.emplace_back();
      if (operation.request_range) result.response_range = range(*operation.request_range);
      if (!operation.request_put) continue;
      put(operation.request_put->key, operation.request_put->lease);
      result.response_put.emplace();
    }
    response.header.revision = revision_;
    return response;
  }

  void renew(const LeaseKeepAliveRequest& request, rpc::StreamCall& call) {
    ++renewals_;
    LeaseKeepAliveResponse response;
    response.ID = request.ID;
    response.TTL = leases_.contains(request.ID) ? leases_[request.ID] : 0;
    (void)call.send(base::Rope(encode(response)));
  }

  void watch(const WatchRequest& request, rpc::StreamCall& call) {
    if (!request.create_request) return;
    const std::string& key = request.create_request->key;
    const std::int64_t start = request.create_request->start_revision;
    WatchResponse created;
    created.created = true;
    (void)call.send(base::Rope(encode(created)));
    if (start < compacted_) return send_compacted(call);
    watches_.emplace_back(key, call);
    if (deleted_at_[key] >= start && delivers_events) send_deletion(call, key);
  }

  void send_deletion(rpc::StreamCall& call, const std::string& key) {
    WatchResponse response;
    Event& event = response.events.emplace_back();
    event.type = EventType::kDelete;
    event.kv.key = key;
    event.kv.mod_revision = response.header.revision = deleted_at_[key];
    (void)call.send(base::Rope(encode(response)));
  }

  void send_compacted(rpc::StreamCall& call) const {
    WatchResponse response;
    response.canceled = true;
    response.compact_revision = compacted_;
    (void)call.send(base::Rope(encode(response)));
  }

  std::int64_t revision_ = 1;
  std::int64_t compacted_ = 0;
  std::vector<KeyValue> keys_;
  std::map<std::string, std::int64_t> deleted_at_;
  std::map<std::int64_t, std::int64_t> leases_;  // the TTL of each id
  std::int64_t last_lease_ = 0;
  int renewals_ = 0;
  std::vector<std::pair<std::string, rpc::StreamCall>> watches_;
};

}  // namespace etcd::client::testing
