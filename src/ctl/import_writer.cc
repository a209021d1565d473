#include "ctl/import_writer.h"

#include <utility>

#include "client/call_all.h"
#include "kube/write_order.h"

namespace etcd::ctl {

namespace {

// Keys are collected first, since the client makes no progress while the command waits for input.
constexpr std::size_t kMaxReadyKeys = 16 * client::kMaxRequestsInFlight;
constexpr std::size_t kMaxReadyBytes = 4 * client::kMaxBytesInFlight;

kube::Object object_of(const client::PutRequest& request) {
  return {request.value, kube::is_namespace_key(request.key)};
}

}  // namespace

void ImportWriter::Puts::add(client::PutRequest request) {
  bytes += request.key.size() + request.value.size();
  const auto [at, is_new] = index_of.emplace(request.key, requests.size());
  if (is_new) requests.emplace_back();
  requests[at->second] = std::move(request);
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
  if (!outcome_) return outcome_;
  const auto request_of = [&](std::size_t i) -> client::SizedRequest<client::PutRequest> {
    const std::size_t bytes = requests[i].key.size() + requests[i].value.size();
    return {std::move(requests[i]), bytes};
  };
  const auto written = client::call_all<client::PutRequest>(client_, requests.size(), request_of);
  if (!written) outcome_ = fail(failure_of(written.error()));
  return outcome_;
}

}  // namespace etcd::ctl
