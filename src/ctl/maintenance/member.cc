#include <algorithm>
#include <memory>

#include "base/go_text.h"
#include "base/hex.h"
#include "base/url.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/keys/requests.h"
#include "ctl/maintenance/member_argument.h"

namespace etcd::ctl {

namespace {

const std::vector<std::string> kHeadings = {"ID",         "Status",       "Name",
                                            "Peer Addrs", "Client Addrs", "Is Learner"};

std::vector<std::string> row_of(const client::Member& member) {
  return {base::hex_number(member.ID),
          member.name.empty() ? "unstarted" : "started",
          member.name,
          base::join(member.peerURLs, ","),
          base::join(member.clientURLs, ","),
          member.isLearner ? "true" : "false"};
}

// Go's etcdctl pads ids to 16 characters in sentences.
std::string wide_id(std::uint64_t id) {
  const std::string text = base::hex_number(id);
  return std::string(16 - text.size(), ' ') + text;
}

// With --hex, ids in JSON about members are text, since not all programs can read 64-bit numbers.
void write_hex_json(base::JsonWriter& json, const client::ResponseHeader& header) {
  json.begin_object()
      .key("cluster_id")
      .text(base::hex_number(header.cluster_id))
      .key("member_id")
      .text(base::hex_number(header.member_id));
  if (header.revision != 0) json.key("revision").number(header.revision);
  if (header.raft_term != 0) json.key("raft_term").number(header.raft_term);
  json.end_object();
}
void write_hex_json(base::JsonWriter& json, const client::Member& member) {
  client::Member rest = member;
  rest.ID = 0;
  json.begin_object().key("ID").text(base::hex_number(member.ID));
  client::each_field(rest, JsonFields(json));
  json.end_object();
}

template <typename Response>
std::string hex_json(const Response& response) {
  base::JsonWriter json;
  write_hex_json(json.begin_object().key("header"), response.header);
  if constexpr (std::same_as<Response, client::MemberAddResponse>) {
    write_hex_json(json.key("member"), *response.member);
  }
  json.key("members").begin_array();
  for (const client::Member& member : response.members) write_hex_json(json, member);
  return json.end_array().end_object().take();
}

template <typename Response>
void show_members(const Session& session, const Response& response, const Views& views) {
  if (session.format() == cli::Format::kJson && session.options().hex)
    return cli::print_line(hex_json(response));
  show(session, response, views);
}

Answer<std::uint64_t> named_member(Session& session, const std::string& text) {
  TRY_ASSIGN(client::Client* const cluster, session.client());
  return member_of(*cluster, text);
}

Answer<std::vector<std::string>> urls_of(const std::string& text) {
  if (text.empty()) return cli::bad_arguments("member peer urls not provided");
  const auto urls = base::parse_member_urls(text);
  if (!urls) return cli::failed(cli::kExitError, urls.error().detail);
  std::vector<std::string> parts;
  for (const std::string_view part : base::split(text, ',')) parts.emplace_back(part);
  return parts;
}

cli::Outcome list_members(Session& session, const std::string& consistency) {
  TRY_ASSIGN(const bool serializable, is_serializable(consistency));
  TRY(session.begin({}));
  TRY_ASSIGN(const auto response,
             session.call(client::MemberListRequest{.linearizable = !serializable}));
  std::vector<std::vector<std::string>> rows;
  for (const client::Member& member : response.members) rows.push_back(row_of(member));
  if (session.format() == cli::Format::kTable) {
    cli::print(cli::table(kHeadings, rows));
    return {};
  }
  const auto print_fields = [&] {
    for (const client::Member& member : response.members) {
      cli::print(id_field("ID", member.ID, session.options().hex) +
                 cli::quoted_field("Name", member.name));
      for (const std::string& url : member.peerURLs) cli::print(cli::quoted_field("PeerURL", url));
      for (const std::string& url : member.clientURLs)
        cli::print(cli::quoted_field("ClientURL", url));
      cli::print(cli::field("IsLearner", member.isLearner ? "true" : "false") + "\n");
    }
  };
  const auto print_simple = [&] {
    for (const auto& row : rows) cli::print_line(base::join(row, ", "));
  };
  show_members(session, response, {.simple = print_simple, .fields = print_fields});
  return {};
}

struct AddOptions {
  std::string peer_urls;
  bool learner = false;
};

// Prints the environment variables to start the new member with.
void print_settings(const std::string& name, const std::string& urls,
                    const client::MemberAddResponse& response) {
  std::vector<std::string> cluster;
  for (const client::Member& member : response.members) {
    const std::string& called = member.ID == response.member->ID ? name : member.name;
    for (const std::string& url : member.peerURLs) cluster.push_back(called + "=" + url);
  }
  cli::print("\nETCD_NAME=" + base::go_quote(name) +
             "\nETCD_INITIAL_CLUSTER=" + base::go_quote(base::join(cluster, ",")) +
             "\nETCD_INITIAL_ADVERTISE_PEER_URLS=" + base::go_quote(urls) +
             "\nETCD_INITIAL_CLUSTER_STATE=\"existing\"\n");
}

cli::Outcome add_member(Session& session, const AddOptions& options,
                        const cli::Arguments& arguments) {
  if (arguments.count() < 1) return cli::bad_arguments("member name not provided");
  if (arguments.count() > 1) {
    std::string text = "too many arguments";
    for (const std::string& word : arguments.words) {
      if (base::lower_case(word).starts_with("http")) text += ", did you mean --peer-urls=" + word;
    }
    return cli::bad_arguments(text);
  }
  TRY_ASSIGN(const std::vector<std::string> urls, urls_of(options.peer_urls));
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const auto response, session.call(client::MemberAddRequest{urls, options.learner}));
  if (!response.member) return cli::failed(cli::kExitError, "malformed answer");
  show_members(session, response, {.simple = [&] {
                 cli::print_line("Member " + wide_id(response.member->ID) + " added" +
                                 (response.member->isLearner ? " as learner" : "") +
                                 " to cluster " + wide_id(response.header.cluster_id));
                 print_settings(arguments[0], options.peer_urls, response);
               }});
  return {};
}

// Runs a command that changes one member, and prints "Member ID removed from cluster CID".
template <typename Request>
cli::Outcome change_member(Session& session, const Request& request, const std::string& done) {
  TRY_ASSIGN(const auto response, session.call(request));
  show_members(session, response, {.simple = [&] {
                 cli::print_line("Member " + wide_id(request.ID) + " " + done + " cluster " +
                                 wide_id(response.header.cluster_id));
               }});
  return {};
}

Answer<std::uint64_t> begin_change(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("member ID is not provided");
  TRY(session.begin(kNoFields));
  return named_member(session, arguments[0]);
}

cli::Outcome remove_member(Session& session, const cli::Arguments& arguments) {
  TRY_ASSIGN(const std::uint64_t id, begin_change(session, arguments));
  return change_member(session, client::MemberRemoveRequest{id}, "removed from");
}

cli::Outcome update(Session& session, const std::string& peer_urls,
                    const cli::Arguments& arguments) {
  TRY_ASSIGN(const std::uint64_t id, begin_change(session, arguments));
  TRY_ASSIGN(std::vector<std::string> urls, urls_of(peer_urls));
  return change_member(session, client::MemberUpdateRequest{id, std::move(urls)}, "updated in");
}

cli::Outcome promote(Session& session, const cli::Arguments& arguments) {
  TRY_ASSIGN(const std::uint64_t id, begin_change(session, arguments));
  return change_member(session, client::MemberPromoteRequest{id}, "promoted in");
}

}  // namespace

