#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/hex.h"
#include "base/json_writer.h"
#include "base/log.h"
#include "base/url.h"
#include "cli/terminal.h"
#include "ctl/activity/client_lists.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "reach/cluster.h"

namespace etcd::ctl {

namespace {

using reach::MemberSample;

constexpr std::size_t kTopClients = 5;

constexpr std::string_view kTopHelp =
    R"(Shows role, write rate, size, alarms and server of each member, and updates them.
On a terminal, it also shows the busiest clients; see "etcdctl clients --help".

Columns:
  REVS/S, ENTRIES/S  new revisions and raft entries a second; reads do not count
  BEHIND             entries that the member has not applied yet
  STATUS TOOK        the time of one Status call, not the latency of clients
  DB IN USE          the bytes in use, and the size of the file
  SERVER             etcd++ or Go's etcd, with its version

Examples:
  etcdctl top
  etcdctl top --count 1 -w table
  etcdctl top --interval 10s -w json)";

struct TopOptions {
  base::Duration interval = std::chrono::seconds(2);
  std::int64_t count = 0;
};

// A sample, with the figures that follow from other samples.
struct TopRow {
  MemberSample sample;
  std::optional<std::uint64_t> revisions_per_second = {};
  std::optional<std::uint64_t> entries_per_second = {};
  std::uint64_t entries_behind = 0;
};

std::optional<std::uint64_t> rate(std::int64_t increase, std::int64_t elapsed_ns) {
  if (elapsed_ns <= 0 || increase < 0) return std::nullopt;
  return std::llround(static_cast<double>(increase) * 1e9 / static_cast<double>(elapsed_ns));
}

// `before` is empty, or has the same members in the same order.
std::vector<TopRow> rows_of(const std::vector<MemberSample>& samples,
                            const std::vector<MemberSample>& before) {
  std::uint64_t newest_entry = 0;
  for (const MemberSample& sample : samples) {
    if (sample.status) newest_entry = std::max(newest_entry, sample.status->raftIndex);
  }
  std::vector<TopRow> rows;
  for (std::size_t i = 0; i < samples.size(); ++i) {
    TopRow& row = rows.emplace_back(TopRow{samples[i]});
    const auto& status = samples[i].status;
    if (!status) continue;
    row.entries_behind = newest_entry - std::min(newest_entry, status->raftAppliedIndex);
    if (before.empty() || !before[i].status) continue;
    const client::StatusResponse& old = *before[i].status;
    const std::int64_t elapsed_ns = samples[i].at_ns - before[i].at_ns;
    row.revisions_per_second = rate(status->header.revision - old.header.revision, elapsed_ns);
    row.entries_per_second =
        rate(static_cast<std::int64_t>(status->raftIndex - old.raftIndex), elapsed_ns);
  }
  return rows;
}

std::string role_of(const MemberSample& sample) {
  if (!sample.status) return "down";
  const client::StatusResponse& status = *sample.status;
  if (status.isLearner) return "learner";
  return status.leader == status.header.member_id ? "leader"
         : status.leader == 0                     ? "no leader"
                                                  : "follower";
}

std::string server_of(const client::StatusResponse& status) {
  return status.etcdpp_version.empty() ? "etcd " + status.version
                                       : "etcd++ " + status.etcdpp_version;
}

std::vector<std::string> cells_of(const TopRow& row) {
  const MemberSample& sample = row.sample;
  if (!sample.status) return {sample.name, role_of(sample), "-", "-", "-", "-", "-", "", "-"};
  const client::StatusResponse& status = *sample.status;
  const auto text = [](std::optional<std::uint64_t> n) { return n ? std::to_string(*n) : "-"; };
  return {sample.name,
          role_of(sample),
          text(row.revisions_per_second),
          text(row.entries_per_second),
          std::to_string(row.entries_behind),
          base::format_duration(std::chrono::duration_cast<std::chrono::microseconds>(sample.took)),
          base::human_bytes(static_cast<std::uint64_t>(status.dbSizeInUse)) + " of " +
              base::human_bytes(static_cast<std::uint64_t>(status.dbSize)),
          base::join(status.errors, ", "),
          server_of(status)};
}

// Errors are long, so they follow the table.
void print_top_table(const std::vector<TopRow>& rows) {
  std::vector<std::vector<std::string>> cells;
  std::string errors;
  for (const TopRow& row : rows) {
    cells.push_back(cells_of(row));
    if (!row.sample.status) errors += row.sample.name + ": " + row.sample.error + "\n";
  }
  cli::print(cli::table({"member", "role", "revs/s", "entries/s", "behind", "status took",
                         "db in use", "alarms", "server"},
                        cells));
  cli::print(errors);
}

void print_top_lines(const std::string& time, const std::vector<TopRow>& rows) {
  constexpr std::array kLabels = {
      "", "role=", "revisions=", "entries=", "behind=", "took=", "db=", "alarms=", "server="};
  for (const TopRow& row : rows) {
    const std::vector<std::string> cells = cells_of(row);
    std::string line = time;
    for (std::size_t i = 0; i < cells.size(); ++i)
      line.append("\t").append(kLabels[i]).append(cells[i]);
    cli::print_line(row.sample.status ? line : line + "\terror=" + row.sample.error);
  }
}

void write_figures(base::JsonWriter& json, const TopRow& row,
                   const client::StatusResponse& status) {
  json.key("server").text(server_of(status));
  if (row.revisions_per_second) json.key("revisions_per_second").number(*row.revisions_per_second);
  if (row.entries_per_second) json.key("entries_per_second").number(*row.entries_per_second);
  json.key("entries_behind").number(row.entries_behind);
  json.key("status_took_us").number(row.sample.took / std::chrono::microseconds(1));
  json.key("db_in_use_bytes").number(status.dbSizeInUse).key("db_bytes").number(status.dbSize);
  json.key("alarms").begin_array();
  for (const std::string& alarm : status.errors) json.text(alarm);
  json.end_array();
}

void write_top_clients(base::JsonWriter& json, const std::vector<ClientRow>& clients) {
  json.key("clients").begin_array();
  for (const ClientRow& row : clients) {
    json.begin_object().key("member").text(row.cells[0]).key("client").text(row.cells[1]);
    json.key("requests_per_second").number(row.requests_per_second);
    json.key("busy_us_per_second").number(row.busy_us_per_second).end_object();
  }
  json.end_array();
}

void print_top_json(const std::string& time, const std::vector<TopRow>& rows,
                    const std::vector<ClientRow>& clients) {
  base::JsonWriter json;
  json.begin_object().key("time").text(time).key("members").begin_array();
  for (const TopRow& row : rows) {
    const MemberSample& sample = row.sample;
    json.begin_object().key("name").text(sample.name).key("id").text(base::hex_number(sample.id));
    json.key("role").text(role_of(sample));
    if (sample.status) {
      write_figures(json, row, *sample.status);
    } else {
      json.key("error").text(sample.error);
    }
    json.end_object();
  }
  write_top_clients(json.end_array(), clients);
  cli::print_line(json.end_object().str());
}

void print_update(cli::Format format, const TopOptions& options, const std::vector<TopRow>& rows,
                  std::vector<MemberPage> pages) {
  const std::string time = base::log_time(base::system_clock().wall_ns());
  const std::vector<ClientRow> clients = merge_rows(ClientList::kClients, pages, kTopClients);
  if (format == cli::Format::kJson) return print_top_json(time, rows, clients);
  if (cli::is_terminal(STDOUT_FILENO)) {
    cli::print("\x1b[H\x1b[2J" + time + "  every " + base::format_duration(options.interval) +
               "; stop with Ctrl-C\n");
  } else if (format != cli::Format::kTable) {
    return print_top_lines(time, rows);
  }
  print_top_table(rows);
  if (!clients.empty()) cli::print(client_table(ClientList::kClients, clients));
}

cli::Outcome top(Session& session, const TopOptions& options) {
  if (options.interval <= base::Duration(0))
    return cli::bad_arguments("--interval must be above 0");
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson, cli::Format::kTable}));
  reach::Cluster cluster(session);
  TRY(cluster.list_members());
  // Scripts read the plain format as one line for each member, so it has no clients.
  const bool shows_clients =
      session.format() != cli::Format::kSimple || cli::is_terminal(STDOUT_FILENO);
  std::vector<MemberSample> before;
  if (options.count == 1) {  // Rates need two samples.
    before = cluster.sample(options.interval);
    const base::Duration pause = std::chrono::seconds(1);
    if (!session.loop().run_for(std::min(options.interval, pause))) return {};
  }
  for (std::int64_t round = 1;; ++round) {
    const auto next_round = std::chrono::steady_clock::now() + options.interval;
    std::vector<MemberSample> samples = cluster.sample(options.interval);
    std::vector<MemberPage> pages;
    if (shows_clients) pages = cluster.read_pages(page_of(ClientList::kClients), options.interval);
    print_update(session.format(), options, rows_of(samples, before), std::move(pages));
    TRY(cli::flush());
    before = std::move(samples);
    if (round == options.count) return {};
    if (!session.loop().run_for(next_round - std::chrono::steady_clock::now())) return {};
  }
}

}  // namespace

cli::Command top_command(Session& session) {
  const auto options = std::make_shared<TopOptions>();
  return {
      .use = "top [options]",
      .summary = "Shows role, write rate, size, alarms and server of each member, and updates them",
      .description = kTopHelp,
      .group = kClusterCommands,
      .flags = {{.name = "interval", .value = &options->interval, .help = "time between updates"},
                {.name = "count",
                 .value = &options->count,
                 .help = "number of updates; 0: no limit"}},
      .run = [&session, options](const cli::Arguments&) { return top(session, *options); }};
}

}  // namespace etcd::ctl
