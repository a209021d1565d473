#include "client/lease.h"

#include <memory>

#include "cli/numbers.h"
#include "client/core.h"
#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

// `lease timetolive` and `lease list` have another exit status for failures than other commands.
cli::Failure lost_connection(cli::Failure failure) {
  if (failure.exit_status == cli::kExitError) failure.exit_status = cli::kExitNoConnection;
  return failure;
}

Answer<std::int64_t> lease_of(const std::string& text) {
  const auto id = cli::parse_lease(text);
  if (!id)
    return cli::bad_arguments("bad lease ID arg (" + id.error().detail + "), expecting ID in Hex");
  return *id;
}

// In JSON, responses about leases have the header's fields at the top level. In protobuf, only the
// header is printed.
base::JsonWriter begin_json(const client::ResponseHeader& header) {
  base::JsonWriter json;
  json.begin_object();
  client::each_field(header, JsonFields(json));
  return json;
}

template <typename Response>
void show_lease(const Session& session, const Response& response, const Views& views,
                const std::function<void(base::JsonWriter&)>& add_json) {
  if (session.format() == cli::Format::kProtobuf)
    return cli::print(client::encode(response.header));
  if (session.format() != cli::Format::kJson) return show(session, response, views);
  base::JsonWriter json = begin_json(response.header);
  add_json(json);
  json.end_object();
  cli::print_line(json.str());
}

std::string lease_field(std::int64_t id, bool hex) {
  return cli::field("ID", hex ? lease_text(id) : std::to_string(id));
}

cli::Outcome grant(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("lease grant command needs TTL argument");
  const auto ttl = cli::parse_decimal(arguments[0]);
  if (!ttl) return cli::bad_arguments("bad TTL (" + ttl.error().detail + ")");
  TRY(session.begin(kAllButTable));
  const auto response = session.call(client::LeaseGrantRequest{.TTL = *ttl});
  if (!response) {
    return cli::failed(response.error().exit_status,
                       "failed to grant lease (" + response.error().text + ")");
  }
  show_lease(session, *response,
             {.simple =
                  [&] {
                    cli::print_line("lease " + lease_text(response->ID) + " granted with TTL(" +
                                    std::to_string(response->TTL) + "s)");
                  },
              .fields =
                  [&] {
                    cli::print(lease_field(response->ID, session.options().hex) +
                               cli::number_field("TTL", response->TTL));
                  }},
             [&](base::JsonWriter& json) {
               json.key("ID")
                   .number(response->ID)
                   .key("TTL")
                   .number(response->TTL)
                   .key("Error")
                   .text(response->error);
             });
  return {};
}

cli::Outcome revoke(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("lease revoke command needs 1 argument");
  TRY_ASSIGN(const std::int64_t id, lease_of(arguments[0]));
  TRY(session.begin({cli::Format::kSimple, cli::Format::kFields, cli::Format::kJson}));
  const auto response = session.call(client::LeaseRevokeRequest{id});
  if (!response) {
    return cli::failed(response.error().exit_status,
                       "failed to revoke lease (" + response.error().text + ")");
  }
  show(session, *response,
       {.simple = [&] { cli::print_line("lease " + lease_text(id) + " revoked"); }});
  return {};
}

std::string time_left(const client::LeaseTimeToLiveResponse& response, bool with_keys) {
  const std::string lease = "lease " + lease_text(response.ID);
  if (response.grantedTTL == 0 && response.TTL == -1) return lease + " already expired";
  std::string text = lease + " granted with TTL(" + std::to_string(response.grantedTTL) +
                     "s), remaining(" + std::to_string(response.TTL) + "s)";
  if (!with_keys) return text;
  std::string keys;
  for (const std::string& key : response.keys) keys += (keys.empty() ? "" : " ") + key;
  return text + ", attached keys([" + keys + "])";
}

cli::Outcome time_to_live(Session& session, bool with_keys, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("lease timetolive command needs lease ID as argument");
  TRY_ASSIGN(const std::int64_t id, lease_of(arguments[0]));
  TRY(session.begin(kAllButTable));
  const auto response = session.call(client::LeaseTimeToLiveRequest{id, with_keys});
  if (!response) return fail(lost_connection(response.error()));
  const auto print_fields = [&] {
    cli::print(lease_field(response->ID, session.options().hex) +
               cli::number_field("TTL", response->TTL) +
               cli::number_field("GrantedTTL", response->grantedTTL));
    for (const std::string& key : response->keys) cli::print(cli::quoted_field("Key", key));
  };
  const auto add_json = [&](base::JsonWriter& json) {
    json.key("id").number(response->ID).key("ttl").number(response->TTL);
    json.key("granted-ttl").number(response->grantedTTL).key("keys");
    if (response->keys.empty()) {
      json.raw("null");
      return;
    }
    json.begin_array();
    for (const std::string& key : response->keys) json.base64(key);
    json.end_array();
  };
  show_lease(session, *response,
             {.simple = [&] { session.print_bytes_line(time_left(*response, with_keys)); },
              .fields = print_fields},
             add_json);
  return {};
}

