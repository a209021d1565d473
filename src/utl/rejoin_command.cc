#include "utl/rejoin_command.h"

#include <memory>
#include <string>

#include "base/clock.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "node/repair/fence.h"
#include "node/repair/member_folder.h"
#include "utl/file_owner.h"
#include "utl/past_commands.h"

namespace etcd::utl {

namespace {

struct RejoinFlags {
  bool yes = false;
  std::string wal_folder;
};

Status rejoin(const std::string& data_folder, const RejoinFlags& flags, const World& world) {
  node::StartOptions start;
  start.data_folder = data_folder;
  start.wal_folder = flags.wal_folder;
  const node::MemberFolder folder(world.files, start);
  if (const auto names = world.files.list(folder.snap()); !names) {
    return fail(Errc::kInvalid,
                "cannot read a member's data in " + data_folder + ": " + describe(names.error()));
  }
  TRY_ASSIGN(node::RepairNote note, node::read_note(world.files, data_folder));
  note.take_ids(folder.ids());
  if (note.member == MemberId(0) && flags.wal_folder.empty()) {
    return fail(Errc::kInvalid, "there is no readable WAL in " + folder.wal() +
                                    "; give --wal-dir, also if the WAL there is lost");
  }
  if (note.has_fence())
    cli::print_line("This member is fenced: " + cli::printable(note.pending->fault.detail) + ".");
  cli::print_line(
      "It will join the other members under a new id, and get their data. Writes that only this "
      "member has will be missing from the cluster. Its files will be kept in " +
      cli::printable(base::parent_path(folder.kept_path(0))) + ".");
  if (!flags.yes) {
    cli::print_line("Nothing was changed. With --yes, this member gives up its data.");
    return {};
  }
  TRY(node::give_consent(world.files, start, node::unix_seconds(base::system_clock()),
                         owner_keeper(base::parent_path(node::note_path(data_folder)))));
  cli::print_line(
      "The consent is written. A fenced server acts within seconds; any other at its next start.");
  return {};
}

}  // namespace

cli::Command rejoin_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<RejoinFlags>();
  return {.use = "rejoin <data directory> [options]",
          .summary = "Lets a member give up its data and join its cluster under a new id",
          .flags = {{.name = "yes",
                     .value = &flags->yes,
                     .help = "give the consent; without it, nothing is changed"},
                    {.name = "wal-dir",
                     .value = &flags->wal_folder,
                     .help = "the server's --wal-dir, if it has one"}},
          .run = [flags, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            if (words.count() != 1) return cli::bad_arguments("rejoin requires one data directory");
            if (settings.format != "simple")
              return cli::bad_arguments("rejoin has no output format " + settings.format);
            return outcome_of(rejoin(words[0], *flags, world));
          }};
}

}  // namespace etcd::utl
