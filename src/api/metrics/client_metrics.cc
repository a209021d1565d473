#include "api/metrics/client_metrics.h"

#include <algorithm>
#include <functional>
#include <map>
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

// The busiest client comes first.
std::vector<std::string> labels_of_busy_clients(const rpc::ClientsUsage& usage) {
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
  std::vector<std::string> labels;
  for (const rpc::ClientUsage* client : busy) labels.push_back(client->client.text());
  return labels;
}

}  // namespace

ClientMetrics::ClientMetrics(base::Metrics& metrics)
    : metrics_(metrics), names_([&metrics](const std::string& label) {
        for (const char* name : {kClientRequests, kClientBytes, kClientBusy, kClientWaited})
          metrics.remove(name, {{"client", label}});
      }) {}

void ClientMetrics::name_busy_clients(const rpc::ClientsUsage& usage,
                                      std::chrono::nanoseconds now) {
  for (const auto& [id, client] : usage.clients) {
    const rpc::Usage more = uncounted(client);
    if (more.requests > 0 || more.bytes_sent > 0) names_.note_active(client.client.text(), now);
  }
  names_.admit(labels_of_busy_clients(usage), kMaxNamed, now);
}

void ClientMetrics::update(const rpc::ClientsUsage& usage) {
  std::map<std::string, rpc::Usage> named;
  for (const std::string& label : names_.all()) named.try_emplace(label);
  rpc::Usage all = usage.others;
  for (const auto& [id, client] : usage.clients) {
    all += client.total;
    if (const auto found = named.find(client.client.text()); found != named.end())
      found->second += uncounted(client);
    counted_by_client_[id] = client.total;
  }
  std::erase_if(counted_by_client_,
                [&](const auto& entry) { return !usage.clients.contains(entry.first); });
  for (const auto& [label, more] : named) {
    count(label, more);
    counted_ += more;
  }
  count("other", growth_of(all, counted_));
  counted_ = all;
}

rpc::Usage ClientMetrics::uncounted(const rpc::ClientUsage& client) const {
  const auto before = counted_by_client_.find(client.client.id);
  if (before == counted_by_client_.end()) return client.total;
  return growth_of(client.total, before->second);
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
