#include <cstdio>
#include <memory>

#include "base/go_text.h"
#include "cli/terminal.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/users/role_text.h"

namespace etcd::ctl {

namespace {

struct PasswordOptions {
  bool interactive = true;
  std::string from_flag;
  bool none = false;
};

Answer<std::string> ask(const std::string& prompt) {
  auto password = cli::ask_password(prompt);
  if (!password) return cli::bad_arguments("failed to ask password: " + password.error().detail);
  return std::move(*password);
}

// Asks for the password twice, or takes the first line of stdin, which may be empty.
Answer<std::string> new_password(bool is_interactive, const std::string& user) {
  if (!is_interactive) {
    auto line = cli::ask_password("");
    if (!line && line.error().code == Errc::kInvalid)
      return cli::bad_arguments(line.error().detail);
    if (line && base::trimmed(*line) != *line)
      cli::note(
          "Warning: the password begins or ends with a space or a tab, which is a part of it");
    return std::move(line).value_or("");
  }
  TRY_ASSIGN(std::string password, ask("Password of " + user + ": "));
  if (password.empty()) return cli::bad_arguments("empty password");
  TRY_ASSIGN(const std::string again,
             ask("Type password of " + user + " again for confirmation: "));
  if (password != again) return cli::bad_arguments("given passwords are different");
  return password;
}

// `text` is "name" or "name:password".
Answer<client::AuthUserAddRequest> add_request(const PasswordOptions& options,
                                               const std::string& text) {
  client::AuthUserAddRequest request;
  request.name = text;
  request.options = client::UserAddOptions{options.none};
  if (options.none) return request;
  request.password = options.from_flag;
  if (!request.password.empty()) return request;
  const std::size_t colon = text.find(':');
  if (colon == std::string::npos) {
    TRY_ASSIGN(request.password, new_password(options.interactive, text));
    return request;
  }
  request.name = text.substr(0, colon);
  request.password = text.substr(colon + 1);
  if (request.name.empty()) return cli::bad_arguments("empty user name is not allowed");
  return request;
}

cli::Outcome add_user(Session& session, const PasswordOptions& options,
                      const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("user add command requires user name as its argument");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const client::AuthUserAddRequest request, add_request(options, arguments[0]));
  TRY_ASSIGN(const auto response, session.call(request));
  show(session, response,
       {.simple = [&] { cli::print_line("User " + request.name + " created"); }});
  return {};
}

cli::Outcome remove_user(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("user delete command requires user name as its argument");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(client::AuthUserDeleteRequest{arguments[0]}));
  show(session, response,
       {.simple = [&] { cli::print_line("User " + arguments[0] + " deleted"); }});
  return {};
}

cli::Outcome print_roles(Session& session, const std::string& user,
                         const std::vector<std::string>& roles) {
  cli::print_line("User: " + user);
  for (const std::string& role : roles) {
    cli::print("\n");
    TRY_ASSIGN(const auto response, session.call(client::AuthRoleGetRequest{role}));
    show_role(session, role, response);
  }
  return {};
}

cli::Outcome get_user(Session& session, bool with_detail, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("user get command requires user name as its argument");
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const auto response, session.call(client::AuthUserGetRequest{arguments[0]}));
  if (with_detail) return print_roles(session, arguments[0], response.roles);
  show(session, response, {.simple = [&] {
         cli::print("User: " + arguments[0] + "\nRoles:");
         for (const std::string& role : response.roles) cli::print(" " + cli::listed_name(role));
         cli::print("\n");
       }});
  return {};
}

cli::Outcome list_users(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 0) return cli::bad_arguments("user list command requires no arguments");
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const auto response, session.call(client::AuthUserListRequest{}));
  show(session, response, {.simple = [&] {
         for (const std::string& user : response.users) cli::print_line(cli::listed_name(user));
       }});
  return {};
}

cli::Outcome change_password(Session& session, bool is_interactive,
                             const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("user passwd command requires user name as its argument");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const std::string password, new_password(is_interactive, arguments[0]));
  TRY_ASSIGN(const auto response,
             session.call(client::AuthUserChangePasswordRequest{arguments[0], password}));
  show(session, response, {.simple = [] { cli::print_line("Password updated"); }});
  return {};
}

cli::Outcome grant_role(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 2) {
    return cli::bad_arguments(
        "user grant command requires user name and role name as its argument");
  }
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response,
             session.call(client::AuthUserGrantRoleRequest{arguments[0], arguments[1]}));
  show(session, response, {.simple = [&] {
         cli::print_line("Role " + arguments[1] + " is granted to user " + arguments[0]);
       }});
  return {};
}

cli::Outcome revoke_role(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 2) {
    return cli::bad_arguments("user revoke-role requires user name and role name as its argument");
  }
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response,
             session.call(client::AuthUserRevokeRoleRequest{arguments[0], arguments[1]}));
  show(session, response, {.simple = [&] {
         cli::print_line("Role " + arguments[1] + " is revoked from user " + arguments[0]);
       }});
  return {};
}

}  // namespace

cli::Command user_command(Session& session) {
  const auto adding = std::make_shared<PasswordOptions>(),
             changing = std::make_shared<PasswordOptions>();
  const auto with_detail = std::make_shared<bool>(false);
  constexpr std::string_view kInteractive = "prompt for the password; if false, read it from stdin";
  cli::Command command{
      .use = "user <subcommand>", .summary = "Lists and changes users", .group = kUserCommands};
  command.commands = {
      {.use = "add <user name or user:password> [options]",
       .counts_arguments = true,
       .summary = "Adds a user",
       .flags = {{.name = "interactive", .value = &adding->interactive, .help = kInteractive},
                 {.name = "new-user-password",
                  .value = &adding->from_flag,
                  .help = "the new user's password"},
                 {.name = "no-password",
                  .value = &adding->none,
                  .help = "the user can log in only with a certificate"}},
       .run =
           [&session, adding](const cli::Arguments& arguments) {
             return add_user(session, *adding, arguments);
           }},
      {.use = "delete <user name>",
       .counts_arguments = true,
       .summary = "Deletes a user",
       .run =
           [&session](const cli::Arguments& arguments) { return remove_user(session, arguments); }},
      {.use = "get <user name> [options]",
       .counts_arguments = true,
       .summary = "Prints a user's roles",
       .flags = {{.name = "detail",
                  .value = with_detail.get(),
                  .help = "also print the permissions of the roles"}},
       .run =
           [&session, with_detail](const cli::Arguments& arguments) {
             return get_user(session, *with_detail, arguments);
           }},
      {.use = "list",
       .counts_arguments = true,
       .summary = "Prints all users",
       .run =
           [&session](const cli::Arguments& arguments) { return list_users(session, arguments); }},
      {.use = "passwd <user name> [options]",
       .counts_arguments = true,
       .summary = "Changes a user's password",
       .flags = {{.name = "interactive", .value = &changing->interactive, .help = kInteractive}},
       .run =
           [&session, changing](const cli::Arguments& arguments) {
             return change_password(session, changing->interactive, arguments);
           }},
      {.use = "grant-role <user name> <role name>",
       .counts_arguments = true,
       .summary = "Grants a role to a user",
       .run =
           [&session](const cli::Arguments& arguments) { return grant_role(session, arguments); }},
      {.use = "revoke-role <user name> <role name>",
       .counts_arguments = true,
       .summary = "Revokes a role from a user",
       .run =
           [&session](const cli::Arguments& arguments) { return revoke_role(session, arguments); }},
  };
  return command;
}

}  // namespace etcd::ctl