cli::Command member_command(Session& session) {
  const auto adding = std::make_shared<AddOptions>();
  const auto updated_urls = std::make_shared<std::string>();
  const auto consistency = std::make_shared<std::string>("l");
  cli::Command command{.use = "member <subcommand>",
                       .summary = "Lists and changes the members of the cluster",
                       .group = kClusterCommands};
  command.commands = {
      {.use = "add <memberName> [options]",
       .counts_arguments = true,
       .summary = "Adds a member to the cluster",
       .flags = {{.name = "peer-urls",
                  .value = &adding->peer_urls,
                  .help = "comma-separated peer URLs of the member"},
                 {.name = "learner",
                  .value = &adding->learner,
                  .help = "add it as a learner, which has no vote"}},
       .run =
           [&session, adding](const cli::Arguments& arguments) {
             return add_member(session, *adding, arguments);
           }},
      {.use = "remove <memberID>",
       .counts_arguments = true,
       .summary = "Removes a member, given by id or name, from the cluster",
       .run = [&session](
                  const cli::Arguments& arguments) { return remove_member(session, arguments); }},
      {.use = "update <memberID> [options]",
       .counts_arguments = true,
       .summary = "Changes a member's peer URLs",
       .flags = {{.name = "peer-urls",
                  .value = updated_urls.get(),
                  .help = "comma-separated peer URLs of the member"}},
       .run =
           [&session, updated_urls](const cli::Arguments& arguments) {
             return update(session, *updated_urls, arguments);
           }},
      {.use = "list",
       .summary = "Prints all members",
       .flags = {{.name = "consistency",
                  .value = consistency.get(),
                  .help = "`l` for linearizable reads, s for serializable ones",
                  .choices = {"l", "s"}}},
       .run = [&session,
               consistency](const cli::Arguments&) { return list_members(session, *consistency); }},
      {.use = "promote <memberID>",
       .counts_arguments = true,
       .summary = "Promotes a learner to a voting member",
       .run = [&session](const cli::Arguments& arguments) { return promote(session, arguments); }},
  };
  return command;
}

}  // namespace etcd::ctl
