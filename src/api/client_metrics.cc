#include "api/client_metrics.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace etcd::api {

namespace {

constexpr const char* kClientRequests = "etcdpp_client_requests_total";
constexpr const char* kClientBytes = "etcdpp_client_bytes_total";
constexpr const char* kClientBusy = "etcdpp_client_busy_seconds_total";
constexpr const char* kClientWaited = "etcdpp_client_waited_seconds_total";

// A counter must not go down, but an account begins anew if its client was away for long.
rpc::Usage growth_of(rpc::Usage now, const rpc::Usage& before) {
  now.combine(before, [](std::int64_t& value, std::int64_t old) {
    value = std::max<std::int64_t>(value - old, 0);
  });
  return now;
}

}  // namespace

void ClientMetrics::name_busy_clients(const rpc::ClientsUsage& usage) {
  if (named_.size() == kMaxNamed) return;
  rpc::UsageRate all;
  for (const auto& [id, client] : usage.clients) all += client.rate;
  std::vector<const rpc::ClientUsage*> busy;
  for (const auto& [id, client] : usage.clients) {
    const rpc::UsageRate& rate = client.rate;
    const bool is_busy = rate.requests >= all.requests / 100 ||
                         (rate.busy_ns > 0 && rate.busy_ns >= all.busy_ns / 100);
    if (rate.requests > 0 && is_busy) busy.push_back(&client);
  }
  std::ranges::sort(busy, std::greater(), [](const auto* client) { return client->rate.busy_ns; });
  for (const rpc::ClientUsage* client : busy) {
    if (named_.size() == kMaxNamed) return;
    named_.try_emplace(client->client.id, Series{client->client.text()});
  }
}

void ClientMetrics::drop_names() {
  for (const auto& [id, series] : std::exchange(named_, {})) {
    for (const char* name : {kClientRequests, kClientBytes, kClientBusy, kClientWaited})
      metrics_.remove(name, {{"client", series.label}});
  }
}

// The earlier work of a client that has just got its name stays in `other`, too.
void ClientMetrics::update(const rpc::ClientsUsage& usage) {
  rpc::Usage all = usage.others;
  for (const auto& [id, client] : usage.clients) all += client.total;
  rpc::Usage of_named;
  for (auto& [id, series] : named_) {
    const auto found = usage.clients.find(id);
    const rpc::Usage total = found != usage.clients.end() ? found->second.total : rpc::Usage();
    const rpc::Usage more = growth_of(total, series.counted);
    series.counted = total;
    of_named += more;
    count(series.label, more);
  }
  count("other", growth_of(growth_of(all, counted_), of_named));
  counted_ = all;
}

void ClientMetrics::count(const std::string& label, const rpc::Usage& more) {
  const auto add = [&](const char* name, const char* help, std::int64_t amount, double unit) {
    metrics_.counter(name, help, {{"client", label}}).add(static_cast<double>(amount) / unit);
  };
  add(kClientRequests, "How many calls and stream messages a client has sent.", more.requests, 1);
  add(kClientBytes, "Bytes of the messages from and to a client.",
      more.bytes_received + more.bytes_sent, 1);
  add(kClientBusy, "How long the event loops and read threads have worked for a client.",
      more.busy_ns, 1e9);
  add(kClientWaited, "How long the work of a client has waited for its turn.", more.waited_ns, 1e9);
}

}  // namespace etcd::api
