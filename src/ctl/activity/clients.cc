#include <algorithm>
#include <memory>

#include "base/go_text.h"
#include "base/hex.h"
#include "base/json_writer.h"
#include "ctl/activity/client_lists.h"
#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kClientsHelp =
    R"(Shows the busiest clients, prefixes or keys of all members, or slow watches.
Go's etcd does not record them. With authentication it needs the role root.

Columns:
  CONNS                open connections
  REQUESTS/S, BYTES/S  calls and stream messages in the last 5 to 10 s, and their bytes
  BUSY                 the time that the member spends on the client; 100% is one core
  WAITING              the client's queued requests; a flood shows here
  REQUESTS, ERRORS     totals
  MOSTLY               the method that the client has called most
  ISSUER, EXPIRES      of the client's certificate
  STATE                how a certificate would fare now, or why handshakes were rejected
  CALLS, KEYS, BYTES   estimates for a prefix or key in the last 10 to 20 s
  REVISIONS BEHIND     revisions whose events the watch has not received yet
  UNSENT               bytes that wait on the watch's stream
  READING              "stopped" if the client has not read its stream for a second

Examples:
  etcdctl clients
  etcdctl clients --by prefix --limit 5
  etcdctl clients --by certificate
  etcdctl clients --watches)";

struct ClientsOptions {
  std::string by = "client";
  bool watches = false;
  std::uint64_t limit = 20;
};

Answer<ClientList> chosen_list(const ClientsOptions& options) {
  if (options.watches && options.by != "client") {
    return cli::bad_arguments("--watches and --by cannot be used together");
  }
  if (options.watches) return ClientList::kWatches;
  if (options.by == "client") return ClientList::kClients;
  if (options.by == "prefix") return ClientList::kPrefixes;
  if (options.by == "key") return ClientList::kKeys;
  if (options.by == "certificate") return ClientList::kCertificates;
  return cli::bad_arguments("--by must be client, prefix, key or certificate");
}

std::string pages_as_json(const std::vector<MemberPage>& pages) {
  base::JsonWriter json;
  json.begin_object().key("members").begin_array();
  for (const MemberPage& page : pages) {
    json.begin_object().key("name").text(page.name).key("id").text(base::hex_number(page.id));
    json.key("go").boolean(page.is_go);
    if (page.error.empty()) {
      json.key("page").raw(base::trimmed(page.body));
    } else {
      json.key("error").text(page.error);
    }
    json.end_object();
  }
  return json.end_array().end_object().take();
}

cli::Outcome show_clients(Session& session, const ClientsOptions& options) {
  TRY_ASSIGN(const ClientList list, chosen_list(options));
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson, cli::Format::kTable}));
  reach::Cluster cluster(session);
  TRY(cluster.list_members());
  const base::Duration timeout = session.options().command_timeout;
  cluster.sample(timeout);
  auto pages = cluster.read_pages(page_of(list), timeout);
  const auto rows = merge_rows(list, pages, options.limit == 0 ? SIZE_MAX : options.limit);
  const bool has_none = std::ranges::all_of(pages, [](auto& page) { return !page.error.empty(); });
  if (session.format() == cli::Format::kJson) {
    cli::print_line(pages_as_json(pages));
  } else {
    cli::print((has_none ? "" : client_table(list, rows)) + missing_members(pages));
  }
  if (has_none) return cli::failed(cli::kExitError, "no member has shown its clients");
  if (std::ranges::all_of(pages, [](auto& page) { return page.error.empty() || page.is_go; })) {
    return {};
  }
  return cli::failed(cli::kExitError, "some members have not shown their clients");
}

}  // namespace

cli::Command clients_command(Session& session) {
  const auto options = std::make_shared<ClientsOptions>();
  return {.use = "clients [options]",
          .summary = "Shows the busiest clients, prefixes or keys of all members, or slow watches",
          .description = kClientsHelp,
          .group = kClusterCommands,
          .flags = {{.name = "by",
                     .value = &options->by,
                     .help = "what to list: client, prefix, key or certificate",
                     .choices = {"client", "prefix", "key", "certificate"}},
                    {.name = "watches",
                     .value = &options->watches,
                     .help = "list the watches that are furthest behind"},
                    {.name = "limit",
                     .value = &options->limit,
                     .help = "number of rows in the table; 0: all"}},
          .run = [&session, options](const cli::Arguments&) {
            return show_clients(session, *options);
          }};
}

}  // namespace etcd::ctl