cli::Outcome list_leases(Session& session) {
  TRY(session.begin(kAllButTable));
  const auto response = session.call(client::LeaseLeasesRequest{});
  if (!response) return fail(lost_connection(response.error()));
  const auto print_simple = [&] {
    cli::print_line("found " + std::to_string(response->leases.size()) + " leases");
    for (const client::LeaseStatus& lease : response->leases) cli::print_line(lease_text(lease.ID));
  };
  const auto print_fields = [&] {
    for (const client::LeaseStatus& lease : response->leases)
      cli::print(lease_field(lease.ID, session.options().hex));
  };
  show_lease(session, *response, {.simple = print_simple, .fields = print_fields},
             [&](base::JsonWriter& json) {
               json.key("leases").begin_array();
               for (const client::LeaseStatus& lease : response->leases) {
                 json.begin_object().key("id").number(lease.ID).end_object();
               }
               json.end_array();
             });
  return {};
}

void print_renewal(const Session& session, const client::LeaseKeepAliveResponse& response) {
  show_lease(session, response,
             {.simple =
                  [&] {
                    cli::print_line("lease " + lease_text(response.ID) + " keepalived with TTL(" +
                                    std::to_string(response.TTL) + ")");
                  },
              .fields =
                  [&] {
                    cli::print(lease_field(response.ID, session.options().hex) +
                               cli::number_field("TTL", response.TTL));
                  }},
             [&](base::JsonWriter& json) {
               json.key("ID").number(response.ID).key("TTL").number(response.TTL);
             });
}

// Without a quorum the client would retry for ever, since only the first response tells it the TTL.
// The default limit is the time after which etcd's server gives up on a renewal.
bool wait_for_first_renewal(Session& session, client::Core& core,
                            const std::function<bool()>& is_answered) {
  const auto& options = session.options();
  const base::Duration limit =
      options.has_command_timeout ? options.command_timeout : std::chrono::seconds(7);
  (void)session.loop().run_until(
      [&] { return is_answered() || core.connections().has_ever_connected(); });
  bool is_late = false;
  rpc::Timer timer([&] { is_late = true; });
  const std::int64_t now_ns = core.loop().clock().monotonic_ns();
  if (limit.count() > 0 && limit.count() < INT64_MAX - now_ns)
    core.loop().timers().start(timer, now_ns + limit.count());
  (void)session.loop().run_until([&] { return is_answered() || is_late; });
  return is_answered();
}

cli::Outcome keep_alive(Session& session, bool once, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("lease keep-alive command needs lease ID as argument");
  TRY_ASSIGN(const std::int64_t id, lease_of(arguments[0]));
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(client::Client* const client, once ? session.client() : session.lasting_client());
  bool is_over = false;
  std::optional<client::Error> error;
  std::string last_failure = "context deadline exceeded";
  const client::KeepAlive renewals(
      *client, id,
      {.on_renewed =
           [&](const client::LeaseKeepAliveResponse& response) {
             if (is_over) return;
             print_renewal(session, response);
             is_over = once || !cli::flush();
           },
       .on_lost =
           [&](const client::Error& why) {
             error = why;
             is_over = true;
           },
       .on_retry = [&](const client::Error& why) { last_failure = why.text(); }});
  const auto is_answered = [&] { return is_over || renewals.expiry(); };
  if (!wait_for_first_renewal(session, client->core(), is_answered))
    return cli::failed(cli::kExitNoConnection, last_failure);
  (void)session.loop().run_until([&] { return is_over; });
  if (!error) return {};
  const bool is_gone = error->code == client::Code::kNotFound;
  if (once || !is_gone) return cli::failed(cli::kExitNoConnection, error->text());
  if (session.format() == cli::Format::kSimple)
    cli::print_line("lease " + lease_text(id) + " expired or revoked.");
  return {};
}

}  // namespace

cli::Command lease_command(Session& session) {
  const auto with_keys = std::make_shared<bool>(false), once = std::make_shared<bool>(false);
  cli::Command command{.use = "lease <subcommand>",
                       .summary = "Grants, renews and revokes leases",
                       .group = kKeyCommands};
  command.commands = {
      {.use = "grant <ttl>",
       .counts_arguments = true,
       .summary = "Grants a lease with a TTL in seconds",
       .run = [&session](const cli::Arguments& arguments) { return grant(session, arguments); }},
      {.use = "revoke <leaseID>",
       .counts_arguments = true,
       .summary = "Revokes a lease and deletes its keys",
       .run = [&session](const cli::Arguments& arguments) { return revoke(session, arguments); }},
      {.use = "timetolive <leaseID> [options]",
       .counts_arguments = true,
       .summary = "Prints the remaining time of a lease",
       .flags = {{.name = "keys", .value = with_keys.get(), .help = "print its keys, too"}},
       .run =
           [&session, with_keys](const cli::Arguments& arguments) {
             return time_to_live(session, *with_keys, arguments);
           }},
      {.use = "list",
       .summary = "Prints all leases",
       .run = [&session](const cli::Arguments&) { return list_leases(session); }},
      {.use = "keep-alive [options] <leaseID>",
       .counts_arguments = true,
       .summary = "Keeps renewing a lease",
       .flags = {{.name = "once", .value = once.get(), .help = "renew it once and exit"}},
       .run =
           [&session, once](const cli::Arguments& arguments) {
             return keep_alive(session, *once, arguments);
           }},
  };
  return command;
}

}  // namespace etcd::ctl
