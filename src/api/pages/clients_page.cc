#include "api/pages/clients_page.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

#include "api/pages/certificate_lists.h"
#include "base/escaped_text.h"
#include "base/json_writer.h"
#include "mvcc/key_groups.h"

namespace etcd::api {

namespace {

// Returns the entries of `map`. The first kMaxRowsOfClientsPage have the highest ranks, in order.
template <typename Map, typename Rank>
auto busiest_first(const Map& map, Rank rank) {
  std::vector<const typename Map::value_type*> rows;
  for (const auto& entry : map) rows.push_back(&entry);
  const auto shown = static_cast<std::ptrdiff_t>(std::min(rows.size(), kMaxRowsOfClientsPage));
  std::partial_sort(
      rows.begin(), rows.begin() + shown, rows.end(),
      [&](const auto* a, const auto* b) { return rank(a->second) > rank(b->second); });
  return rows;
}

// `write_row` gets the writer, a key and its value.
template <typename Rows, typename WriteRow>
void append_busiest(base::JsonWriter& json, const Rows& rows, WriteRow write_row) {
  json.begin_array();
  for (std::size_t i = 0; i < std::min(rows.size(), kMaxRowsOfClientsPage); ++i) {
    json.begin_object();
    write_row(json, rows[i]->first, rows[i]->second);
    json.end_object();
  }
  json.end_array();
}

std::uint64_t rounded_count(double value) {
  return static_cast<std::uint64_t>(std::llround(std::max(value, 0.0)));
}

template <typename Number>
void append_usage(base::JsonWriter& json, const rpc::UsageIn<Number>& usage) {
  json.begin_object();
  const auto write = [&](std::string_view key, Number value, double unit = 1) {
    json.field(key, rounded_count(static_cast<double>(value) / unit));
  };
  write("requests", usage.requests);
  write("errors", usage.errors);
  write("bytes_received", usage.bytes_received);
  write("bytes_sent", usage.bytes_sent);
  write("busy_us", usage.busy_ns, 1000);
  write("waited_us", usage.waited_ns, 1000);
  json.end_object();
}

void append_methods(base::JsonWriter& json, const rpc::ClientUsage& usage,
                    const rpc::ServiceTable& services) {
  json.begin_object();
  for (const auto& method : services.methods()) {
    const std::int64_t requests = usage.requests_by_method[method->index];
    if (requests <= 0) continue;
    const std::string service = method->service.substr(method->service.rfind('.') + 1);
    json.field(service + '/' + method->name, static_cast<std::uint64_t>(requests));
  }
  json.end_object();
}

void write_clients(base::JsonWriter& json, const rpc::Server& server,
                   const CertificateLists& certificates) {
  rpc::ClientsUsage all = server.clients();
  // A client whose writes wait for its window causes more work than the loops see.
  const auto rows = busiest_first(all.clients, [](const rpc::ClientUsage& usage) {
    return std::tuple(usage.rate.busy_ns + usage.rate.waited_ns, usage.total.requests);
  });
  json.key("clients");
  append_busiest(json, rows, [&](base::JsonWriter& row, auto, const rpc::ClientUsage& usage) {
    row.field("client", usage.client.text());
    row.field("name", base::escaped_text(usage.client.name));
    row.field("host", usage.client.host);
    row.field("connections", usage.connections);
    if (usage.common_name)
      certificates.write_for_client(row, usage.client.host, *usage.common_name);
    row.key("total");
    append_usage(row, usage.total);
    row.key("per_second");
    append_usage(row, usage.rate);
    row.key("methods");
    append_methods(row, usage, server.services());
  });
  for (std::size_t i = kMaxRowsOfClientsPage; i < rows.size(); ++i) {
    all.others += rows[i]->second.total;
  }
  json.key("others");
  append_usage(json, all.others);
}

void write_load(base::JsonWriter& json, const KeyLoad& load) {
  json.field("calls", static_cast<std::uint64_t>(load.calls));
  json.field("keys", static_cast<std::uint64_t>(load.keys));
  json.field("bytes", static_cast<std::uint64_t>(load.bytes));
}

void write_busy_keys(base::JsonWriter& json, const Context& context) {
  const std::chrono::nanoseconds now(context.clock.monotonic_ns());
  BusyKeysReport report;
  for (const auto& lane : context.lanes.all()) lane->busy_keys().add_to(report, now);
  const auto prefixes =
      report.prefixes(mvcc::GroupNames(mvcc::groups_below(context.node.view()->index(), {})));
  const auto score = [](const KeyLoad& load) { return load.score(); };
  json.field("sampled_ms",
             static_cast<std::uint64_t>(BusyKeys::span(now) / std::chrono::milliseconds(1)));
  json.key("prefixes");
  append_busiest(json, busiest_first(prefixes, score),
                 [](base::JsonWriter& row, const auto& name, const KeyLoad& load) {
                   row.field("client", name.client);
                   row.field("method", name.method);
                   row.field("prefix", base::escaped_text(name.prefix));
                   write_load(row, load);
                 });
  json.key("keys");
  append_busiest(json, busiest_first(report.keys, score),
                 [](base::JsonWriter& row, const std::string& key, const KeyLoad& load) {
                   row.field("key", base::escaped_text(key));
                   write_load(row, load);
                 });
}

}  // namespace

std::string clients_json(const Context& context, const rpc::Server& server) {
  base::JsonWriter json;
  json.begin_object();
  const CertificateLists certificates(context);
  write_clients(json, server, certificates);
  write_busy_keys(json, context);
  certificates.write(json);
  return json.end_object().take();
}

}  // namespace etcd::api
