#include <memory>

#include "cli/terminal.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/users/role_text.h"

namespace etcd::ctl {

namespace {

struct RangeOptions {
  bool prefix = false, from_key = false;
};
struct KeyRange {
  std::string key, end;
};

Answer<KeyRange> range_of(const RangeOptions& options, const cli::Arguments& arguments,
                          std::size_t first) {
  const std::string& key = arguments[first];
  const bool has_end = arguments.count() > first + 1;
  const std::string end = has_end ? arguments[first + 1] : "";
  if (has_end && !(key.empty() && end.empty()) && (options.prefix || options.from_key)) {
    return cli::bad_arguments(std::string("unexpected endkey argument with --") +
                              (options.prefix ? "prefix" : "from-key") + " flag");
  }
  if (options.prefix && options.from_key) {
    return cli::bad_arguments("--from-key and --prefix flags are mutually exclusive");
  }
  // Without a key the flags mean all keys.
  if (key.empty())
    return KeyRange{std::string(1, '\0'),
                    options.prefix || options.from_key ? client::kToTheEnd : end};
  if (options.prefix) return KeyRange{key, client::end_of_prefix(key)};
  if (options.from_key) return KeyRange{key, client::kToTheEnd};
  return KeyRange{key, end};
}

Answer<client::PermissionType> permission_type(const std::string& text) {
  const std::string name = base::lower_case(text);
  if (name == "read") return client::PermissionType::kRead;
  if (name == "write") return client::PermissionType::kWrite;
  if (name == "readwrite") return client::PermissionType::kReadWrite;
  return cli::bad_arguments("invalid permission type: " + text);
}

// Runs a command whose only argument is the role's name, and prints one sentence.
template <typename Request>
cli::Outcome change(Session& session, const std::string& command, const std::string& done,
                    const cli::Arguments& arguments) {
  if (arguments.count() != 1) {
    return cli::bad_arguments("role " + command + " command requires role name as its argument");
  }
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(Request{arguments[0]}));
  show(session, response,
       {.simple = [&] { cli::print_line("Role " + arguments[0] + " " + done); }});
  return {};
}

cli::Outcome get_role(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("role get command requires role name as its argument");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(client::AuthRoleGetRequest{arguments[0]}));
  show_role(session, arguments[0], response);
  return {};
}

cli::Outcome list_roles(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 0) return cli::bad_arguments("role list command requires no arguments");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(client::AuthRoleListRequest{}));
  const auto print_simple = [&] {
    for (const std::string& role : response.roles) cli::print_line(cli::listed_name(role));
  };
  const auto print_fields = [&] {
    cli::print("\"Roles\" :");
    for (const std::string& role : response.roles) cli::print(" " + base::go_quote(role));
    cli::print("\n");
  };
  show(session, response, {.simple = print_simple, .fields = print_fields});
  return {};
}

cli::Outcome grant_permission(Session& session, const RangeOptions& options,
                              const cli::Arguments& arguments) {
  if (arguments.count() < 3) {
    return cli::bad_arguments(
        "role grant command requires role name, permission type, and key [endkey] as its argument");
  }
  TRY_ASSIGN(const client::PermissionType type, permission_type(arguments[1]));
  TRY_ASSIGN(const KeyRange range, range_of(options, arguments, 2));
  TRY(session.begin(kAllButTable));
  client::AuthRoleGrantPermissionRequest request;
  request.name = arguments[0];
  request.perm = client::Permission{type, range.key, range.end};
  TRY_ASSIGN(const auto response, session.call(request));
  show(session, response,
       {.simple = [&] { cli::print_line("Role " + arguments[0] + " updated"); }});
  return {};
}

std::string revoked_text(const std::string& key, const std::string& end, const std::string& role) {
  const std::string tail = " is revoked from role " + role;
  if (end.empty()) return "Permission of key " + key + tail;
  return "Permission of range [" + key + ", " +
         (end == client::kToTheEnd ? "<open ended>" : end + ")") + tail;
}

cli::Outcome revoke_permission(Session& session, const RangeOptions& options,
                               const cli::Arguments& arguments) {
  if (arguments.count() < 2) {
    return cli::bad_arguments(
        "role revoke-permission command requires role name and key [endkey] as its argument");
  }
  TRY_ASSIGN(const KeyRange range, range_of(options, arguments, 1));
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(client::AuthRoleRevokePermissionRequest{
                                      arguments[0], range.key, range.end}));
  show(session, response, {.simple = [&] {
         session.print_bytes_line(revoked_text(arguments[1], range.end, arguments[0]));
       }});
  return {};
}

std::vector<cli::Flag> range_flags(RangeOptions& options) {
  return {{.name = "prefix", .value = &options.prefix, .help = "all keys with this prefix"},
          {.name = "from-key", .value = &options.from_key, .help = "all keys from this one on"}};
}

}  // namespace

cli::Command role_command(Session& session) {
  const auto granting = std::make_shared<RangeOptions>(),
             revoking = std::make_shared<RangeOptions>();
  cli::Command command{
      .use = "role <subcommand>", .summary = "Lists and changes roles", .group = kUserCommands};
  command.commands = {
      {.use = "add <role name>",
       .counts_arguments = true,
       .summary = "Adds a role",
       .run =
           [&session](const cli::Arguments& arguments) {
             return change<client::AuthRoleAddRequest>(session, "add", "created", arguments);
           }},
      {.use = "delete <role name>",
       .counts_arguments = true,
       .summary = "Deletes a role",
       .run =
           [&session](const cli::Arguments& arguments) {
             return change<client::AuthRoleDeleteRequest>(session, "delete", "deleted", arguments);
           }},
      {.use = "get <role name>",
       .counts_arguments = true,
       .summary = "Prints the permissions of a role",
       .run = [&session](const cli::Arguments& arguments) { return get_role(session, arguments); }},
      {.use = "list",
       .counts_arguments = true,
       .summary = "Prints all roles",
       .run =
           [&session](const cli::Arguments& arguments) { return list_roles(session, arguments); }},
      {.use = "grant-permission [options] <role name> <permission type> <key> [endkey]",
       .summary = "Grants a role the permission read, write or readwrite for keys",
       .flags = range_flags(*granting),
       .run =
           [&session, granting](const cli::Arguments& arguments) {
             return grant_permission(session, *granting, arguments);
           }},
      {.use = "revoke-permission <role name> <key> [endkey]",
       .summary = "Revokes a permission of a role",
       .flags = range_flags(*revoking),
       .run =
           [&session, revoking](const cli::Arguments& arguments) {
             return revoke_permission(session, *revoking, arguments);
           }},
  };
  return command;
}

}  // namespace etcd::ctl
