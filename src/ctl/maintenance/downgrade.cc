#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

cli::Outcome run(Session& session, client::DowngradeAction action, const std::string& name,
                 const std::string& version) {
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const auto response, session.call(client::DowngradeRequest{action, version}));
  show(session, response, {.simple = [&] {
         cli::print_line("Downgrade " + name + " success, cluster version " + response.version);
       }});
  return {};
}

cli::Outcome run_with_version(Session& session, client::DowngradeAction action,
                              const std::string& name, const cli::Arguments& arguments) {
  if (arguments.count() < 1) return cli::bad_arguments("TARGET_VERSION not provided");
  if (arguments.count() > 1) return cli::bad_arguments("too many arguments");
  if (arguments[0].empty()) return cli::bad_arguments("target version not provided");
  return run(session, action, name, arguments[0]);
}

}  // namespace

cli::Command downgrade_command(Session& session) {
  using client::DowngradeAction;
  cli::Command command{.use = "downgrade <TARGET_VERSION>",
                       .summary = "Prepares the cluster for an older version",
                       .group = kClusterCommands};
  command.commands = {
      {.use = "validate <TARGET_VERSION>",
       .counts_arguments = true,
       .summary = "Checks whether the cluster can be downgraded to a version",
       .run =
           [&session](const cli::Arguments& arguments) {
             return run_with_version(session, DowngradeAction::kValidate, "validate", arguments);
           }},
      {.use = "enable <TARGET_VERSION>",
       .counts_arguments = true,
       .summary = "Starts a downgrade: members of the older version can join",
       .run =
           [&session](const cli::Arguments& arguments) {
             return run_with_version(session, DowngradeAction::kEnable, "enable", arguments);
           }},
      {.use = "cancel",
       .summary = "Cancels the current downgrade",
       .run =
           [&session](const cli::Arguments&) {
             return run(session, DowngradeAction::kCancel, "cancel", "");
           }},
  };
  return command;
}

}  // namespace etcd::ctl
