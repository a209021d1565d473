#include "ctl/transfer/import_writer.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "cli/terminal.h"
#include "client/call_all.h"

namespace etcd::ctl {

namespace {

// Keys are collected first, since the client makes no progress while the command waits for input.
constexpr std::size_t kMaxReadyKeys = 16 * client::kMaxRequestsInFlight;
constexpr std::size_t kMaxReadyBytes = 4 * client::kMaxBytesInFlight;

cli::Outcome outcome_of_import(const Status& status) {
  return status ? cli::Outcome() : cli::failed(cli::kExitError, describe(status.error()));
}

}  // namespace

cli::Outcome ImportWriter::put(cli::ExportedKey key) {
  if (key.lease != 0) leases_.try_emplace(key.lease, ExportedLease{.ttl = key.ttl});
  client::PutRequest request{
      .key = std::move(key.key), .value = std::move(key.value), .lease = key.lease};
  if (objects_.is_for(request)) return outcome_of_import(objects_.add(request));
  if (is_dry_) return {};
  if (ready_keys_.contains(request.key)) TRY(write_ready());
  ready_keys_.insert(request.key);
  ready_bytes_ += request.key.size() + request.value.size();
  ready_.push_back(std::move(request));
  if (ready_.size() < kMaxReadyKeys && ready_bytes_ < kMaxReadyBytes) return {};
  return write_ready();
}

cli::Outcome ImportWriter::finish() {
  TRY(write_ready());
  TRY(outcome_of_import(objects_.plan()));
  if (is_dry_) {
    objects_.mention_controllers();
    return {};
  }
  return outcome_of_import(objects_.write(
      [this](std::vector<client::PutRequest>& requests) { return set_leases(requests); }));
}

cli::Outcome ImportWriter::write_ready() {
  ready_keys_.clear();
  ready_bytes_ = 0;
  return write(std::exchange(ready_, {}));
}

cli::Outcome ImportWriter::write(std::vector<client::PutRequest> requests) {
  if (!outcome_ || requests.empty()) return outcome_;
  const auto request_of = [&](std::size_t i) -> client::SizedRequest<client::PutRequest> {
    const std::size_t bytes = requests[i].key.size() + requests[i].value.size();
    return {std::move(requests[i]), bytes};
  };
  client::Result<void> written = set_leases(requests);
  if (written) written = client::call_all<client::PutRequest>(client_, requests.size(), request_of);
  if (!written) outcome_ = fail(failure_of(written.error()));
  return outcome_;
}

// A lease is granted only now, since it could expire while the objects wait. Keys that shared a
// lease do so again.
client::Result<void> ImportWriter::set_leases(std::vector<client::PutRequest>& requests) {
  for (client::PutRequest& request : requests) {
    if (request.lease == 0) continue;
    ExportedLease& lease = leases_.at(request.lease);
    const auto id = lease.id_here != 0 ? client::Result<std::int64_t>(lease.id_here)
                                       : lease_like(request.lease, lease.ttl);
    if (!id) return tl::unexpected(id.error());
    request.lease = lease.id_here = *id;
  }
  return keep_leases(requests);
}

// Returns the exported lease if it still lives in this cluster, and otherwise a new one.
client::Result<std::int64_t> ImportWriter::lease_like(std::int64_t exported_id, std::int64_t ttl) {
  const auto old = client_.call(client::LeaseTimeToLiveRequest{.ID = exported_id});
  if (old && old->TTL > 0 && old->grantedTTL == ttl) return exported_id;
  const auto granted = client_.call(client::LeaseGrantRequest{.TTL = ttl});
  if (!granted) return tl::unexpected(granted.error());
  granted_.insert(granted->ID);
  return granted->ID;
}

// A read of keys alone may leave out their leases.
client::Result<void> ImportWriter::keep_leases(std::vector<client::PutRequest>& requests) {
  const auto is_foreign = [this](std::int64_t id) { return id != 0 && !granted_.contains(id); };
  if (!may_find_leases_) {
    const auto listed = client_.call(client::LeaseLeasesRequest{});
    may_find_leases_ =
        !listed || std::ranges::any_of(listed->leases, is_foreign, &client::LeaseStatus::ID);
  }
  if (!*may_find_leases_) return {};
  std::unordered_map<std::string, std::int64_t> leases;
  const auto read = client::call_all<client::RangeRequest>(
      client_, requests.size(),
      [&](std::size_t i) -> client::SizedRequest<client::RangeRequest> {
        client::RangeRequest request;
        request.key = requests[i].key;
        return {std::move(request), requests[i].value.size()};
      },
      [&](const client::RangeResponse& response) {
        for (const client::KeyValue& kv : response.kvs) {
          if (is_foreign(kv.lease)) leases[kv.key] = kv.lease;
        }
      });
  for (client::PutRequest& request : requests) {
    if (const auto found = leases.find(request.key); found != leases.end())
      request.lease = found->second;
  }
  if (read || read.error().kind() != client::ErrorKind::kPermissionDenied) return read;
  cli::note("Warning: this user may not read the keys, so existing ones may lose their leases.");
  may_find_leases_ = false;
  return {};
}

}  // namespace etcd::ctl
