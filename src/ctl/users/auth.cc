#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

cli::Outcome check_no_arguments(std::string_view name, const cli::Arguments& arguments) {
  if (arguments.count() == 0) return {};
  return cli::bad_arguments("auth " + std::string(name) + " command does not accept any arguments");
}

// Servers enable authentication only if the user root has the role root, so this grants it if
// needed.
cli::Outcome enable(Session& session, const cli::Arguments& arguments) {
  TRY(check_no_arguments("enable", arguments));
  TRY(session.begin(kAnyFormat));
  auto enabled = session.call(client::AuthEnableRequest{});
  if (!enabled && enabled.error().text == "etcdserver: root user does not have root role") {
    const auto added = session.call(client::AuthRoleAddRequest{"root"});
    const bool exists = added || added.error().text == "etcdserver: role name already exists";
    if (!exists) return fail(added.error());
    TRY(session.call(client::AuthUserGrantRoleRequest{"root", "root"}));
    enabled = session.call(client::AuthEnableRequest{});
  }
  if (!enabled) return fail(enabled.error());
  cli::print_line("Authentication Enabled");
  return {};
}

cli::Outcome disable(Session& session, const cli::Arguments& arguments) {
  TRY(check_no_arguments("disable", arguments));
  TRY(session.begin(kAnyFormat));
  TRY(session.call(client::AuthDisableRequest{}));
  cli::print_line("Authentication Disabled");
  return {};
}

cli::Outcome status(Session& session, const cli::Arguments& arguments) {
  TRY(check_no_arguments("status", arguments));
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const auto response, session.call(client::AuthStatusRequest{}));
  show(session, response, {.simple = [&] {
         cli::print_line(std::string("Authentication Status: ") +
                         (response.enabled ? "true" : "false"));
         cli::print_line("AuthRevision: " + std::to_string(response.authRevision));
       }});
  return {};
}

}  // namespace

cli::Command auth_command(Session& session) {
  cli::Command command{.use = "auth <enable or disable>",
                       .summary = "Enables or disables authentication",
                       .group = kUserCommands};
  command.commands = {
      {.use = "enable",
       .counts_arguments = true,
       .summary = "Enables authentication",
       .run = [&session](const cli::Arguments& arguments) { return enable(session, arguments); }},
      {.use = "disable",
       .counts_arguments = true,
       .summary = "Disables authentication",
       .run = [&session](const cli::Arguments& arguments) { return disable(session, arguments); }},
      {.use = "status",
       .counts_arguments = true,
       .summary = "Prints whether authentication is enabled",
       .run = [&session](const cli::Arguments& arguments) { return status(session, arguments); }},
  };
  return command;
}

}  // namespace etcd::ctl
