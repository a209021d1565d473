#include "ctl/activity/client_lists.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/go_text.h"
#include "base/json_reader.h"
#include "cli/output.h"
#include "cli/quoting.h"
#include "cli/terminal.h"
#include "text/format.h"

namespace etcd::ctl {

namespace {

// Reads the fields of one object, and keeps the first error.
class RowFields {
 public:
  RowFields(const base::JsonReader& object, Status& status) : object_(object), status_(status) {}

  std::uint64_t number(std::string_view key) const { return read<std::uint64_t>(key); }
  std::int64_t signed_number(std::string_view key) const { return read<std::int64_t>(key); }
  std::string text(std::string_view key) const { return read<std::string>(key); }
  bool flag(std::string_view key) const { return read<bool>(key); }

 private:
  template <typename Value>
  Value read(std::string_view key) const {
    Value value{};
    if (status_) status_ = object_.read(key, value);
    return value;
  }

  const base::JsonReader& object_;
  Status& status_;
};

std::string most_used_method(const base::JsonReader& methods, Status& status) {
  std::pair<std::uint64_t, std::string> most;
  for (const std::string& method : methods.keys()) {
    most = std::max(most, {RowFields(methods, status).number(method), method});
  }
  return most.second;
}

std::string percent_of_second(std::uint64_t microseconds) {
  return std::to_string(microseconds / 10'000) + '.' + std::to_string(microseconds / 1000 % 10) +
         '%';
}

Result<ClientRow> read_client_row(const base::JsonReader& object) {
  TRY_ASSIGN(const auto total_object, object.object("total"));
  TRY_ASSIGN(const auto rate_object, object.object("per_second"));
  TRY_ASSIGN(const auto methods, object.object("methods"));
  Status status;
  const RowFields client(object, status), total(total_object, status), rate(rate_object, status);
  ClientRow row{rate.number("busy_us") + rate.number("waited_us"),
                {client.text("client"), std::to_string(client.number("connections")),
                 std::to_string(rate.number("requests")),
                 base::human_bytes(rate.number("bytes_received") + rate.number("bytes_sent")),
                 percent_of_second(rate.number("busy_us")),
                 std::to_string(rate.number("waited_us") / 1'000'000),
                 std::to_string(total.number("requests")), std::to_string(total.number("errors")),
                 most_used_method(methods, status)},
                rate.number("requests"),
                rate.number("busy_us")};
  if (const std::string expires = client.text("expires"); !expires.empty())
    row.cells.append_range(std::array{client.text("issuer"), expires});
  TRY(status);
  return row;
}

// The rank follows KeyLoad::score() of the server.
Result<ClientRow> read_key_row(ClientList list, const base::JsonReader& object) {
  Status status;
  const RowFields load(object, status);
  ClientRow row{load.number("calls") + load.number("keys") / 100 + load.number("bytes") / 16'384,
                {}};
  if (list == ClientList::kKeys) {
    row.cells = {load.text("key")};
  } else {
    row.cells = {load.text("client"), load.text("method"), load.text("prefix")};
  }
  row.cells.push_back(std::to_string(load.number("calls")));
  row.cells.push_back(std::to_string(load.number("keys")));
  row.cells.push_back(base::human_bytes(load.number("bytes")));
  TRY(status);
  return row;
}

Result<ClientRow> read_watch_row(const base::JsonReader& object) {
  Status status;
  const RowFields watch(object, status);
  ClientRow row{watch.number("revisions_behind"),
                {watch.text("client"), std::to_string(watch.number("port")), watch.text("key"),
                 watch.text("range_end"), std::to_string(watch.number("revisions_behind")),
                 base::human_bytes(watch.number("unsent_bytes")),
                 watch.flag("stopped_reading") ? "stopped" : "yes"}};
  TRY(status);
  return row;
}

// Rejected handshakes rank first, then certificates that need attention, then the earliest expiry.
Result<ClientRow> read_certificate_row(const base::JsonReader& object) {
  Status status;
  const RowFields fields(object, status);
  const std::string name = fields.text("name");
  const std::string cause = fields.text("cause");
  const auto [urgency, state] = [&]() -> std::pair<std::uint64_t, std::string> {
    if (!cause.empty()) return {3, text::format("{} rejected: {}", fields.number("count"), cause)};
    if (fields.flag("is_revoked")) return {2, "revoked"};
    if (!fields.text("fault").empty()) return {2, "could not connect again"};
    if (fields.flag("has_older_ca")) return {1, "older CA"};
    return {0, "valid"};
  }();
  constexpr std::uint64_t kAllTimes = std::uint64_t{1} << 40;
  const auto expires_s = static_cast<std::uint64_t>(
      std::clamp<std::int64_t>(fields.signed_number("expires_s"), 0, kAllTimes - 1));
  ClientRow row{(urgency + 1) * kAllTimes - expires_s,
                {fields.text("use"), (name.empty() ? "" : name + '@') + fields.text("host"),
                 std::to_string(fields.number("connections")), fields.text("issuer"),
                 fields.text("expires"), state}};
  TRY(status);
  return row;
}

Result<ClientRow> read_row(ClientList list, const base::JsonReader& object) {
  switch (list) {
    case ClientList::kClients: return read_client_row(object);
    case ClientList::kWatches: return read_watch_row(object);
    case ClientList::kCertificates: return read_certificate_row(object);
    case ClientList::kPrefixes:
    case ClientList::kKeys: break;
  }
  return read_key_row(list, object);
}

std::vector<std::string_view> json_keys_of(ClientList list) {
  switch (list) {
    case ClientList::kClients: return {"clients"};
    case ClientList::kPrefixes: return {"prefixes"};
    case ClientList::kKeys: return {"keys"};
    case ClientList::kCertificates: return {"rejected", "certificates"};
    case ClientList::kWatches: break;
  }
  return {"watches"};
}

std::vector<std::string> headings_of(ClientList list) {
  switch (list) {
    case ClientList::kClients:
      return {"member", "client",  "conns",    "requests/s", "bytes/s",
              "busy",   "waiting", "requests", "errors",     "mostly"};
    case ClientList::kPrefixes:
      return {"member", "client", "method", "prefix", "calls", "keys", "bytes"};
    case ClientList::kKeys: return {"member", "key", "calls", "keys", "bytes"};
    case ClientList::kCertificates:
      return {"member", "port", "client", "conns", "issuer", "expires", "state"};
    case ClientList::kWatches: break;
  }
  return {"member", "client", "port", "key", "range end", "revisions behind", "unsent", "reading"};
}

Result<std::vector<ClientRow>> read_rows(ClientList list, const MemberPage& page) {
  TRY_ASSIGN(const auto document, base::JsonReader::parse(page.body));
  std::vector<ClientRow> rows;
  for (const std::string_view key : json_keys_of(list)) {
    TRY_ASSIGN(const auto objects, document.objects(key));
    for (const base::JsonReader& object : objects) {
      TRY_ASSIGN(ClientRow row, read_row(list, object));
      row.cells.insert(row.cells.begin(), page.name);
      for (std::string& cell : row.cells) cell = cli::on_one_line(cell);
      rows.push_back(std::move(row));
    }
  }
  return rows;
}

}  // namespace

std::string page_of(ClientList list) {
  return list == ClientList::kWatches ? "/debug/watches" : "/debug/clients";
}

std::vector<ClientRow> merge_rows(ClientList list, std::vector<MemberPage>& pages,
                                  std::size_t limit) {
  std::vector<ClientRow> all;
  for (MemberPage& page : pages) {
    if (!page.error.empty()) continue;
    if (auto rows = read_rows(list, page)) {
      std::ranges::move(*rows, std::back_inserter(all));
    } else {
      page.body.clear();
      page.error = page_of(list) + " is not valid: " + rows.error().detail;
    }
  }
  std::ranges::stable_sort(all, std::greater(), &ClientRow::rank);
  if (all.size() > limit) all.resize(limit);
  return all;
}

std::string client_table(ClientList list, const std::vector<ClientRow>& rows) {
  std::vector<std::string> headings = headings_of(list);
  const auto has_certificate = [&](const auto& row) { return row.cells.size() > headings.size(); };
  if (std::ranges::any_of(rows, has_certificate))
    headings.insert(headings.end(), {"issuer", "expires"});
  std::vector<std::vector<std::string>> cells;
  for (const ClientRow& row : rows) cells.emplace_back(row.cells).resize(headings.size());
  return cli::table(headings, cells);
}

std::string missing_members(const std::vector<MemberPage>& pages) {
  std::string lines;
  for (const MemberPage& page : pages) {
    if (!page.error.empty()) lines += cli::on_one_line(page.name + ": " + page.error) + '\n';
  }
  return lines;
}

}  // namespace etcd::ctl
