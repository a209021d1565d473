#include "api/clients_page.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

#include "base/escaped_text.h"
#include "cluster/json.h"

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

// `write_row` gets a JsonObject, a key and its value.
template <typename Rows, typename WriteRow>
void append_busiest(std::string& out, const Rows& rows, WriteRow write_row) {
  out += '[';
  for (std::size_t i = 0; i < std::min(rows.size(), kMaxRowsOfClientsPage); ++i) {
    if (i > 0) out += ',';
    cluster::JsonObject row(out);
    write_row(row, rows[i]->first, rows[i]->second);
    row.end();
  }
  out += ']';
}

std::uint64_t rounded_count(double value) {
  return static_cast<std::uint64_t>(std::llround(std::max(value, 0.0)));
}

template <typename Number>
void append_usage(std::string& out, const rpc::UsageIn<Number>& usage) {
  cluster::JsonObject json(out);
  const auto write = [&](std::string_view key, Number value, double unit = 1) {
    json.number(key, rounded_count(static_cast<double>(value) / unit));
  };
  write("requests", usage.requests);
  write("errors", usage.errors);
  write("bytes_received", usage.bytes_received);
  write("bytes_sent", usage.bytes_sent);
  write("busy_us", usage.busy_ns, 1000);
  write("waited_us", usage.waited_ns, 1000);
  json.end();
}

void append_methods(std::string& out, const rpc::ClientUsage& usage,
                    const rpc::ServiceTable& services) {
  cluster::JsonObject json(out);
  for (const auto& method : services.methods()) {
    const std::int64_t requests = usage.requests_by_method[method->index];
    if (requests <= 0) continue;
    const std::string service = method->service.substr(method->service.rfind('.') + 1);
    json.number(service + '/' + method->name, static_cast<std::uint64_t>(requests));
  }
  json.end();
}

void write_clients(cluster::JsonObject& page, std::string& out, const rpc::Server& server) {
  rpc::ClientsUsage all = server.clients();
  // A client whose writes wait for its window causes more work than the loops see.
  const auto rows = busiest_first(all.clients, [](const rpc::ClientUsage& usage) {
    return std::tuple(usage.rate.busy_ns + usage.rate.waited_ns, usage.total.requests);
  });
  page.key("clients");
  append_busiest(out, rows, [&](cluster::JsonObject& row, auto, const rpc::ClientUsage& usage) {
    row.text("client", usage.client.text());
    row.text("name", base::escaped_text(usage.client.name));
    row.text("host", usage.client.host);
    row.number("connections", usage.connections);
    row.key("total");
    append_usage(out, usage.total);
    row.key("per_second");
    append_usage(out, usage.rate);
    row.key("methods");
    append_methods(out, usage, server.services());
  });
  for (std::size_t i = kMaxRowsOfClientsPage; i < rows.size(); ++i) {
    all.others += rows[i]->second.total;
  }
  page.key("others");
  append_usage(out, all.others);
}

void write_load(cluster::JsonObject& row, const KeyLoad& load) {
  row.number("calls", static_cast<std::uint64_t>(load.calls));
  row.number("keys", static_cast<std::uint64_t>(load.keys));
  row.number("bytes", static_cast<std::uint64_t>(load.bytes));
}

void write_busy_keys(cluster::JsonObject& page, std::string& out, const Context& context) {
  const std::chrono::nanoseconds now(context.clock.monotonic_ns());
  BusyKeysReport report;
  for (const auto& lane : context.lanes.all()) lane->busy_keys().add_to(report, now);
  const auto score = [](const KeyLoad& load) { return load.score(); };
  page.number("sampled_ms",
              static_cast<std::uint64_t>(BusyKeys::span(now) / std::chrono::milliseconds(1)));
  page.key("prefixes");
  append_busiest(out, busiest_first(report.prefixes, score),
                 [](cluster::JsonObject& row, const auto& name, const KeyLoad& load) {
                   row.text("client", name.client);
                   row.text("method", name.method);
                   row.text("prefix", base::escaped_text(name.prefix));
                   write_load(row, load);
                 });
  page.key("keys");
  append_busiest(out, busiest_first(report.keys, score),
                 [](cluster::JsonObject& row, const std::string& key, const KeyLoad& load) {
                   row.text("key", base::escaped_text(key));
                   write_load(row, load);
                 });
}

}  // namespace

std::string clients_json(const Context& context, const rpc::Server& server) {
  std::string out;
  cluster::JsonObject page(out);
  write_clients(page, out, server);
  write_busy_keys(page, out, context);
  page.end();
  return out;
}

}  // namespace etcd::api
