// etcdctl: the command line client.
#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <vector>

#include "base/process_start.h"
#include "cli/command.h"
#include "cli/completion.h"
#include "cli/end_by_signal.h"
#include "cli/terminal.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

// Their arguments name files or programs.
constexpr std::array<std::string_view, 4> kCommandsWithFiles = {"import", "lock", "snapshot",
                                                                "watch"};

cli::Command options_command(const cli::Program& program) {
  return {.use = "options",
          .summary = "Prints the flags that every command accepts",
          .group = kOtherCommands,
          .run = [&program](const cli::Arguments&) -> cli::Outcome {
            std::vector<const cli::Flag*> flags;
            for (const cli::Flag& flag : program.root.flags) flags.push_back(&flag);
            cli::print("The following options can be passed to any command:\n\n" +
                       cli::flag_usages(flags));
            return {};
          }};
}

std::vector<cli::Command> all_commands(Session& session, const cli::Program& program) {
  std::vector<cli::Command> commands;
  for (const auto make :
       {get_command,         put_command,        del_command,     txn_command,
        watch_command,       compaction_command, lease_command,   ls_command,
        export_command,      import_command,     alarm_command,   defrag_command,
        downgrade_command,   endpoint_command,   member_command,  move_leader_command,
        snapshot_command,    top_command,        elect_command,   lock_command,
        auth_command,        role_command,       user_command,    check_command,
        make_mirror_command, space_command,      clients_command, doctor_command,
        requests_command,    console_command,    quota_command}) {
    cli::Command& command = commands.emplace_back(make(session));
    command.completes_files = std::ranges::count(kCommandsWithFiles, command.name()) > 0;
  }
  commands.push_back(version_command());
  commands.push_back(options_command(program));
  commands.push_back(cli::completion_command("etcdctl"));
  commands.back().group = kOtherCommands;
  return commands;
}

int run(std::vector<std::string> words) {
  GlobalOptions options;
  cli::Program program{.root = {.use = "etcdctl", .summary = "A command line client for etcd."},
                       .groups = {kKeyCommands, kClusterCommands, kConcurrencyCommands,
                                  kUserCommands, kOtherCommands},
                       .help_footer =
                           "Use \"etcdctl options\" for a list of global command-line options "
                           "(applies to all commands).",
                       .shows_global_flags = false};
  program.root.flags = global_flags(options);
  Session session(options, program.root.flags);
  program.root.commands = all_commands(session, program);
  return cli::run(program, std::move(words));
}

}  // namespace

}  // namespace etcd::ctl

int main(int argc, char** argv) {
  etcd::base::prepare_process();
  etcd::cli::end_on_signals_as_first_process();
  if (!etcd::cli::is_terminal(1)) std::setvbuf(stdout, nullptr, _IOFBF, 64 * 1024);
  return etcd::ctl::run({argv + 1, argv + argc});
}
