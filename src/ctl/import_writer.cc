#include "ctl/import_writer.h"

#include <algorithm>
#include <utility>

#include "cli/terminal.h"
#include "client/call_all.h"
#include "kube/write_order.h"

namespace etcd::ctl {

namespace {

// Keys are collected first, since the client makes no progress while the command waits for input.
constexpr std::size_t kMaxReadyKeys = 16 * client::kMaxRequestsInFlight;
constexpr std::size_t kMaxReadyBytes = 4 * client::kMaxBytesInFlight;

kube::Object object_of(const client::PutRequest& request) {
  return kube::object_at(request.key, request.value);
}

}  // namespace

void ImportWriter::Puts::add(client::PutRequest request) {
  bytes += request.key.size() + request.value.size();
  const auto [at, is_new] = index_of.emplace(request.key, requests.size());
  if (is_new) requests.emplace_back();
  requests[at->second] = std::move(request);
}

Answer<std::int64_t> ImportWriter::grant(std::int64_t ttl) {
  const auto granted = client_.call(client::LeaseGrantRequest{.TTL = ttl});
  if (!granted) return fail(failure_of(granted.error()));
  granted_.insert(granted->ID);
  return granted->ID;
}

cli::Outcome ImportWriter::put(client::PutRequest request) {
  if (waiting_.index_of.contains(request.key) || !kube::may_come_first(object_of(request))) {
    waiting_.add(std::move(request));
    return {};
  }
  if (ready_.index_of.contains(request.key)) TRY(write_ready());
  ready_.add(std::move(request));
  if (ready_.requests.size() < kMaxReadyKeys && ready_.bytes < kMaxReadyBytes) return {};
  return write_ready();
}

std::size_t ImportWriter::drop_volumes() {
  Puts all = std::exchange(waiting_, {});
  for (client::PutRequest& request : all.requests) {
    if (!object_of(request).is_volume) waiting_.add(std::move(request));
  }
  return all.requests.size() - waiting_.requests.size();
}

cli::Outcome ImportWriter::finish() {
  TRY(write_ready());
  std::vector<kube::Object> objects;
  objects.reserve(waiting_.requests.size());
  for (const client::PutRequest& request : waiting_.requests) objects.push_back(object_of(request));
  for (const kube::Step& step : kube::write_order(objects)) {
    if (step.needs_pause && !client_.loop().run_for(kube::kCachePause))
      return cli::failed(cli::kExitError, "context canceled");
    std::vector<client::PutRequest> requests;
    requests.reserve(step.objects.size());
    for (const std::size_t i : step.objects) requests.push_back(std::move(waiting_.requests[i]));
    TRY(write(std::move(requests)));
  }
  return {};
}

cli::Outcome ImportWriter::write_ready() {
  return write(std::exchange(ready_, {}).requests);
}

cli::Outcome ImportWriter::write(std::vector<client::PutRequest> requests) {
  if (!outcome_ || requests.empty()) return outcome_;
  const auto request_of = [&](std::size_t i) -> client::SizedRequest<client::PutRequest> {
    const std::size_t bytes = requests[i].key.size() + requests[i].value.size();
    return {std::move(requests[i]), bytes};
  };
  client::Result<void> written = keep_leases(requests);
  if (written) written = client::call_all<client::PutRequest>(client_, requests.size(), request_of);
  if (!written) outcome_ = fail(failure_of(written.error()));
  return outcome_;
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
