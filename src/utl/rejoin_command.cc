#include "utl/rejoin_command.h"

#include <memory>
#include <string>

#include "apply/snapshot.h"
#include "base/clock.h"
#include "base/volume.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/kept_files.h"
#include "datadir/paths.h"
#include "node/repair/fence.h"
#include "utl/file_owner.h"
#include "utl/past_commands.h"
#include "utl/server_settings.h"

namespace etcd::utl {

namespace {

// A member that serves would acknowledge more writes, and lose them at some later restart.
Status check_may_consent(const std::string& data_folder, const World& world) {
  const std::string snap_folder = datadir::Paths(data_folder).snap;
  if (const auto names = world.files.list(snap_folder); !names) {
    return fail(Errc::kInvalid,
                "cannot read a member's data in " + data_folder + ": " + describe(names.error()));
  }
  TRY_ASSIGN(const node::RepairNote note, node::read_note(world.files, data_folder));
  if (note.has_fence())
    cli::print_line("This member is fenced: " + cli::printable(note.pending->fault.detail) + ".");
  if (note.has_fence() || note.has_consent()) return {};
  const auto db = bolt::read_file(world.files, apply::db_path(snap_folder));
  if (db || db.error().code != Errc::kLocked) return {};
  return fail(Errc::kInvalid, "refused: the server runs and is not fenced; stop it first");
}

Status rejoin(const std::string& data_folder, bool has_consent, const World& world) {
  TRY(check_may_consent(data_folder, world));
  TRY(datadir::KeptFiles(world.files, datadir::Paths(data_folder))
          .check_space_for_new_member(base::free_bytes_in));
  const std::string member_folder = datadir::Paths(data_folder).member;
  cli::print_line(
      "The member will join the others under a new id, and get their data. Writes that only it "
      "has will be missing from the cluster. Its files will be kept in " +
      cli::printable(base::join_path(member_folder, "damaged")) + ".");
  if (!has_consent) {
    cli::print_line("Nothing was changed. With --yes, this member gives up its data.");
    return {};
  }
  TRY(node::give_consent(world.files, data_folder, node::unix_seconds(base::system_clock()),
                         owner_keeper(member_folder)));
  cli::print_line(
      "The consent is written. A fenced server acts within seconds, any other at its next start.");
  return {};
}

Result<std::string> folder_of_settings(const std::string& source, base::FileSystem& files) {
  TRY_ASSIGN(const ServerSettings server, read_own_server_settings(source, files));
  note_found_member(server);
  std::string folder;
  TRY(complete_path(folder, server.data_folder, "the data directory as an argument"));
  return folder;
}

}  // namespace

cli::Command rejoin_command(Settings& settings, const World& world) {
  const auto yes = std::make_shared<bool>();
  return {.use = "rejoin <data directory> [options]",
          .summary = "Lets a member give up its data and join its cluster under a new id",
          .flags = {{.name = "yes",
                     .value = yes.get(),
                     .help = "give the consent; without it, nothing is changed"},
                    {.name = "settings-from",
                     .value = &settings.host.settings_from,
                     .help = kSettingsSources}},
          .run = [yes, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            const std::string& source = settings.host.settings_from;
            if (words.count() > 1 || (words.count() == 0 && source.empty()))
              return cli::bad_arguments("rejoin requires one data directory");
            if (settings.format != "simple")
              return cli::bad_arguments("rejoin has no output format " + settings.format);
            const Result<std::string> folder =
                words.count() == 1 ? words[0] : folder_of_settings(source, world.files);
            return outcome_of(folder ? rejoin(*folder, *yes, world) : fail(folder.error()));
          }};
}

}  // namespace etcd::utl
