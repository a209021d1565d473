#include <memory>

#include "cli/numbers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

cli::Outcome compact(Session& session, bool physical, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("compaction command needs 1 argument");
  const auto revision = cli::parse_decimal(arguments[0]);
  if (!revision) return cli::failed(cli::kExitError, revision.error().detail);
  TRY(session.begin(kAnyFormat));
  const client::CompactionRequest request{*revision, physical};
  TRY_ASSIGN(const client::CompactionResponse response,
             session.call(request, physical ? session.patient() : client::CallOptions{}));
  (void)response;
  cli::print_line("compacted revision " + arguments[0]);
  return {};
}

}  // namespace

cli::Command compaction_command(Session& session) {
  const auto physical = std::make_shared<bool>(false);
  return {.use = "compaction [options] <revision>",
          .counts_arguments = true,
          .summary = "Removes the history of keys before a revision",
          .group = kKeyCommands,
          .flags = {{.name = "physical",
                     .value = physical.get(),
                     .help = "wait until the old revisions are gone from the database"}},
          .run = [&session, physical](const cli::Arguments& arguments) {
            return compact(session, *physical, arguments);
          }};
}

}  // namespace etcd::ctl
